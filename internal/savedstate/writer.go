package savedstate

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"maps"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/fairlead-lb/fairlead/internal/notify"
	"github.com/fairlead-lb/fairlead/internal/retry"
)

const (
	// minPause is the least time between two writes.
	minPause = time.Second
	// pausePerLine lengthens the pause with the size of the file. Writing a line takes some
	// microseconds, so writing takes about a hundredth of the time.
	pausePerLine = 500 * time.Microsecond
	// failurePause is the time from a write that failed to the next, as with a full disk.
	failurePause = 30 * time.Second
)

// Writer keeps a file up to date with the values that it gets.
type Writer struct {
	path    string
	origin  Origin
	changed notify.Signal

	mu      sync.Mutex // guards the fields below
	pending lines      // that are not in the file yet
	err     error      // of the last write

	// Run owns these; Restore sets them before.
	file    *os.File        // the last one that was written or restored; nil before that
	written map[uint64]bool // hashes of its lines
	seed    maphash.Seed
}

// lines are lines of the file by their keys; "" for one that is removed.
type lines map[string]string

// NewWriter returns a Writer that does not write until Run. Unless Restore is called before, the
// first write replaces the file that an earlier process has written.
func NewWriter(path string, origin Origin) *Writer {
	return &Writer{path: path, origin: origin, changed: notify.New(), pending: lines{}, seed: maphash.MakeSeed()}
}

// Path returns the path of the file.
func (w *Writer) Path() string { return w.path }

// Set has the file contain the value as JSON; nil removes it, as does a value that has no JSON. It does
// not wait for the disk, and does not keep the value: at the start those would double the heap.
func (w *Writer) Set(kind, name string, value any) {
	key, line := kind+"\t"+name, ""
	text, err := json.Marshal(value)
	if value != nil && err == nil {
		line = key + "\t" + string(text)
		key = line[:len(key)] // the same memory
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.pending[key] = line
	w.changed.Poke()
}

// Err returns why the last write failed, or nil. A nil Writer has no error.
func (w *Writer) Err() error {
	if w == nil {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.err
}

// Run writes the file after changes until ctx ends, and then once more.
func (w *Writer) Run(ctx context.Context) {
	defer func() { _ = w.file.Close() }() // it is only read any more; Close accepts nil
	for pause, ended := minPause, false; !ended; {
		if ended = retry.Sleep(ctx, pause) != nil; !ended {
			select {
			case <-w.changed:
			case <-ctx.Done():
				ended = true
			}
		}
		pause = max(minPause, time.Duration(len(w.written))*pausePerLine)
		if w.save() != nil {
			pause = failurePause
			w.changed.Poke()
		}
	}
}

// save writes the pending lines, and returns Err.
func (w *Writer) save() (err error) {
	w.mu.Lock()
	changes := w.pending
	w.pending = lines{}
	w.mu.Unlock()
	maps.DeleteFunc(changes, func(_, line string) bool { return w.written[maphash.String(w.seed, line)] })
	if len(changes) > 0 {
		err = w.write(changes)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if err != nil {
		maps.Copy(changes, w.pending) // later ones
		w.pending = changes
		err = fmt.Errorf("write %s: %w", w.path, err)
	}
	w.err = err
	return err
}

// write replaces the file by one with these lines, and those of the last file with other keys. If
// the process ends meanwhile, the last file stays.
func (w *Writer) write(changes lines) (err error) {
	if err := os.MkdirAll(filepath.Dir(w.path), 0o700); err != nil {
		return err
	}
	next, err := os.OpenFile(w.path+".new", os.O_CREATE|os.O_TRUNC|os.O_RDWR, 0o600)
	if err != nil {
		return err
	}
	written, err := w.merge(next, changes)
	if err = errors.Join(err, next.Sync()); err == nil {
		err = os.Rename(next.Name(), w.path)
	}
	if err != nil {
		return errors.Join(err, next.Close(), os.Remove(next.Name()))
	}
	_ = w.file.Close()
	w.file, w.written = next, written
	return syncDirectory(filepath.Dir(w.path))
}

// merge writes the content of the next file, and returns the hashes of its lines.
func (w *Writer) merge(next io.Writer, changes lines) (map[uint64]bool, error) {
	zip, err := gzip.NewWriterLevel(next, gzip.BestSpeed)
	if err != nil {
		return nil, err
	}
	if err := json.NewEncoder(zip).Encode(header{format, w.origin}); err != nil {
		return nil, err
	}
	written := make(map[uint64]bool, len(w.written))
	put := func(line []byte) error {
		written[w.hash(line)] = true
		_, err := fmt.Fprintf(zip, "%s\n", line)
		return err
	}
	if err := w.scanLast(func(line []byte) error {
		if _, changed := changes[string(keyOf(line))]; changed {
			return nil
		}
		return put(line)
	}); err != nil {
		return nil, err
	}
	for _, line := range changes {
		if line == "" {
			continue
		}
		if err := put([]byte(line)); err != nil {
			return nil, err
		}
	}
	return written, zip.Close()
}

// scanLast calls f with each line of the last file, if there is one. It is read by its descriptor:
// someone may have deleted it.
func (w *Writer) scanLast(f func(line []byte) error) error {
	if w.file == nil {
		return nil
	}
	if _, err := w.file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	return scan(w.file, w.origin, f)
}

func (w *Writer) hash(line []byte) uint64 { return maphash.Bytes(w.seed, line) }

// keyOf returns the kind and the name of a line with a value.
func keyOf(line []byte) []byte { return line[:bytes.LastIndexByte(line, '\t')] }

// syncDirectory makes a rename in the directory durable.
func syncDirectory(path string) error {
	f, err := os.Open(path) //nolint:gosec // the user chooses the directory
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

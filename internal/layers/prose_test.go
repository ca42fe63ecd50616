package layers

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// mayParse has the files and folders that take text apart, and what text that is. Only compat.go
// reads what Fairlead writes for people.
var mayParse = map[string]string{
	"cmd/controller/lease.go":                      "paths of requests to the API server",
	"internal/clockcheck/clockcheck.go":            "durations as package time prints them",
	"internal/config":                              "addresses and communities that users write",
	"internal/controller/controllertest":           "errors, in tests",
	"internal/controller/poolstatus/poolstatus.go": "namespace/name of Services in a pool's status",
	"internal/controlplane/config.go":              "a token that a user writes",
	"internal/kube/bgp.go":                         "communities that users write",
	compat:                                         "messages of version 0.1, which had no fields for their content",
	"internal/kube/speaker.go":                     "annotations of Speakers",
	"internal/mdns/records.go":                     "names in messages of other hosts",
	"internal/plan/subnets.go":                     "patterns of interface names that users write",
	"internal/plugin/bundle/clean.go":              "names of annotations",
	"internal/plugin/cli/complete.go":              "what a user has typed",
	"internal/plugin/cluster/leader.go":            "the holder of a Lease, as controller-runtime writes it",
	"internal/plugin/explain/explain.go":           "what a user has typed",
	"internal/plugin/explain/service.go":           "whether the note of an event repeats its reason",
	"internal/plugin/importer":                     "the configuration of other load balancers",
	"internal/plugin/term/wrap.go":                 "lines for a terminal, which it wraps",
	"internal/plugin/ui/live.go":                   "names of kinds",
}

const compat = "internal/kube/compat.go"

// TestNoProseIsReadBack: no program of Fairlead reads back what Fairlead writes for people, such as
// messages of conditions and notes of events. What a program needs is in a field.
func TestNoProseIsReadBack(t *testing.T) {
	used := map[string]bool{}
	for _, root := range []string{"../../internal", "../../cmd"} {
		err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			set := token.NewFileSet()
			f, err := parser.ParseFile(set, path, nil, parser.SkipObjectResolution)
			if err != nil {
				return err
			}
			name := strings.TrimPrefix(filepath.ToSlash(path), "../../")
			for _, u := range uses(f) {
				listed := name
				if mayParse[listed] == "" {
					listed = filepath.ToSlash(filepath.Dir(name))
				}
				switch {
				case name != compat && u.message:
					t.Errorf("%s: %s reads a text for people; put what the program needs into a field", set.Position(u.pos), u.what)
				case mayParse[listed] == "":
					t.Errorf("%s: %s takes text apart; if people or other programs wrote it, and not Fairlead, add the file to mayParse", set.Position(u.pos), u.what)
				}
				used[listed] = true
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	for name := range mayParse {
		if !used[name] {
			t.Errorf("%s takes no text apart; remove it from mayParse", name)
		}
	}
}

// use is a place where text is taken apart.
type use struct {
	pos     token.Pos
	what    string
	message bool // the text is one for people
}

// harmless are the functions of package strings that find no word or phrase in a text.
var harmless = []string{
	"Compare", "Join", "Map", "NewReader", "NewReplacer", "Repeat", "ReplaceAll", "ToLower", "ToUpper", "ToValidUTF8",
	"Trim", "TrimRight", "TrimSpace",
}

// uses returns where a file takes text apart: by package regexp, by scanning, by package strings, or
// by comparing a text for people with a literal.
func uses(f *ast.File) (found []use) {
	for _, i := range f.Imports {
		if i.Path.Value == `"regexp"` {
			found = append(found, use{pos: i.Pos(), what: "regexp"})
		}
	}
	ast.Inspect(f, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.CallExpr:
			function, ok := n.Fun.(*ast.SelectorExpr)
			if !ok {
				break
			}
			of, _ := function.X.(*ast.Ident)
			if of == nil {
				break
			}
			if of.Name == "fmt" && strings.HasPrefix(function.Sel.Name, "Sscan") || of.Name == "strings" && !slices.Contains(harmless, function.Sel.Name) {
				found = append(found, use{n.Pos(), of.Name + "." + function.Sel.Name, slices.ContainsFunc(n.Args, forPeople)})
			}
		case *ast.BinaryExpr:
			if (n.Op == token.EQL || n.Op == token.NEQ) && (forPeople(n.X) && isText(n.Y) || forPeople(n.Y) && isText(n.X)) {
				found = append(found, use{n.Pos(), n.Op.String(), true})
			}
		case *ast.SwitchStmt:
			if n.Tag != nil && forPeople(n.Tag) {
				found = append(found, use{n.Pos(), "switch", true})
			}
		}
		return true
	})
	return found
}

// isText reports whether the expression is a literal with text.
func isText(e ast.Expr) bool {
	l, ok := e.(*ast.BasicLit)
	return ok && l.Kind == token.STRING && len(l.Value) > len(`""`)
}

// textsForPeople are the names of fields and methods with texts for people.
var textsForPeople = []string{"Cause", "Message", "Messages", "Note", "Says", "Unread", "Words"}

// forPeople reports whether the expression uses one of textsForPeople.
func forPeople(e ast.Expr) (is bool) {
	ast.Inspect(e, func(n ast.Node) bool {
		s, ok := n.(*ast.SelectorExpr)
		is = is || ok && slices.Contains(textsForPeople, s.Sel.Name)
		return !is
	})
	return is
}

func TestUses(t *testing.T) {
	const source = `package p
import ("fmt"; "regexp"; "strings")
func f() {
	fmt.Sscanf(s, "%d", &n)
	strings.Contains(c.Message, "x")
	text := c.Message; strings.Cut(text, "x")
	strings.HasPrefix(e.Note+" ", "x")
	_ = c.Message == "x" || "" == c.Message || c.Message == was.Message
	switch r.Words() { case "x": }
	fmt.Sprint(strings.Join(c.Messages, ", "))
}`
	f, err := parser.ParseFile(token.NewFileSet(), "p.go", source, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, u := range uses(f) {
		what := u.what
		if u.message {
			what += " of a message"
		}
		got = append(got, what)
	}
	want := []string{"regexp", "fmt.Sscanf", "strings.Contains of a message", "strings.Cut", "strings.HasPrefix of a message", "== of a message", "switch of a message"}
	if !slices.Equal(got, want) {
		t.Errorf("found %q, want %q", got, want)
	}
}

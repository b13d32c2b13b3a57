package mutants

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// A switch lets one build hold many mutants. It stands at the start of a function, and calls a faulty copy:
//
//	func f(a int) int {
//		if mutantOn == "name" { return func(a int) int { /* the patched body */ }(a) }

// switchVariable is the variable of the environment that turns a mutant on.
const switchVariable = "TEST_MUTANT"

// switched is a source file with the switches of its mutants.
type switched struct {
	source   string
	tree     *ast.File
	switches map[int]string // by their offset in source
}

func newSwitched(t *testing.T, source string) *switched {
	tree, err := parser.ParseFile(token.NewFileSet(), "", source, parser.SkipObjectResolution)
	require.NoError(t, err)
	return &switched{source, tree, map[int]string{}}
}

func (s *switched) offset(p token.Pos) int { return int(p - s.tree.FileStart) }

func (s *switched) between(from, to token.Pos) string { return s.source[s.offset(from):s.offset(to)] }

// add adds the switch for a patched source. It reports whether the patch changes only the body of one function.
func (s *switched) add(name, patched string) bool {
	for _, declaration := range s.tree.Decls {
		f, ok := declaration.(*ast.FuncDecl)
		if !ok || f.Body == nil {
			continue
		}
		start := s.offset(f.Body.Lbrace) + 1
		rest, sameBefore := strings.CutPrefix(patched, s.source[:start])
		body, sameAfter := strings.CutSuffix(rest, s.source[s.offset(f.Body.Rbrace):])
		if !sameBefore || !sameAfter {
			continue
		}
		call := s.callOfCopy(f, body)
		// The patch may add a function. And recover has no effect in a function that a deferred one calls.
		if _, err := parser.ParseExpr(call); err != nil || strings.Contains(body, "recover()") {
			return false
		}
		format := "\nif mutantOn == %q { return %s }\n"
		if f.Type.Results == nil {
			format = "\nif mutantOn == %q { %s; return }\n"
		}
		s.switches[start] += fmt.Sprintf(format, name, call)
		return true
	}
	return false
}

// callOfCopy returns the call of a function that is like f, but has another body. It declares the parameters again,
// because := would otherwise hide them where it assigns to them in f.
func (s *switched) callOfCopy(f *ast.FuncDecl, body string) string {
	var parameters, arguments []string
	for _, field := range f.Type.Params.List {
		kind := s.between(field.Type.Pos(), field.Type.End())
		if element, variadic := strings.CutPrefix(kind, "..."); variadic {
			kind = "[]" + element
		}
		for _, name := range field.Names {
			if name.Name != "_" {
				parameters, arguments = append(parameters, name.Name+" "+kind), append(arguments, name.Name)
			}
		}
	}
	results := s.between(f.Type.Params.End(), f.Body.Lbrace)
	return fmt.Sprintf("func(%s)%s{%s}(%s)", strings.Join(parameters, ","), results, body, strings.Join(arguments, ","))
}

func (s *switched) String() string {
	text := s.source
	for _, at := range slices.Backward(slices.Sorted(maps.Keys(s.switches))) {
		text = text[:at] + s.switches[at] + text[at:]
	}
	return text
}

// withSwitches returns the files that hold some mutants behind switches, and the mutants that have got one.
func withSwitches(t *testing.T, all []mutant) (texts map[string]string, held map[string]bool) {
	texts, held = map[string]string{}, map[string]bool{}
	files := map[string]*switched{}
	for _, m := range all {
		if files[m.file] == nil {
			source, err := os.ReadFile(filepath.Join(root, m.file))
			require.NoError(t, err)
			files[m.file] = newSwitched(t, string(source))
		}
		patched, err := m.source()
		require.NoError(t, err)
		held[m.name] = files[m.file].add(m.name, patched)
	}
	for name, file := range files {
		const declaration = `package %s; import "os"; var mutantOn = os.Getenv(%q)`
		texts[name] = file.String()
		texts[path.Dir(name)+"/mutant_on.go"] = fmt.Sprintf(declaration, file.tree.Name, switchVariable)
	}
	return texts, held
}

func TestOnlyAPatchWithinOneBodyGetsASwitch(t *testing.T) {
	const source = "package p; const c = 1; func f(_, a int, b ...int) (n int) { return 2 }; func g() { f(3, 3) }"
	s := newSwitched(t, source)
	add := func(from, to string) bool { return s.add(to, strings.Replace(source, from, to, 1)) }
	assert.False(t, add("c = 1", "c = 0"))
	assert.False(t, add("(n int)", "int"))
	assert.False(t, add("return 2", "return h() }; func h() int { return 0"))
	assert.False(t, add("f(3, 3)", "recover()"))
	assert.Equal(t, source, s.String())

	assert.True(t, add("2", "a"))
	assert.True(t, add("3", "c"))
	assert.Equal(t, `package p; const c = 1; func f(_, a int, b ...int) (n int) {
if mutantOn == "a" { return func(a int,b []int) (n int) { return a }(a,b) }
 return 2 }; func g() {
if mutantOn == "c" { func() { f(c, 3) }(); return }
 f(3, 3) }`, s.String())
}

package release

import (
	"flag"
	"fmt"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

var apiSources = flag.String("release.api", "", "add the names of the sources in this directory to testdata/api.txt")

const (
	top     = "../../.."
	apiFile = top + "/testdata/api.txt"
)

// TestExportedNamesOfDuvatestRemain allows new names and new fields. It does not allow a new method in an interface,
// because that would break the types that implement it, nor a field that keeps a struct from being comparable.
func TestExportedNamesOfDuvatestRemain(t *testing.T) {
	simtest.Slow(t)
	text, err := os.ReadFile(apiFile)
	require.NoError(t, err)
	released := strings.Split(strings.TrimSpace(string(text)), "\n")
	if *apiSources != "" {
		released = slices.Compact(slices.Sorted(slices.Values(append(released, duvatestAPI(t, *apiSources)...))))
		require.NoError(t, os.WriteFile(apiFile, []byte(strings.Join(released, "\n")+"\n"), 0o644))
	}
	require.GreaterOrEqual(t, len(released), 5, "%s is incomplete", apiFile)
	for _, line := range missing(released, duvatestAPI(t, top)) {
		t.Errorf("gone or changed since the release; keep it, and add a new name beside it: %s", line)
	}
}

func TestTheListOfNamesShowsChangesThatBreakPrograms(t *testing.T) {
	const released = `type I interface{ A(int) }; type S struct{ X int; e }; type e struct{ Y int }; func (e) M() {}
		func F(a int, b ...string) error { return nil }; const C = 1; var V func(n int); func G[T any](T) {}`
	for _, tt := range []struct {
		from, to string
		breaks   bool
	}{
		{"a int", "renamed int", false},
		{"n int", "renamed int", false},
		{"X int;", "X, New int;", false},
		{"C = 1", "C, D = 1, 3", false},
		{"C = 1", "C = 2", true},
		{"a int", "a int64", true},
		{"...string", "[]string", true},
		{"A(int)", "A(int); B()", true},
		{"A(int)", "A(int); b()", true},
		{"X int;", "X int; hidden []byte;", true},
		{"X int", "X uint", true},
		{"Y int", "y int", true},
		{"(e) M", "(*e) M", true},
		{"const C", "var C", true},
		{"T any", "T comparable", true},
	} {
		got := missing(textAPI(t, released), textAPI(t, strings.Replace(released, tt.from, tt.to, 1)))
		assert.Equal(t, tt.breaks, len(got) > 0, "%s becomes %s: %q", tt.from, tt.to, got)
	}
}

// missing returns the released lines that the sorted list present lacks.
func missing(released, present []string) []string {
	return slices.DeleteFunc(slices.Clone(released), func(line string) bool {
		_, found := slices.BinarySearch(present, line)
		return found
	})
}

func textAPI(t *testing.T, text string) []string {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, "p.go", "package p; "+text, 0)
	require.NoError(t, err)
	pkg, err := new(types.Config).Check("p", files, []*ast.File{file}, nil)
	require.NoError(t, err)
	return slices.Sorted(slices.Values(packageAPI(pkg)))
}

// duvatestAPI returns the sorted lines of package duvatest in the module in dir, as it is on Linux.
func duvatestAPI(t *testing.T, dir string) []string {
	const path = "duva/cluster/duvatest"
	list := exec.Command("go", "list", "-export", "-deps", "-f", "{{.ImportPath}}\t{{.Export}}", path)
	list.Dir, list.Env, list.Stderr = dir, append(os.Environ(), "GOOS=linux"), os.Stderr
	out, err := list.Output()
	require.NoError(t, err)
	exports := map[string]string{}
	for line := range strings.Lines(string(out)) {
		name, file, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "\t")
		exports[name] = file
	}
	// go test uses a cached result unless a directory that the test reads has changed.
	_, err = os.ReadDir(dir + "/cluster/duvatest")
	require.NoError(t, err)
	from := importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) { return os.Open(exports[path]) })
	pkg, err := from.Import(path)
	require.NoError(t, err)
	return slices.Sorted(slices.Values(packageAPI(pkg)))
}

// packageAPI returns a line for each exported name, field and method of a package, and for each value of a constant.
func packageAPI(pkg *types.Package) []string {
	l := listing{pkg: pkg}
	for _, name := range pkg.Scope().Names() {
		if !token.IsExported(name) {
			continue
		}
		switch o := pkg.Scope().Lookup(name).(type) {
		case *types.Const:
			l.add(fmt.Sprintf("const %s %s", name, l.text(o.Type())))
			l.add(fmt.Sprintf("value %s = %s", name, o.Val().ExactString()))
		case *types.Var:
			l.add(fmt.Sprintf("var %s %s", name, l.text(o.Type())))
		case *types.Func:
			l.add(fmt.Sprintf("func %s%s%s", name, l.parameters(o.Signature().TypeParams()), l.signature(o.Type())))
		case *types.TypeName:
			l.addType(o)
		}
	}
	return l.lines
}

// listing collects the lines of a package.
type listing struct {
	pkg   *types.Package
	lines []string
}

func (l *listing) add(line string) { l.lines = append(l.lines, l.pkg.Path()+": "+line) }

func (l *listing) addType(o *types.TypeName) {
	named, ok := types.Unalias(o.Type()).(*types.Named)
	if !ok || o.IsAlias() && (named.Obj().Pkg() == nil || !strings.Contains(named.Obj().Pkg().Path(), "/internal/")) { // programs know an internal type only by its alias
		l.add(fmt.Sprintf("type %s = %s", o.Name(), l.text(types.Unalias(o.Type()))))
		return
	}
	name := o.Name() + l.parameters(named.TypeParams())
	if types.Comparable(named) && !types.IsInterface(named) {
		l.add("comparable " + o.Name())
	}
	switch u := named.Underlying().(type) {
	case *types.Interface:
		var all []string
		for m := range u.Methods() {
			all = append(all, m.Name()+l.signature(m.Type()))
		}
		l.add(fmt.Sprintf("type %s interface{%s}", name, strings.Join(all, "; ")))
		return
	case *types.Struct:
		l.add(fmt.Sprintf("type %s struct", name))
		for _, field := range slices.Sorted(maps.Keys(fieldNames(u, map[string]bool{}))) {
			if f, _, _ := types.LookupFieldOrMethod(named, true, l.pkg, field); f != nil && f.Exported() {
				l.add(fmt.Sprintf("field %s.%s %s", o.Name(), field, l.text(f.Type())))
			}
		}
	default:
		l.add(fmt.Sprintf("type %s %s", name, l.text(u)))
	}
	for receiver, of := range map[string]types.Type{o.Name(): named, "*" + o.Name(): types.NewPointer(named)} {
		for m := range types.NewMethodSet(of).Methods() {
			if m.Obj().Exported() {
				l.add(fmt.Sprintf("method (%s) %s%s", receiver, m.Obj().Name(), l.signature(m.Type())))
			}
		}
	}
}

// fieldNames adds the names of the fields of s to found, also those of embedded structs.
func fieldNames(s *types.Struct, found map[string]bool) map[string]bool {
	for f := range s.Fields() {
		if found[f.Name()] {
			continue
		}
		found[f.Name()] = true
		of := f.Type()
		if p, ok := of.(*types.Pointer); ok {
			of = p.Elem()
		}
		if inner, ok := of.Underlying().(*types.Struct); ok && f.Embedded() {
			fieldNames(inner, found)
		}
	}
	return found
}

// parameters returns the type parameters of a generic type or function, or "".
func (l *listing) parameters(list *types.TypeParamList) string {
	var all []string
	for p := range list.TypeParams() {
		all = append(all, fmt.Sprintf("%s %s", p.Obj().Name(), l.text(p.Constraint())))
	}
	if all == nil {
		return ""
	}
	return "[" + strings.Join(all, ", ") + "]"
}

func (l *listing) signature(t types.Type) string { return strings.TrimPrefix(l.text(t), "func") }

func (l *listing) text(t types.Type) string {
	return types.TypeString(nameless(t), types.RelativeTo(l.pkg))
}

// nameless returns t without the names of parameters and results, which callers do not depend on.
func nameless(t types.Type) types.Type {
	s, ok := t.(*types.Signature)
	if !ok {
		return t
	}
	strip := func(tuple *types.Tuple) *types.Tuple {
		var all []*types.Var
		for v := range tuple.Variables() {
			all = append(all, types.NewParam(token.NoPos, nil, "", nameless(v.Type())))
		}
		return types.NewTuple(all...)
	}
	return types.NewSignatureType(nil, nil, nil, strip(s.Params()), strip(s.Results()), s.Variadic())
}

package layout

import (
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

// root is the top directory of the module.
const root = "../../.."

// source is a Go file of this module.
type source struct {
	name string // relative to the top directory, with slashes
	dir  string
	test bool
	text []byte
	head *ast.File // ends behind the imports
}

// tree parses the whole file. No test keeps the result, because the trees of all files would take much memory.
func (s source) tree(t *testing.T) *ast.File {
	file, err := parser.ParseFile(positions, s.name, s.text, parser.SkipObjectResolution)
	require.NoError(t, err)
	return file
}

var positions = token.NewFileSet()

// sources returns all Go files, regardless of build tags. Nobody may change them.
func sources(t *testing.T) []source {
	t.Helper()
	all, err := parsed()
	require.NoError(t, err)
	return all
}

// parsed reads the files once for all tests.
var parsed = sync.OnceValues(func() (all []source, err error) {
	err = fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			if name != "." && (strings.HasPrefix(d.Name(), ".") || d.Name() == "testdata") {
				return filepath.SkipDir
			}
			return nil
		}
		if path.Ext(name) != ".go" {
			return nil
		}
		text, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			return err
		}
		head, err := parser.ParseFile(positions, name, text, parser.ImportsOnly|parser.ParseComments)
		if err != nil {
			return err
		}
		dir := path.Dir(name)
		all = append(all, source{name, dir, strings.HasSuffix(name, "_test.go") || roomOf(dir) != nil && roomOf(dir).testOnly, text, head})
		return nil
	})
	return all, err
})

// isBuilt reports whether a build for an architecture includes a file, which is relative to the top directory.
func isBuilt(file, arch string, tags []string) bool {
	target := build.Default
	target.GOARCH, target.BuildTags = arch, tags
	built, err := target.MatchFile(filepath.Join(root, path.Dir(file)), path.Base(file))
	return built && err == nil
}

func at(n ast.Node) string { return positions.Position(n.Pos()).String() }

// imported returns the import paths of a file.
func imported(f *ast.File) []string {
	var all []string
	for _, spec := range f.Imports {
		p, _ := strconv.Unquote(spec.Path.Value)
		all = append(all, p)
	}
	return all
}

// uses calls visit for each place where a file uses a name of an imported package.
func uses(f *ast.File, importPath string, visit func(n ast.Node, name string)) {
	local := path.Base(importPath)
	if local == "v2" {
		local = path.Base(path.Dir(importPath))
	}
	found := false
	for _, spec := range f.Imports {
		if p, _ := strconv.Unquote(spec.Path.Value); p == importPath {
			found = true
			if spec.Name != nil {
				local = spec.Name.Name
			}
		}
	}
	if !found {
		return
	}
	ast.Inspect(f, func(n ast.Node) bool {
		if sel, ok := n.(*ast.SelectorExpr); ok {
			if id, ok := sel.X.(*ast.Ident); ok && id.Name == local {
				visit(sel, sel.Sel.Name)
			}
		}
		return true
	})
}

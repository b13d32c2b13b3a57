package release

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// crossPackage is a package as go list describes it for another system.
type crossPackage struct {
	ImportPath, Dir, ForTest           string
	DepOnly                            bool // it belongs to another module or to the standard library
	GoFiles, TestGoFiles, XTestGoFiles []string

	checker *types.Checker // nil: the package has not been checked
	types   *types.Package
}

// crossImporter checks types for another system. That takes seconds, and go vet takes minutes.
type crossImporter struct {
	t         *testing.T
	positions *token.FileSet
	packages  map[string]*crossPackage
}

// list reads the packages that the module and its tests need on a system, and returns those of the module.
func (c *crossImporter) list(system, arch string) (own []*crossPackage) {
	list := exec.Command("go", "list", "-deps", "-test",
		"-json=ImportPath,Dir,ForTest,DepOnly,GoFiles,TestGoFiles,XTestGoFiles", "./...")
	list.Dir, list.Stderr = top, c.t.Output()
	list.Env = append(list.Environ(), "GOOS="+system, "GOARCH="+arch, "CGO_ENABLED=0")
	out, err := list.Output()
	require.NoError(c.t, err)
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		p := new(crossPackage)
		require.NoError(c.t, decoder.Decode(p))
		c.packages[p.ImportPath] = p
		generated := p.ForTest != "" || strings.HasSuffix(p.ImportPath, ".test")
		if !p.DepOnly && !generated {
			own = append(own, p)
		}
	}
	require.NotEmpty(c.t, own)
	return own
}

// Import implements types.Importer.
func (c *crossImporter) Import(path string) (*types.Package, error) {
	if path == "unsafe" {
		return types.Unsafe, nil
	}
	p := cmp.Or(c.packages[path], c.packages["vendor/"+path])
	if p == nil {
		return nil, fmt.Errorf("go list has not named the package %s", path)
	}
	if p.checker == nil {
		c.check(p, p.GoFiles)
	}
	return p.types, nil
}

// check adds files to a package, and fails the test for each error. It skips the function bodies of other modules.
func (c *crossImporter) check(p *crossPackage, names []string) {
	if p.checker == nil {
		config := &types.Config{Importer: c, IgnoreFuncBodies: p.DepOnly, Error: func(err error) { c.t.Error(err) }}
		p.types = types.NewPackage(p.ImportPath, "")
		p.checker = types.NewChecker(config, c.positions, p.types, nil)
	}
	var files []*ast.File
	for _, name := range names {
		file, err := parser.ParseFile(c.positions, filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
		require.NoError(c.t, err)
		files = append(files, file)
	}
	_ = p.checker.Files(files) // config.Error has reported the errors
}

func TestEachPackageCompilesForWindowsAndMacOSWithItsTests(t *testing.T) {
	simtest.Slow(t)
	for system, arch := range map[string]string{"windows": "amd64", "darwin": "arm64"} {
		t.Run(system, func(t *testing.T) {
			c := &crossImporter{t: t, positions: token.NewFileSet(), packages: map[string]*crossPackage{}}
			own := c.list(system, arch)
			for _, p := range own {
				_, err := c.Import(p.ImportPath)
				require.NoError(t, err)
			}
			// The tests come last, so that the program cannot use their names.
			for _, p := range own {
				c.check(p, p.TestGoFiles)
				c.check(&crossPackage{ImportPath: p.ImportPath + "_test", Dir: p.Dir}, p.XTestGoFiles)
			}
		})
	}
}

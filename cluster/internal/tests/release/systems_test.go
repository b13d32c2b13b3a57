package release

import (
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// crossImporter checks the types of the program for another system. That takes seconds, and compiling it takes a minute.
type crossImporter struct {
	context   build.Context
	positions *token.FileSet
	checked   map[string]*types.Package
	faults    []error
}

// Import implements types.Importer. It reads the sources, and skips the bodies of functions in the standard library.
func (c *crossImporter) Import(path string) (*types.Package, error) {
	if p := c.checked[path]; p != nil {
		return p, nil
	}
	if path == "unsafe" {
		return types.Unsafe, nil
	}
	dir, own := strings.CutPrefix(path+"/", "duva/")
	switch {
	case own:
		dir = filepath.Join(top, dir)
	case strings.HasPrefix(path, "golang.org/"):
		dir = filepath.Join(c.context.GOROOT, "src", "vendor", path)
	default:
		dir = filepath.Join(c.context.GOROOT, "src", path)
	}
	found, err := c.context.ImportDir(dir, 0)
	if err != nil {
		return nil, err
	}
	var files []*ast.File
	for _, name := range found.GoFiles {
		file, err := parser.ParseFile(c.positions, filepath.Join(dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	checker := types.Config{Importer: c, IgnoreFuncBodies: !own, Error: func(err error) { c.faults = append(c.faults, err) }}
	c.checked[path], _ = checker.Check(path, c.positions, files, nil) // the errors are in faults
	return c.checked[path], nil
}

func TestTheProgramCompilesForWindowsAndMacOS(t *testing.T) {
	simtest.Slow(t)
	goroot, err := exec.Command("go", "env", "GOROOT").Output() // a binary that was built with -trimpath does not know it
	require.NoError(t, err)
	for system, arch := range map[string]string{"windows": "amd64", "darwin": "arm64"} {
		t.Run(system, func(t *testing.T) {
			t.Parallel()
			c := &crossImporter{positions: token.NewFileSet(), checked: map[string]*types.Package{},
				context: build.Context{GOOS: system, GOARCH: arch, GOROOT: strings.TrimSpace(string(goroot)), Compiler: "gc", ReleaseTags: build.Default.ReleaseTags}}
			_, err := c.Import("duva")
			require.NoError(t, err)
			assert.Empty(t, c.faults)
		})
	}
}

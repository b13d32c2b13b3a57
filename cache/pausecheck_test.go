package cache

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// Go has no lifetimes, so this test checks the rule of Job that the compiler cannot: no function uses an item, or
// bytes of the keyspace, after a call that may pause.
func TestNoVariableRefersToTheKeyspaceAcrossAPause(t *testing.T) {
	simtest.Slow(t)
	const bad = `package cache
func afterPause(s *Space, c *Call, it item)  { s.ready(c); it.kind() }
func inLoop(s *Space, c *Call, it item)      { for range 2 { it.kind(); s.pause(c, 1) } }
func keepsBytes(s *Space, c *Call, it item)  { b := it.key(); if c.Slow { runDump(s, c) }; clear(b) }
func findsAgain(s *Space, c *Call, it item)  { s.ready(c); it, _ = s.find(c, nil); it.kind() }
func otherBranch(s *Space, c *Call, it item) { if c.Slow { s.ready(c); return }; it.kind() }`
	p := newPauseCheck(t, bad)
	for _, f := range p.functions {
		p.follow(f, staleness{})
	}
	assert.Equal(t, []string{"bad.go:2: it", "bad.go:3: it", "bad.go:4: b"}, slices.Sorted(maps.Keys(p.faults)))
}

var (
	// pausingNames are the functions that pause, with those of package types. The check finds their callers.
	pausingNames = strings.Fields("pause Rest CopyFrom Fill Prepare AddAll SetAll DeleteAll Twice")

	// lendingNames are the functions whose first result is memory of the keyspace.
	lendingNames = strings.Fields("getField Get At store.value store.key store.valueBlob " +
		"item.key item.bytes item.part item.window item.field item.from item.patched item.copyValue patternLookup.find")
)

// pauseCheck follows the local variables of the package through each function.
type pauseCheck struct {
	files     *token.FileSet
	info      types.Info
	functions []*ast.FuncDecl
	pausing   map[types.Object]bool
	faults    map[string]bool
}

// staleness has the variables that refer to the keyspace, and whether a pause may have followed their assignment.
type staleness map[types.Object]bool

// newPauseCheck reads the package and one more file.
func newPauseCheck(t *testing.T, bad string) *pauseCheck {
	p := &pauseCheck{files: token.NewFileSet(), pausing: map[types.Object]bool{}, faults: map[string]bool{}}
	p.info = types.Info{Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}}
	var trees []*ast.File
	add := func(tree *ast.File, err error) {
		require.NoError(t, err)
		trees = append(trees, tree)
		for _, d := range tree.Decls {
			if f, ok := d.(*ast.FuncDecl); ok {
				p.functions = append(p.functions, f)
			}
		}
	}
	names, err := filepath.Glob("*.go")
	require.NoError(t, err)
	for _, name := range names {
		if !strings.HasSuffix(name, "_test.go") {
			add(parser.ParseFile(p.files, name, nil, 0))
		}
	}
	add(parser.ParseFile(p.files, "bad.go", bad, 0))
	withoutImports := types.Config{Error: func(error) {}} // they take seconds, and only local types matter
	withoutImports.Check("cache", p.files, trees, &p.info)
	p.findPausing()
	return p
}

func (p *pauseCheck) findPausing() {
	for known := -1; known < len(p.pausing); {
		known = len(p.pausing)
		for _, f := range p.functions {
			for n := range ast.Preorder(f) {
				if p.pauses(n) {
					p.pausing[p.info.Defs[f.Name]] = true
				}
			}
		}
	}
}

// callee returns the name of the function that a node calls, or nil.
func callee(n ast.Node) *ast.Ident {
	call, ok := n.(*ast.CallExpr)
	if !ok {
		return nil
	}
	if method, ok := call.Fun.(*ast.SelectorExpr); ok {
		return method.Sel
	}
	name, _ := call.Fun.(*ast.Ident)
	return name
}

func (p *pauseCheck) pauses(n ast.Node) bool {
	name := callee(n)
	return name != nil && (slices.Contains(pausingNames, name.Name) || p.pausing[p.info.Uses[name]])
}

var qualifiers = strings.NewReplacer("(", "", ")", "", "*", "", "cache.", "")

func (p *pauseCheck) lends(n ast.Node) bool {
	name := callee(n)
	if f, ok := p.info.Uses[name].(*types.Func); ok {
		return slices.Contains(lendingNames, qualifiers.Replace(f.FullName()))
	}
	return name != nil && slices.Contains(lendingNames, name.Name)
}

// follow visits a node in the order in which it runs. It assumes that each loop runs twice.
func (p *pauseCheck) follow(n ast.Node, stale staleness) {
	switch n := n.(type) {
	case nil:
	case *ast.Ident:
		if at := p.files.Position(n.Pos()); stale[p.info.Uses[n]] {
			p.faults[fmt.Sprintf("%s:%d: %s", at.Filename, at.Line, n.Name)] = true
		} else if p.info.Defs[n] != nil {
			p.assign(n, false, stale)
		}
	case *ast.AssignStmt:
		for _, from := range n.Rhs {
			p.follow(from, stale)
		}
		for i, to := range n.Lhs {
			p.assign(to, i < len(n.Rhs) && p.lends(n.Rhs[i]), stale)
		}
	case *ast.IfStmt:
		p.follow(n.Init, stale)
		p.follow(n.Cond, stale)
		p.branch(stale, n.Body, n.Else)
	case *ast.SwitchStmt:
		p.follow(n.Init, stale)
		p.follow(n.Tag, stale)
		p.branch(stale, append([]ast.Stmt{nil}, n.Body.List...)...)
	case *ast.FuncLit:
		p.branch(stale, nil, n.Body)
	case *ast.ForStmt, *ast.RangeStmt:
		p.followParts(n, stale)
		p.followParts(n, stale)
	case *ast.ReturnStmt:
		p.followParts(n, stale)
		clear(stale)
	default:
		p.followParts(n, stale)
		for variable := range stale {
			stale[variable] = stale[variable] || p.pauses(n)
		}
	}
}

func (p *pauseCheck) followParts(n ast.Node, stale staleness) {
	ast.Inspect(n, func(part ast.Node) bool {
		if part != n {
			p.follow(part, stale)
		}
		return part == n
	})
}

// branch follows alternatives. Afterwards a variable is stale if it is so at the end of any of them.
func (p *pauseCheck) branch(stale staleness, alternatives ...ast.Stmt) {
	before := maps.Clone(stale)
	clear(stale)
	for _, alternative := range alternatives {
		after := maps.Clone(before)
		p.follow(alternative, after)
		for variable := range after {
			stale[variable] = stale[variable] || after[variable]
		}
	}
}

// assign notes a new value of a variable, or of its elements.
func (p *pauseCheck) assign(to ast.Expr, lent bool, stale staleness) {
	switch to := to.(type) {
	case *ast.IndexExpr:
		p.assign(to.X, lent, stale)
	case *ast.Ident:
		variable, ok := p.info.ObjectOf(to).(*types.Var)
		delete(stale, variable)
		if ok && (lent || strings.HasSuffix(variable.Type().String(), "cache.item")) {
			stale[variable] = false
		}
	default:
		p.follow(to, stale)
	}
}

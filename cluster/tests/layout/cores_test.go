package layout

import (
	"bytes"
	"go/ast"
	"go/importer"
	"go/parser"
	"go/types"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// TestGoroutinesStartInFewPlaces checks go statements, because the simulator cannot control goroutines
// outside the actor runtime. The exceptions are sockets, the log, real files, changes of the Go runtime, and daemon,
// which waits for signals.
func TestGoroutinesStartInFewPlaces(t *testing.T) {
	simtest.Slow(t)
	shells := regexp.MustCompile(`^(actor(/sim|/logs)?|persist/vfs|cluster/(daemon(/machine)?|cli/admincli(/.+)?|console|` +
		`netio(/(accept|burst|outbound|secrets))?|backup/.+|recovery/undelete|importer/importio|` +
		`origin/(driver|mysql|postgres|redis|web)(/.+)?))$`)
	var elsewhere []string
	for _, s := range sources(t) {
		if s.test || shells.MatchString(s.dir) {
			continue
		}
		if !bytes.Contains(s.text, []byte("go ")) {
			continue
		}
		ast.Inspect(s.tree(t), func(n ast.Node) bool {
			if g, ok := n.(*ast.GoStmt); ok {
				elsewhere = append(elsewhere, at(g))
			}
			return true
		})
	}
	assert.Empty(t, elsewhere, "go statements outside %s", shells)
}

// ambient has the names that a core must not use, by import path, because it gets their results as
// arguments. nil means the whole package.
var ambient = map[string][]string{
	"time":          {"Now", "Since", "Until", "After", "AfterFunc", "NewTimer", "NewTicker", "Tick", "Sleep"},
	"math/rand":     nil, // its generators differ from those of v2
	"math/rand/v2":  globalRand,
	"crypto/rand":   nil,
	"hash/maphash":  nil, // its seed cannot be set, so layouts would differ between runs
	"os":            nil,
	"os/exec":       nil,
	"os/signal":     nil,
	"io/ioutil":     nil,
	"syscall":       nil,
	"net/http":      nil,
	"runtime":       {"GOMAXPROCS", "NumCPU", "NumGoroutine", "Gosched", "GC", "ReadMemStats", "SetFinalizer", "AddCleanup", "Caller", "Callers", "Stack"},
	"runtime/debug": nil,
	"net":           {"Dial", "DialTimeout", "Listen", "ListenPacket", "Dialer", "ListenConfig", "LookupHost", "LookupIP", "LookupAddr", "ResolveTCPAddr", "ResolveUDPAddr"},
}

// globalRand has the functions of math/rand/v2 that use the global generator. New with a given source is
// allowed.
var globalRand = []string{"ExpFloat64", "Float32", "Float64", "Int", "Int32", "Int32N", "Int64", "Int64N", "IntN", "N", "NormFloat64",
	"Perm", "Shuffle", "Uint", "Uint32", "Uint32N", "Uint64", "Uint64N", "UintN"}

// asks returns the places where a file uses the clock, randomness, the disk or the network.
func asks(f *ast.File) []string {
	var all []string
	for importPath, names := range ambient {
		for _, spec := range f.Imports {
			if spec.Path.Value == strconv.Quote(importPath) && (names == nil || spec.Name != nil && spec.Name.Name == ".") {
				all = append(all, at(spec)+": import of "+importPath)
			}
		}
		uses(f, importPath, func(n ast.Node, name string) {
			if slices.Contains(names, name) {
				all = append(all, at(n)+": "+importPath+"."+name)
			}
		})
	}
	slices.Sort(all)
	return all
}

// TestCoresAskForNothing checks that cores get time, randomness and bytes as arguments. Then the same
// inputs give the same outputs in a test, on each replica and in the simulator.
func TestCoresAskForNothing(t *testing.T) {
	isAmbient := func(importPath string) bool {
		_, found := ambient[importPath]
		return found
	}
	for _, s := range sources(t) {
		if r := roomOf(s.dir); !s.test && r != nil && r.core && slices.ContainsFunc(imported(s.head), isAmbient) {
			assert.Empty(t, asks(s.tree(t)), "%s is a core, so it must get these as arguments", s.dir)
		}
	}
}

// TestPureCoresHaveNoHiddenOrder checks that pure cores depend neither on the order of a map nor on that of
// goroutines. A seed must replay a run exactly.
func TestPureCoresHaveNoHiddenOrder(t *testing.T) {
	simtest.Slow(t)
	all := sources(t)
	for _, r := range rooms {
		for _, arch := range []string{"amd64", "arm64"} { // with assembly, and with its portable version
			var files []*ast.File
			for _, s := range all {
				if s.dir == r.dir && !s.test && r.pure && isBuilt(s.name, arch, nil) {
					files = append(files, s.tree(t))
				}
			}
			if len(files) > 0 {
				assert.Empty(t, hiddenOrder(t, r.dir, files))
			}
		}
	}
}

// compiled imports the packages on which pure cores depend, from the files that the compiler has left in its cache.
var compiled = sync.OnceValues(func() (types.Importer, error) {
	args := []string{"list", "-export", "-deps", "-f", "{{.ImportPath}}={{.Export}}", "maps", "slices", "sync"}
	for _, r := range rooms {
		if r.pure {
			args = append(args, "duva/"+r.dir)
		}
	}
	out, err := exec.Command("go", args...).Output()
	files := map[string]string{}
	for line := range strings.Lines(string(out)) {
		name, file, _ := strings.Cut(strings.TrimSpace(line), "=")
		files[name] = file
	}
	open := func(name string) (io.ReadCloser, error) { return os.Open(files[name]) }
	return importer.ForCompiler(positions, "gc", open), err
})

// hiddenOrder returns the places where a package imports sync, or ranges over a map without sorting its
// keys.
func hiddenOrder(t *testing.T, dir string, files []*ast.File) []string {
	var all []string
	imports, err := compiled()
	require.NoError(t, err)
	info := &types.Info{Types: map[ast.Expr]types.TypeAndValue{}}
	checker := types.Config{Importer: imports}
	_, err = checker.Check("duva/"+dir, positions, files, info)
	require.NoError(t, err, dir)
	for _, f := range files {
		for _, imp := range imported(f) {
			if imp == "sync" || imp == "sync/atomic" {
				all = append(all, dir+": import of "+imp)
			}
		}
		ast.Inspect(f, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.RangeStmt:
				if _, ok := info.Types[n.X].Type.Underlying().(*types.Map); ok {
					all = append(all, at(n)+": range over a map")
				}
			case *ast.CallExpr: // slices.Sorted(maps.Keys(m)) has a fixed order, so skip it
				return !isCall(n, "slices", "Sorted") && !isCall(n, "slices", "SortedFunc")
			case *ast.SelectorExpr:
				if id, ok := n.X.(*ast.Ident); ok && id.Name == "maps" && slices.Contains([]string{"Keys", "Values", "All"}, n.Sel.Name) {
					all = append(all, at(n)+": maps."+n.Sel.Name+" in no order")
				}
			}
			return true
		})
	}
	return all
}

func isCall(call *ast.CallExpr, pkg, name string) bool {
	sel, ok := call.Fun.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	id, ok := sel.X.(*ast.Ident)
	return ok && id.Name == pkg && sel.Sel.Name == name
}

// TestTheCoreRulesFindViolations checks that each rule finds a violation.
func TestTheCoreRulesFindViolations(t *testing.T) {
	parse := func(text string) *ast.File {
		f, err := parser.ParseFile(positions, "bad.go", "package bad\n"+text, 0)
		require.NoError(t, err)
		return f
	}
	assert.Empty(t, asks(parse(`import ("time"; "math/rand/v2"; "net")
		var a, b, c = time.Second, rand.New(rand.NewPCG(1, 2)), net.ParseIP("::1")`)))
	for _, text := range []string{
		`import "time"; var a = time.Now()`,
		`import clock "time"; var a = clock.Since`,
		`import . "time"; var a = Now()`,
		`import "math/rand"; var a = rand.New`,
		`import "math/rand/v2"; var a = rand.IntN(3)`,
		`import dice "math/rand/v2"; var a = dice.Shuffle`,
		`import "os"; var a = os.Args`,
		`import "net"; var a = net.Dial`,
	} {
		assert.NotEmpty(t, asks(parse(text)), text)
	}
	assert.Empty(t, hiddenOrder(t, "bad", []*ast.File{parse(`import ("maps"; "slices")
		func f(m map[int]int, s []int) (n int) { for _, i := range s { n += i }
			for _, i := range slices.Sorted(maps.Keys(m)) { n = i }; return }`)}))
	for _, text := range []string{
		`import "sync"; var a sync.Mutex`,
		`import "sync/atomic"; var a atomic.Int64`,
		`type m map[int]int; func f(a m) { for range a {} }`,
		`import "maps"; func f(a map[int]int) { for range maps.Keys(a) {} }`,
	} {
		assert.NotEmpty(t, hiddenOrder(t, "bad", []*ast.File{parse(text)}), text)
	}
}

// TestNoTestSleeps finds calls of Sleep in tests. They make tests slow, and unreliable on a slow machine.
// Tests wait for an event or use virtual time instead.
func TestNoTestSleeps(t *testing.T) {
	var sleeps []string
	for _, s := range sources(t) {
		if s.test && bytes.Contains(s.text, []byte("Sleep")) {
			uses(s.tree(t), "time", func(n ast.Node, name string) {
				if name == "Sleep" {
					sleeps = append(sleeps, at(n))
				}
			})
		}
	}
	assert.Empty(t, sleeps)
}

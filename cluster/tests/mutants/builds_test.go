package mutants

import (
	"encoding/json"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// builds has the tests that all mutants of a run share.
type builds struct {
	original, switched *overlay
	held               map[string]bool // the mutants that have a switch
}

func newBuilds(t *testing.T, all []mutant) builds {
	texts, held := withSwitches(t, all)
	return builds{newOverlay(t, nil), newOverlay(t, texts), held}
}

// try looks for a test that finds a mutant. Only a test that passes without the mutant counts.
func (b builds) try(t *testing.T, m mutant) (by killer, seeds []int) {
	if b.held[m.name] {
		r := trial{mutant: m.name, with: b.switched, without: b.switched}
		by, seeds = m.run(t, &r)
		if r.failsAnyway == "" { // a switch prevents inlining, which can fail a test that counts allocations
			return by, seeds
		}
	}
	text, err := m.source()
	require.NoError(t, err)
	r := trial{with: newOverlay(t, map[string]string{m.file: text}), without: b.original}
	defer os.RemoveAll(r.with.dir) // the binaries are large
	by, seeds = m.run(t, &r)
	assert.Empty(t, r.failsAnyway, "the test of %s also fails without the mutant", m.name)
	return by, seeds
}

// trial runs tests with and without one mutant.
type trial struct {
	mutant        string // the switch to turn on
	with, without *overlay
	failsAnyway   string // the output of tests that have failed without the mutant
}

var failedTest = regexp.MustCompile(`(?m)(?:^--- FAIL: |^\trunning tests:\n\t\t)(\w+)`)

// culprit returns the first top-level test that has failed or timed out, or "" if the output doesn't name one.
func culprit(out string) string {
	if m := failedTest.FindStringSubmatch(out); m != nil {
		return m[1]
	}
	return ""
}

// kills runs the tests of a directory with the mutant, and returns their output if they fail.
func (r *trial) kills(t *testing.T, dir string, args ...string) (out string) {
	out = r.with.run(t, r.mutant, dir, args)
	if out == "" {
		return ""
	}
	if name := culprit(out); name != "" { // the rest of the suite may take minutes
		args = slices.Concat(args, []string{"-test.run", "^" + name + "$"})
	}
	if key := dir + " " + strings.Join(args, " "); !r.without.passed[key] {
		r.failsAnyway += r.without.run(t, "", dir, args)
		r.without.passed[key] = r.failsAnyway == ""
	}
	return out
}

// overlay is the module with some files replaced, as by go test -overlay.
type overlay struct {
	dir    string          // has these files, their list, and the compiled tests
	passed map[string]bool // the directories and arguments whose tests have passed with all switches off
}

const overlayList = "overlay.json"

func newOverlay(t *testing.T, texts map[string]string) *overlay {
	o, replace := &overlay{t.TempDir(), map[string]bool{}}, map[string]string{}
	for file, text := range texts {
		original, err := filepath.Abs(filepath.Join(root, file))
		require.NoError(t, err)
		replace[original] = o.path(file)
		require.NoError(t, os.WriteFile(o.path(file), []byte(text), 0o644))
	}
	list, err := json.Marshal(map[string]map[string]string{"Replace": replace})
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(o.path(overlayList), list, 0o644))
	return o
}

func (o *overlay) path(name string) string { return filepath.Join(o.dir, url.PathEscape(name)) }

// binary returns the tests of a directory. The first call compiles them.
func (o *overlay) binary(t *testing.T, dir string) string {
	name := o.path(dir + ".test")
	if _, err := os.Stat(name); err == nil {
		return name
	}
	list := o.path(overlayList)
	cmd := exec.Command("go", "test", "-c", "-vet=off", "-ldflags=-s -w", "-overlay", list, "-o", name, "./"+dir)
	cmd.Dir = root
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
	return name
}

// run runs tests and returns their output if they fail, else "". Time and memory are limited because a mutant may
// loop or allocate without end.
func (o *overlay) run(t *testing.T, mutant, dir string, args []string) string {
	const limits = `ulimit -v 8000000; exec "$0" -test.timeout=120s "$@"`
	cmd := exec.Command("sh", append([]string{"-c", limits, o.binary(t, dir)}, args...)...)
	cmd.Dir, cmd.Env = filepath.Join(root, dir), append(os.Environ(), "TEST_LENGTH=long", switchVariable+"="+mutant)
	// Some tests build the program, which must have the mutant too.
	cmd.Env = append(cmd.Env, "GOFLAGS="+os.Getenv("GOFLAGS")+" '-overlay="+o.path(overlayList)+"'")
	out, err := cmd.CombinedOutput()
	if err == nil {
		return ""
	}
	return string(out) + "\n" + err.Error()
}

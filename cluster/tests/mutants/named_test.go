package mutants

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// namedTest is the test that the head line of a mutant names. It is zero if the line names none.
type namedTest struct {
	dir, name string
	flags     []string
}

// run runs only this test.
func (n namedTest) run(t *testing.T, r *trial) killer {
	args := append([]string{"-test.failfast", "-test.run", "^" + n.name + "$"}, n.flags...)
	if out := r.kills(t, n.dir, args...); out != "" {
		return killer{"named tests", failed(out), n}
	}
	return killer{}
}

// record writes the test that has found a mutant into the mutant's first line, if it also finds it when it runs alone.
func (b builds) record(t *testing.T, m mutant, by killer) {
	if by.kind == "" || by.kind == "named tests" {
		return
	}
	if m.test = by.alone; m.test.name != "" {
		by, _ = b.try(t, m)
	}
	if by.kind != "named tests" {
		t.Logf("no single test is known to find %s, so it keeps its first line", m.name)
		return
	}
	files, err := filepath.Glob("testdata/*.txt")
	require.NoError(t, err)
	for _, name := range files {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		if edited := m.writeHead(string(text)); edited != string(text) {
			require.NoError(t, os.WriteFile(name, []byte(edited), 0o644))
		}
	}
}

// writeHead returns a text of mutants in which the first line of m, if it is there, names the test of m.
func (m *mutant) writeHead(text string) string {
	head := append([]string{"==", m.name, m.file, m.test.dir, m.test.name}, m.test.flags...)
	old := regexp.MustCompile(`(?m)^== ` + regexp.QuoteMeta(m.name) + ` .*$`)
	return old.ReplaceAllLiteralString(text, strings.Join(head, " "))
}

func TestRecordingChangesOnlyOneFirstLine(t *testing.T) {
	const body = "\nWhy.\n-== a b.go\n\n== a-b b.go\nWhy.\n-x\n"
	m := mutant{name: "a", file: "b.go", test: namedTest{"c", "TestD", []string{"-e=1"}}}
	for _, head := range []string{"== a b.go", "== a b.go old TestOld -f=2"} {
		assert.Equal(t, "== a b.go c TestD -e=1"+body, m.writeHead(head+body))
	}
}

func TestTheCulpritHasFailedOrTimedOut(t *testing.T) {
	assert.Equal(t, "TestA", culprit("--- FAIL: TestA (0.00s)\n    --- FAIL: TestA/b (0.00s)\n"))
	assert.Equal(t, "TestB", culprit("panic: test timed out after 2m0s\n\trunning tests:\n\t\tTestB (2m0s)\n"))
	assert.Empty(t, culprit("fatal error: out of memory\n"))
}

// If a test is renamed, a mutant with its old name would survive only on the day that it is picked.
func TestMutantsNameExistingTests(t *testing.T) {
	there := map[string][]string{}
	for _, m := range mutants(t) {
		dir, name := m.test.dir, m.test.name
		if name == "" {
			continue
		}
		if there[dir] == nil {
			there[dir] = (&suite{dir: dir}).testsIn(t, "*_test.go")
		}
		assert.True(t, slices.Contains(there[dir], name), "%s: %s has no test %s", m.name, dir, name)
	}
}

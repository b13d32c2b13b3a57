package mutants

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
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
		return killer{"named tests", failed(out)}
	}
	return killer{}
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

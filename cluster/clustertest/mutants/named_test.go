package mutants

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

// namedTest is the test that the head line of a mutant names. It is zero if the line names none.
type namedTest struct{ dir, name string }

// packages has a suite for each directory of a named test, so that each is compiled only once without a mutant.
type packages map[string]*suite

// run compiles the package of a test with an overlay, and runs only that test.
func (p packages) run(t *testing.T, test namedTest, overlay string) killer {
	s := p[test.dir]
	if s == nil {
		s = &suite{dir: test.dir}
		p[test.dir] = s
	}
	if out := s.kills(t, s.compile(t, overlay), "-test.failfast", "-test.run", "^"+test.name+"$"); out != "" {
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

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

// promise is a row of a table of promises in ids.md.
type promise struct{ test, mutant string }

var promiseRow = regexp.MustCompile("^\\| [^|]+ \\| (?:fixed: )?`(Test\\w+)` \\| `([\\w-]+)` \\|$")

// promises returns the rows of all tables below the heading Promises.
func promises(t *testing.T) (all []promise) {
	text, err := os.ReadFile(filepath.Join(root, "testdata/ids.md"))
	require.NoError(t, err)
	_, section, _ := strings.Cut(string(text), "\n## Promises\n")
	section, _, _ = strings.Cut(section, "\n## ")
	for line := range strings.SplitSeq(section, "\n") {
		if !strings.HasPrefix(line, "| ") || line == "| promise | check | mutant |" {
			continue
		}
		row := promiseRow.FindStringSubmatch(line)
		require.NotNil(t, row, "want a promise, a test and a mutant: %s", line)
		all = append(all, promise{row[1], row[2]})
	}
	require.NotEmpty(t, all)
	return all
}

// TestMutantsNameExistingTests then shows that these tests exist.
func TestTheMutantOfEachPromiseNamesItsCheck(t *testing.T) {
	all := mutants(t)
	for _, p := range promises(t) {
		i := slices.IndexFunc(all, func(m mutant) bool { return m.name == p.mutant })
		if assert.GreaterOrEqual(t, i, 0, "ids.md names the mutant %s, which does not exist", p.mutant) {
			assert.Equal(t, p.test, all[i].test.name, "ids.md and the first line of %s name different tests", p.mutant)
		}
	}
}

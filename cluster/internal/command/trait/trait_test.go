package trait

import (
	"io/fs"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestComparisonsOfNamesDoNotMultiply counts the lines that compare the name of a row or switch on it. Lower the limit
// when you remove one.
func TestComparisonsOfNamesDoNotMultiply(t *testing.T) {
	compares := regexp.MustCompile(`[cC]md\.Name [!=]= |\bc\.Name [!=]= "|switch .*[cC]md\.Name`)
	source, forTests := regexp.MustCompile(`^(cache|cluster)/.*\.go$`), regexp.MustCompile(`test(/|\.go)`)
	top, count := os.DirFS("../../../.."), 0
	require.NoError(t, fs.WalkDir(top, ".", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !source.MatchString(path) || forTests.MatchString(path) {
			return err
		}
		text, err := fs.ReadFile(top, path)
		for line := range strings.Lines(string(text)) {
			if strings.Contains(line, ".Name") && compares.MatchString(line) {
				count++
			}
		}
		return err
	}))
	require.Positive(t, count)
	require.LessOrEqual(t, count, 39, "state the fact in the command's row: see .docs/dev/extend.md")
}

package level

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var (
	// levelComment matches the comment of a level, and captures its number.
	levelComment = regexp.MustCompile(`(?m)^// Level.* (\d+), of release .*\n(?://.*\n)*`)
	// listedName matches a constant of another package in such a comment.
	listedName = regexp.MustCompile(`\w+\.\w+Level\b`)
	// declaration matches a line that declares a level, and captures the name and the number.
	declaration = regexp.MustCompile(`^(?:const |\t)(\w+Level) += (\d+)\b`)
)

func TestTheListHasTheLevelsOfTheCache(t *testing.T) {
	list, err := os.ReadFile("level.go")
	require.NoError(t, err)
	older, err := os.ReadFile("replay.go")
	require.NoError(t, err)
	listed, declared := map[string]string{}, map[string]string{}
	for _, comment := range levelComment.FindAllStringSubmatch(string(list)+string(older), -1) {
		for _, name := range listedName.FindAllString(comment[0], -1) {
			listed[name] = comment[1]
		}
	}
	require.NoError(t, filepath.WalkDir("../../cache", func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".go" || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		for line := range strings.Lines(string(source)) {
			if found := declaration.FindStringSubmatch(line); found != nil {
				declared[filepath.Base(filepath.Dir(path))+"."+found[1]] = found[2]
			}
		}
		return err
	}))
	require.NotEmpty(t, declared)
	assert.Equal(t, declared, listed, "the comment of each level must list its constants")
}

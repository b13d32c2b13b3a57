package mutants

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// changedFiles returns the files in dir that differ from a revision, whether they are committed or not.
func changedFiles(dir, since string) (files []string, err error) {
	for _, args := range [][]string{
		{"ls-files", "-z", "--others", "--exclude-standard"},
		{"diff", "-z", "--name-only", "--relative", since, "--"},
	} {
		out, err := git(dir, args...)
		if err != nil {
			return nil, fmt.Errorf("the changes since %s need a clone with that history (git fetch --unshallow): %w",
				since, err)
		}
		files = append(files, strings.FieldsFunc(out, func(r rune) bool { return r == 0 })...)
	}
	return files, nil
}

// git returns the output of git in dir. It drops the variables by which a hook would direct git to another repository.
func git(dir string, args ...string) (string, error) {
	var complaint strings.Builder
	cmd := exec.Command("git", args...)
	cmd.Dir, cmd.Stderr = dir, &complaint
	cmd.Env = slices.DeleteFunc(cmd.Environ(), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return name == "GIT_DIR" || name == "GIT_WORK_TREE" || name == "GIT_INDEX_FILE"
	})
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w: %s", args[0], err, &complaint)
	}
	return string(out), nil
}

func TestCommittedAndUncommittedChangesCount(t *testing.T) {
	simtest.Slow(t)
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	origin, clone := t.TempDir(), t.TempDir()
	do := func(args ...string) {
		_, err := git(origin, append([]string{"-c", "user.name=a", "-c", "user.email=a@example.com"}, args...)...)
		require.NoError(t, err)
	}
	do("init")
	for i, file := range []string{"old", "edited", "twice", "once", "twice"} {
		require.NoError(t, os.WriteFile(filepath.Join(origin, file), fmt.Append(nil, i), 0o600))
		do("add", file)
		do("commit", "-m", file)
	}
	do("clone", ".", clone)
	picked := func(since string) []string {
		files, err := changedFiles(clone, since)
		require.NoError(t, err)
		return files
	}
	assert.Empty(t, picked("HEAD"))
	assert.Equal(t, []string{"once", "twice"}, picked("HEAD~3"))
	for _, file := range []string{"edited", "new"} {
		require.NoError(t, os.WriteFile(filepath.Join(clone, file), nil, 0o600))
	}
	assert.Equal(t, []string{"new", "edited", "twice"}, picked("HEAD~1"))
	_, err := changedFiles(clone, "missing")
	assert.ErrorContains(t, err, "missing need a clone")
}

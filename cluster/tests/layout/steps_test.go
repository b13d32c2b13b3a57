//go:build linux

package layout

import (
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// testFunc is a test, an example, a fuzz target or a benchmark. Its file is relative to the top directory.
type testFunc struct{ file, name string }

func (f testFunc) isBenchmark() bool { return strings.HasPrefix(f.name, "Benchmark") }

// testCommand is a go test command of .ci/run.
type testCommand struct {
	line             string
	short            bool
	packages         []string
	tags             []string
	run, bench, skip *regexp.Regexp // nil: the flag is not set
}

// parseTestCommand reads a line of a dry run, and reports whether it has a go test command.
func parseTestCommand(line string) (c testCommand, ok bool) {
	before, args, ok := strings.Cut(strings.TrimSpace(line), "\tgo\ttest\t")
	c.line, c.short = line, !strings.HasPrefix(before, "+\tlong")
	words := strings.Split(args, "\t")
	for i, word := range words {
		flag, value, joined := strings.Cut(word, "=")
		if !joined && i+1 < len(words) {
			value = words[i+1]
		}
		switch {
		case strings.HasPrefix(word, "./"):
			c.packages = append(c.packages, path.Clean(word))
		case flag == "-short":
			c.short = true
		case flag == "-race":
			c.tags = append(c.tags, "race")
		case flag == "-tags":
			c.tags = append(c.tags, strings.Split(value, ",")...)
		case flag == "-run":
			c.run = regexp.MustCompile(value)
		case flag == "-bench":
			c.bench = regexp.MustCompile(value)
		case flag == "-skip":
			c.skip = regexp.MustCompile(value)
		}
	}
	return c, ok
}

// selects reports whether the command runs a test on Linux for amd64.
func (c testCommand) selects(test testFunc) bool {
	inPackage := slices.ContainsFunc(c.packages, func(pattern string) bool {
		if prefix, tree := strings.CutSuffix(pattern, "..."); tree {
			return strings.HasPrefix(test.file, prefix) && !strings.HasPrefix(test.file, ".")
		}
		return path.Dir(test.file) == pattern
	})
	named := c.run == nil || c.run.MatchString(test.name)
	if test.isBenchmark() {
		named = c.bench != nil && c.bench.MatchString(test.name)
	}
	if !inPackage || !named || c.skip != nil && c.skip.MatchString(test.name) {
		return false
	}
	return isBuilt(test.file, "amd64", c.tags)
}

// output runs a program in the top directory, without the variables of a run of CI that may be under way.
func output(t *testing.T, program string, args ...string) string {
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Stderr = root, t.Output()
	cmd.Env = slices.DeleteFunc(cmd.Environ(), func(v string) bool {
		return strings.HasPrefix(v, "CI_") || strings.HasPrefix(v, "TEST_")
	})
	out, err := cmd.Output()
	require.NoError(t, err, "%s", cmd)
	return string(out)
}

func commandsOf(t *testing.T, level string) (all []testCommand) {
	for line := range strings.Lines(output(t, "env", "CI_DRY_RUN=1", ".ci/run", level)) {
		if c, ok := parseTestCommand(line); ok {
			all = append(all, c)
		}
	}
	require.NotEmpty(t, all, level)
	return all
}

var testName = regexp.MustCompile(`\bTest\w+`)

func TestEachTestBelongsToAStepOfCI(t *testing.T) {
	simtest.Slow(t)
	if _, err := os.Stat(filepath.Join(root, ".git")); err != nil {
		t.Skip(".ci/run needs a clone")
	}
	var tests []testFunc
	found := output(t, "git", "grep", "--untracked", "--no-line-number", "-oE", `^func (Test|Example|Fuzz|Benchmark)\w*`,
		"--", "*_test.go", ":!*testdata/*")
	for line := range strings.Lines(found) {
		if file, name, _ := strings.Cut(strings.TrimSpace(line), ":func "); name != "TestMain" {
			tests = append(tests, testFunc{file, name})
		}
	}
	release := commandsOf(t, "release")
	for _, test := range tests {
		if test.isBenchmark() {
			continue
		}
		// A short run does not count, because the test may skip itself there.
		if !slices.ContainsFunc(release, func(c testCommand) bool { return !c.short && c.selects(test) }) {
			t.Errorf("%s: no step of .ci/run release runs %s: add it to one", test.file, test.name)
		}
	}
	for _, c := range append(commandsOf(t, "gate"), release...) {
		if !slices.ContainsFunc(tests, c.selects) {
			t.Errorf("this command of .ci/run selects no test: %.300s", c.line)
		}
		for _, name := range testName.FindAllString(c.line, -1) {
			if name != "TestMain" && !slices.ContainsFunc(tests, func(f testFunc) bool { return f.name == name }) {
				t.Errorf(".ci/run names %s, which does not exist", name)
			}
		}
	}
	t.Logf("%d tests", len(tests))
}

func TestACommandSelectsTestsByPackageTagAndName(t *testing.T) {
	test := testFunc{"cluster/tests/processes/planted_test.go", "TestAServerShowsNoPlantedSecret"}
	for args, want := range map[string]bool{
		"-tags processes ./cluster/tests/processes":          true,
		"-tags interop,processes ./cluster/... -run Planted": true,
		"-tags processes ./... -skip Sim":                    true,
		"-tags processes ./... -run Processes":               false,
		"-tags processes ./... -skip=Secret":                 false,
		"-tags processes ./cluster":                          false,
		"-tags interop ./...":                                false,
	} {
		c, ok := parseTestCommand(strings.ReplaceAll("+ long go test "+args, " ", "\t"))
		require.True(t, ok)
		assert.Equal(t, want, c.selects(test), args)
	}
}

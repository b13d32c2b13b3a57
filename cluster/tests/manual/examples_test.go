//go:build processes && unix

package manual

import (
	"context"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
)

var (
	// block matches indented commands and, if it follows them, the sentence that quotes each line of their output.
	block  = regexp.MustCompile("(?m)((?:^    .*\n)+)(?:\nThis prints ((?:`[^`]*`|[^.`])*))?")
	quoted = regexp.MustCompile("`([^`]*)`")
	port   = regexp.MustCompile(`\b[78]00\d\b`)
)

// TestProcessesFollowTheReadme runs the commands of README.md from its text, as a user who pastes them into a shell.
// It then continues with start.md.
func TestProcessesFollowTheReadme(t *testing.T) {
	var start, setup string
	examples := 0
	for _, m := range block.FindAllStringSubmatch(frontPage(t), -1) {
		script := strings.TrimSpace(m[1])
		want := quotedLines(m[2])
		switch {
		case strings.Contains(script, "go test"): // .ci/run runs these
		case strings.HasPrefix(script, "go run"):
			start = script
		case strings.Contains(script, "mktemp"):
			setup = script
		case setup == "":
			assert.Equal(t, want, paste(t, besideServer(t, start, script)), script)
			examples++
		default:
			assert.Equal(t, want, paste(t, setup+"\n"+onFreePorts(t, script)), script)
			examples++
		}
	}
	assert.GreaterOrEqual(t, examples, 2)
	t.Run("start.md", followGettingStarted)
}

// followGettingStarted runs the examples of start.md that state their output, with duva on the PATH.
func followGettingStarted(t *testing.T) {
	const page = ".docs/start.md"
	const install = `go build -o "$TMPDIR/bin/" . && PATH="$TMPDIR/bin:$PATH"`
	examples := 0
	for _, m := range block.FindAllStringSubmatch(pages(t)[page], -1) {
		want := quotedLines(m[2])
		if len(want) == 0 {
			continue
		}
		script := strings.TrimSpace(m[1])
		assert.Equal(t, want, paste(t, install+"\n"+onFreePorts(t, script)), script)
		examples++
	}
	assert.GreaterOrEqual(t, examples, 1)
}

// quotedLines returns the lines of output that a sentence quotes.
func quotedLines(sentence string) (lines []string) {
	for _, m := range quoted.FindAllStringSubmatch(sentence, -1) {
		lines = append(lines, m[1])
	}
	return lines
}

// besideServer returns a script that runs commands for the default port while a server runs, as if in another terminal.
func besideServer(t *testing.T, start, commands string) string {
	return "export DUVA_DIR=$TMPDIR DUVA_PORT=" + strconv.Itoa(porttest.Free(t, 1)[0]) + "\n" +
		`redis-cli() { command redis-cli -p $DUVA_PORT "$@"; }` + "\n" +
		start + " >&2 &\n" +
		"until redis-cli PING 2>&1 | grep -q PONG; do sleep 1; done\n" +
		commands + "\nredis-cli SHUTDOWN"
}

// onFreePorts replaces the printed ports of a script.
func onFreePorts(t *testing.T, script string) string {
	printed := port.FindAllString(script, -1)
	free, replaced := porttest.Free(t, len(printed)), map[string]string{}
	for i, p := range printed {
		replaced[p] = strconv.Itoa(free[i])
	}
	return port.ReplaceAllStringFunc(script, func(p string) string { return replaced[p] })
}

// paste runs a script in the top directory, and returns the lines of its output. It fails if the script leaves a process running.
func paste(t *testing.T, script string) []string {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	var errors strings.Builder
	shell := exec.CommandContext(ctx, "bash", "-c", script+"\nwait")
	shell.Dir, shell.Env, shell.Stderr = top, append(os.Environ(), "TMPDIR="+t.TempDir()), &errors
	shell.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	shell.Cancel = func() error { return syscall.Kill(-shell.Process.Pid, syscall.SIGKILL) }
	out, err := shell.Output()
	require.NoError(t, err, "the script must end, and stop all that it starts:\n%s\n%s%s", script, out, &errors)
	return strings.Split(strings.TrimSpace(string(out)), "\n")
}

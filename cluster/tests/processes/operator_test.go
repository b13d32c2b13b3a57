//go:build processes

package processes

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
)

// example returns the first indented block of a manual page that contains text. It removes the indentation of the
// block's first line from every line, so the block may be part of a list item.
func example(t testing.TB, page, text string) string {
	content, err := os.ReadFile("../../../.docs/" + page)
	require.NoError(t, err)
	for _, block := range regexp.MustCompile(`(?m)^    .*\n(\n?    .*\n)*`).FindAllString(string(content), -1) {
		if strings.Contains(block, text) {
			indent := regexp.MustCompile(`^ +`).FindString(block)
			return regexp.MustCompile(`(?m)^`+indent).ReplaceAllString(block, "")
		}
	}
	require.FailNow(t, "no such example", "%s: %s", page, text)
	return ""
}

// operator pastes commands into a shell. The machines a to d are network namespaces, each with a home directory, and
// scp and ssh work on these directories.
type operator struct {
	t           *testing.T
	network     *network
	desk, homes string // the operator's working directory, and the parent of the home directories
	nodes       map[string]*proctest.Process
}

const machineNames = "abcd"

// remoteTools replaces the programs that reach other machines.
const remoteTools = `
scp() {
	local word words=()
	for word; do [[ $word != ?:* ]] || word=$HOMES/${word/://}; words+=("$word"); done
	cp "${words[@]}"
}
ssh() { (cd "$HOMES/$1" && bash -ec "${*:2}"); }
`

// newOperator returns nil after the test has run in another process: see inNetwork.
func newOperator(t *testing.T) *operator {
	n := inNetwork(t, len(machineNames))
	if n == nil {
		return nil
	}
	o, names := &operator{t, n, t.TempDir(), t.TempDir(), map[string]*proctest.Process{}}, "127.0.0.1 localhost\n"
	for i, name := range strings.Split(machineNames, "") {
		names += host(i) + " " + name + "\n"
		require.NoError(t, os.Mkdir(filepath.Join(o.homes, name), 0o700))
	}
	require.NoError(t, os.WriteFile(o.homes+"/hosts", []byte(names), 0o644))
	n.run("mount --bind %s/hosts /etc/hosts", o.homes)
	t.Setenv("PATH", filepath.Dir(porttest.Program(t))+":"+os.Getenv("PATH"))
	t.Setenv("HOMES", o.homes)
	return o
}

func (o *operator) command(script string) *exec.Cmd {
	cmd := exec.Command("bash", "-ec", remoteTools+script)
	cmd.Dir = o.desk
	return cmd
}

func (o *operator) shell(script string) (string, error) {
	out, err := o.command(script).CombinedOutput()
	return string(out), err
}

// paste runs a script that must succeed, and returns its output.
func (o *operator) paste(script string) string {
	out, err := o.shell(script)
	require.NoError(o.t, err, "%s\n%s", script, out)
	return out
}

// prints returns a check that a script succeeds with some output.
func (o *operator) prints(script, want string) func() error {
	return func() error {
		if out, err := o.shell(script); err != nil || out != want {
			return fmt.Errorf("%s prints %q (%v); want %q", script, out, err, want)
		}
		return nil
	}
}

// atHome returns a script that runs a command line on a machine, below its home directory.
func (o *operator) atHome(machine, folder, line string) string {
	enter := strings.Join(o.network.enter(strings.Index(machineNames, machine)), " ")
	return fmt.Sprintf(`cd "$HOMES/%s/%s"; exec %s %s`, machine, folder, enter, line)
}

// at returns a script that runs a command line in the folder of a node, as start.md says.
func (o *operator) at(machine, line string) string {
	return o.atHome(machine, machine+"-6379", strings.ReplaceAll(line, "default:s3cret", `"default:$(cat password)"`))
}

func (o *operator) start(machines ...string) {
	for _, m := range machines {
		line := strings.Replace(example(o.t, "cluster.md", "/duva.conf"), "a-6379", m+"-6379", 1)
		o.nodes[m] = proctest.Start(o.t, o.command(o.atHome(m, ".", line)))
	}
}

// cli returns the example of redis-cli, with another machine and command.
func (o *operator) cli(machine, command string) string {
	return strings.NewReplacer("-h a", "-h "+machine, "SET greeting hello", command).
		Replace(example(o.t, "cluster.md", "REDISCLI_AUTH"))
}

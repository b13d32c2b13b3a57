//go:build processes

package processes

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// sentinelURL makes go-redis check each node against the name a, even after that node has left.
const sentinelURL = "rediss://a:6379?master_name=mymaster&addr=b:6379&addr=c:6379"

// TestProcessesFromInitSurviveTheTasksOfTheManual takes the commands from the text of the manual. An application with
// go-redis runs throughout. It must lose no write, and meet no wrong certificate or password.
func TestProcessesFromInitSurviveTheTasksOfTheManual(t *testing.T) {
	program := secureProgram(t)
	d := initDrill{operator: newOperator(t)}
	if d.operator == nil {
		return
	}
	d.beginWithOneServer(program)
	for _, task := range []func(){
		d.growToThree, d.failOver, d.changePassword, d.changeAuthority, d.replaceNode, d.loseAllDisks,
	} {
		d.goesOn()
		task()
	}
	d.goesOn()
	require.NoError(t, d.orders.Close())
	assert.NoError(t, d.application.Wait())
}

// secureProgram builds the application in a module of its own, before the test loses its way to the module proxy.
func secureProgram(t *testing.T) string {
	const variable = "DUVA_TEST_APPLICATION"
	if os.Getenv(insideVariable) != "" {
		return os.Getenv(variable)
	}
	dir := t.TempDir()
	source, err := os.ReadFile("testdata/apps/secure.go.txt")
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(dir+"/main.go", source, 0o600))
	require.NoError(t, os.WriteFile(dir+"/go.mod", []byte("module application\n"), 0o600))
	download := exec.Command("go", "-C", dir, "get", "github.com/redis/go-redis/v9@v9.24.1")
	if out, err := download.CombinedOutput(); err != nil {
		proctest.Missing(t, "go-redis", fmt.Sprintf("%v: %s", err, out))
	}
	out, err := exec.Command("go", "-C", dir, "build").CombinedOutput()
	require.NoError(t, err, "%s", out)
	t.Setenv(variable, dir+"/application")
	return dir + "/application"
}

type initDrill struct {
	*operator
	application *proctest.Process
	orders      io.WriteCloser
}

// awaitLines waits until the application has printed a line some further times after it got its input.
func (d *initDrill) awaitLines(input, line string, times int) {
	want := strings.Count(d.application.Output(), line) + times
	_, err := io.WriteString(d.orders, input)
	require.NoError(d.t, err)
	proctest.Await(d.t, func() error {
		require.False(d.t, d.application.Ended(), d.application.Output())
		if strings.Count(d.application.Output(), line) < want {
			return fmt.Errorf("the application does not print %q", line)
		}
		return nil
	})
}

func (d *initDrill) goesOn()           { d.awaitLines("", "round\n", 5) }
func (d *initDrill) order(line string) { d.awaitLines(line+"\n", "obeyed\n", 1) }

func (d *initDrill) follow(page, text string) { d.paste(example(d.t, page, text)) }

func (d *initDrill) do(machine, command string) string {
	return d.at(machine, "duva duva.conf --do "+command)
}

// awaitReady waits for some nodes, and checks that they have the user of the first server.
func (d *initDrill) awaitReady(machines ...string) {
	probe := strings.TrimSpace(example(d.t, "upgrade.md", "/readyz")) + " --silent"
	for _, m := range machines {
		proctest.Await(d.t, d.prints(d.at(m, probe), "ready\n"))
		require.Equal(d.t, "OK\n", d.paste(d.do(m, "AUTH app its-own")))
	}
}

func (d *initDrill) beginWithOneServer(program string) {
	d.paste(strings.Replace(example(d.t, "security.md", "cache.example.com"), "cache.example.com", "a", 1))
	d.paste("scp -rp prod/a-6379 a:")
	d.start("a")
	proctest.AwaitSetUp(d.t, d.prints(d.do("a", "ACL SETUSER app on '>its-own' +@read"), "OK\n"))
	cmd := exec.Command(program)
	cmd.Dir = d.desk
	orders, err := cmd.StdinPipe()
	require.NoError(d.t, err)
	d.orders, d.application = orders, proctest.Start(d.t, cmd)
	d.awaitLines("rediss://a:6379\n", "round\n", 1)
}

func (d *initDrill) growToThree() {
	d.paste(d.do("a", "CONFIG REWRITE"))
	d.follow("cluster.md", "a:a-6379/duva.conf")
	d.start("b", "c")
	d.paste(d.do("a", "SHUTDOWN SAVE"))
	require.NoError(d.t, d.nodes["a"].Wait())
	d.start("a")
	d.awaitReady("a", "b", "c")
	proctest.Await(d.t, d.prints(d.do("a", "CLUSTER MEMBERS | grep -c slave"), "2\n"))
	proctest.Await(d.t, d.prints(d.do("a", "INFO cluster | grep -c cluster_moves:0"), "1\n"))
	d.order(sentinelURL)
}

func (d *initDrill) failOver() {
	leader := strings.Fields(d.paste(d.do("a", "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster")))[0]
	d.nodes[leader].Kill()
	d.goesOn()
	d.start(leader)
	d.awaitReady(leader)
}

func (d *initDrill) changePassword() {
	old := d.paste("cat prod/password")
	d.paste(`echo second | tee prod/password prod/*/password "$HOMES"/*/*/password`)
	for m := range d.nodes {
		proctest.Await(d.t, d.prints(d.cli(m, "PING"), "PONG\n"))
	}
	d.goesOn()
	d.order(sentinelURL)
	for _, m := range []string{"a", "b", "c"} {
		require.NoError(d.t, d.nodes[m].Stop(syscall.SIGTERM))
		d.start(m)
		d.awaitReady(m)
		assert.Contains(d.t, d.paste(d.cli(m, "AUTH "+old)), "WRONGPASS")
	}
}

func (d *initDrill) changeAuthority() {
	step := func(text string) {
		d.paste(example(d.t, "security.md", text))
		d.order(sentinelURL)
		d.goesOn()
	}
	step("--init next")
	step("next/ca.key")
	for m := range d.nodes {
		trustsOnlyNew := strings.Replace(d.cli(m, "PING"), "prod/client/ca.pem", "next/client/ca.pem", 1)
		proctest.Await(d.t, d.prints(trustsOnlyNew, "PONG\n"))
	}
	step("tee prod/")
	d.paste("cmp prod/client/ca.pem next/client/ca.pem")
}

func (d *initDrill) replaceNode() {
	d.follow("cluster.md", "a,b,c,d")
	d.start("d")
	d.awaitReady("d")
	d.paste(d.at("b", example(d.t, "cluster.md", "--scale-to")))
	require.NoError(d.t, d.nodes["a"].Stop(syscall.SIGTERM))
	delete(d.nodes, "a")
	d.follow("cluster.md", "rm -r prod/a-6379")
}

func (d *initDrill) loseAllDisks() {
	d.order("read") // later writes would not be in the backup
	d.paste(d.at("d", example(d.t, "backup.md", "/api/backup")))
	d.paste("mkdir backups; scp d:d-6379/all.rdb backups/")
	for m, node := range d.nodes {
		node.Kill()
		d.paste(d.at(m, "rm -r data"))
	}
	d.paste(`rm -r "$HOMES/d/d-6379"; scp -rp prod/d-6379 d:`) // this machine has lost its settings, too
	line := strings.Replace(example(d.t, "backup.md", "--restore-from"), "prod", "prod/all.rdb", 1)
	line = strings.ReplaceAll(line, "/mnt/backups/prod", d.desk+"/backups")
	for m := range d.nodes {
		d.nodes[m] = proctest.Start(d.t, d.command(d.at(m, line)))
	}
	d.awaitReady("b", "c", "d")
}

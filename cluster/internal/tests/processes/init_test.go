//go:build processes

package processes

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/netio/porttest"
	"duva/resp/proctest"
)

// example returns the indented block of a page of the manual that contains a text.
func example(t *testing.T, page, text string) string {
	content, err := os.ReadFile("../../../../.docs/" + page)
	require.NoError(t, err)
	for _, block := range regexp.MustCompile(`(?m)^    .*\n(\n?    .*\n)*`).FindAllString(string(content), -1) {
		if strings.Contains(block, text) {
			return regexp.MustCompile(`(?m)^    `).ReplaceAllString(block, "")
		}
	}
	require.FailNow(t, "no such example", "%s: %s", page, text)
	return ""
}

// steadyWrites continues the program of connect.md until its input ends. Each round connects anew to each node, and
// through Sentinel, so it also sees each certificate. Any error ends the program.
const steadyWrites = `
import select, sys
count = 0
while not select.select([sys.stdin], [], [], 0.1)[0]:
    for c in [sentinel.master_for("mymaster", **secure)] + [redis.Redis(host, **secure) for host in "abc"]:
        count += 1
        assert c.incr("count") == count
        c.connection_pool.disconnect()
    print("round", flush=True)
`

// TestProcessesBecomeASecureClusterAsTheManualSays runs the commands of the manual from its text. The machines a to d
// are network namespaces, each with a home directory, and scp copies between these directories.
func TestProcessesBecomeASecureClusterAsTheManualSays(t *testing.T) {
	const python = "/usr/bin/python3"
	if out, err := exec.Command(python, "-c", "import redis").CombinedOutput(); err != nil {
		proctest.Missing(t, "python3-redis", fmt.Sprintf("%v: %s", err, out))
	}
	machines := []string{"a", "b", "c", "d"}
	n := inNetwork(t, len(machines))
	if n == nil {
		return
	}
	desk, homes, names := t.TempDir(), t.TempDir(), "127.0.0.1 localhost\n"
	for i, name := range machines {
		names += host(i) + " " + name + "\n"
		require.NoError(t, os.Mkdir(filepath.Join(homes, name), 0o700))
	}
	require.NoError(t, os.WriteFile(homes+"/hosts", []byte(names), 0o644))
	n.run("mount --bind %s/hosts /etc/hosts", homes)
	t.Setenv("PATH", filepath.Dir(porttest.Program(t))+":"+os.Getenv("PATH"))

	shell := func(script string) (string, error) {
		cmd := exec.Command("bash", "-ec", `scp() { cp "$1" "$2" "`+homes+`/${3/://}"; }`+"\n"+script)
		cmd.Dir = desk
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	paste := func(script string) string {
		out, err := shell(script)
		require.NoError(t, err, "%s\n%s", script, out)
		return out
	}
	var nodes []*proctest.Process
	start := func(i int) {
		line := strings.Replace(example(t, "cluster.md", "/duva.conf"), "a-6379", machines[i]+"-6379", 1)
		words := append(n.enter(i), strings.Fields(line)...)
		cmd := exec.Command(words[0], words[1:]...)
		cmd.Dir = filepath.Join(homes, machines[i])
		nodes = append(nodes, proctest.Start(t, cmd))
	}
	// cli is the example of redis-cli, with another machine and command.
	cli := func(machine, command string) string {
		return strings.NewReplacer("-h a", "-h "+machine, "SET greeting hello", command).
			Replace(example(t, "cluster.md", "REDISCLI_AUTH"))
	}
	prints := func(script, want string) func() error {
		return func() error {
			if out, _ := shell(script); out != want {
				return fmt.Errorf("%s prints %q; want %q", script, out, want)
			}
			return nil
		}
	}

	create, deliver, _ := strings.Cut(example(t, "cluster.md", "--init prod --replicated"), "\n")
	paste(create)
	endSoon(t, desk, "prod/a-6379/node.pem", "prod/b-6379/node.pem", "prod/c-6379/node.pem")
	paste(deliver)
	for i := range 3 {
		start(i)
	}
	for _, machine := range machines[:3] {
		proctest.AwaitSetUp(t, prints(cli(machine, "SET greeting hello"), "OK\n"))
	}
	assert.ErrorContains(t, servesRenewed(desk, "a"), "expired")
	out, _ := shell("redis-cli -h a --tls --cacert prod/client/ca.pem GET greeting")
	assert.Contains(t, out, "NOAUTH")
	_, err := proctest.Ask(host(0)+":6379", "PING")
	assert.Error(t, err, "a client without TLS")
	assert.NotErrorAs(t, err, new(proctest.ReplyError), "it must get no reply")

	cmd := exec.Command(python, "-c", example(t, "connect.md", "prod/client")+steadyWrites)
	cmd.Dir = desk
	input, err := cmd.StdinPipe()
	require.NoError(t, err)
	application := proctest.Start(t, cmd)
	goesOn := func() {
		rounds := strings.Count(application.Output(), "round\n")
		proctest.Await(t, application.Printed("hello\n"+strings.Repeat("round\n", rounds+2)))
	}
	goesOn()

	paste(example(t, "cluster.md", "d:6379"))
	start(3)
	proctest.Await(t, prints(cli("d", "GET greeting"), "hello\n"))
	assert.Contains(t, paste(cli("a", "CLUSTER MEMBERS")), " d:6379")
	goesOn()

	endSoon(t, desk, "prod/a-6379/node.pem") // the run for d has renewed it already
	assert.Contains(t, paste(example(t, "security.md", "node.pem")), "prod/a-6379: updated")
	for _, machine := range machines[:3] {
		proctest.Await(t, func() error { return servesRenewed(desk, machine) })
	}
	goesOn()
	require.NoError(t, input.Close())
	assert.NoError(t, application.Wait(), application.Output())
	for _, node := range nodes {
		assert.NotContains(t, node.Output(), "no UDP packets")
	}
}

// endSoon replaces certificates by ones that end tomorrow, as if two years had passed.
func endSoon(t *testing.T, desk string, names ...string) {
	authority, err := tls.LoadX509KeyPair(desk+"/prod/ca.key", desk+"/prod/ca.key")
	require.NoError(t, err)
	for _, name := range names {
		name = filepath.Join(desk, name)
		pair, err := tls.LoadX509KeyPair(name, filepath.Join(filepath.Dir(name), "node.key"))
		require.NoError(t, err)
		leaf := pair.Leaf
		leaf.NotAfter = time.Now().AddDate(0, 0, 1)
		der, err := x509.CreateCertificate(rand.Reader, leaf, authority.Leaf, leaf.PublicKey, authority.PrivateKey)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(name, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600))
	}
}

// servesRenewed returns an error unless a machine presents a certificate that is still valid in a year.
func servesRenewed(desk, machine string) error {
	text, err := os.ReadFile(desk + "/prod/client/ca.pem")
	if err != nil {
		return err
	}
	settings := &tls.Config{RootCAs: x509.NewCertPool(), Time: func() time.Time { return time.Now().AddDate(1, 0, 0) }}
	settings.RootCAs.AppendCertsFromPEM(text)
	conn, err := tls.Dial("tcp", machine+":6379", settings)
	if err != nil {
		return err
	}
	return conn.Close()
}

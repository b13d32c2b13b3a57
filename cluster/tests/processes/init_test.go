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
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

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

// TestProcessesBecomeASecureClusterAsTheManualSays runs the commands of the manual from its text.
func TestProcessesBecomeASecureClusterAsTheManualSays(t *testing.T) {
	const python = "/usr/bin/python3"
	if out, err := exec.Command(python, "-c", "import redis").CombinedOutput(); err != nil {
		proctest.Missing(t, "python3-redis", fmt.Sprintf("%v: %s", err, out))
	}
	o := newOperator(t)
	if o == nil {
		return
	}
	machines := []string{"a", "b", "c"}
	create, deliver, _ := strings.Cut(example(t, "cluster.md", "--init prod --replicated"), "\n")
	o.paste(create)
	endSoon(t, o.desk, "prod/a-6379/node.pem", "prod/b-6379/node.pem", "prod/c-6379/node.pem")
	o.paste(deliver)
	o.start(machines...)
	for _, machine := range machines {
		proctest.AwaitSetUp(t, o.prints(o.cli(machine, "SET greeting hello"), "OK\n"))
	}
	assert.ErrorContains(t, servesRenewed(o.desk, "a"), "expired")
	out, _ := o.shell("redis-cli -h a --tls --cacert prod/client/ca.pem GET greeting")
	assert.Contains(t, out, "NOAUTH")
	_, err := proctest.Ask(host(0)+":6379", "PING")
	assert.Error(t, err, "a client without TLS")
	assert.NotErrorAs(t, err, new(proctest.ReplyError), "it must get no reply")

	cmd := exec.Command(python, "-c", example(t, "connect.md", "prod/client")+steadyWrites)
	cmd.Dir = o.desk
	input, err := cmd.StdinPipe()
	require.NoError(t, err)
	application := proctest.Start(t, cmd)
	goesOn := func() {
		rounds := strings.Count(application.Output(), "round\n")
		proctest.Await(t, application.Printed("hello\n"+strings.Repeat("round\n", rounds+2)))
	}
	goesOn()

	o.paste(example(t, "cluster.md", "a,b,c,d"))
	o.start("d")
	proctest.Await(t, o.prints(o.cli("d", "GET greeting"), "hello\n"))
	assert.Contains(t, o.paste(o.cli("a", "CLUSTER MEMBERS")), " d:6379")
	goesOn()

	endSoon(t, o.desk, "prod/a-6379/node.pem") // the run for d has renewed it already
	assert.Contains(t, o.paste(example(t, "security.md", "node.pem")), "prod/a-6379: updated")
	for _, machine := range machines {
		proctest.Await(t, func() error { return servesRenewed(o.desk, machine) })
	}
	goesOn()
	require.NoError(t, input.Close())
	assert.NoError(t, application.Wait(), application.Output())
	for _, node := range o.nodes {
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

//go:build interop

package assess

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/certtest"
	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
	"duva/resp/redistest"
)

// startRedis starts a server with the user reader. portFlag is --port or --tls-port.
func startRedis(t *testing.T, program, portFlag string, args ...string) (port int, c *proctest.Client) {
	port = porttest.Free(t, 1)[0]
	socket := redistest.Listen(t, program, append(args, "--bind", "127.0.0.1", portFlag, strconv.Itoa(port))...)
	c = proctest.Connect(t, "unix", socket)
	do(t, c, readerRules)
	return port, c
}

func readerURL(port int) string { return "redis://reader:s3cret@" + porttest.Address(port) }

func TestRedisAndValkeyAreAssessedWithoutTouchingAKey(t *testing.T) {
	_, duva := startDuva(t)
	fill(t, duva)
	want := fact(t, duva, "used_memory")
	for _, program := range []string{redistest.Redis(t), redistest.Valkey(t)} {
		dir := t.TempDir()
		port, c := startRedis(t, program, "--port", "--dir", dir)
		fill(t, c)
		do(t, c, "HSETEX session EX 9000 FIELDS 1 f v")
		_, err := c.Do("RESTORE", "idle", "0", string(do(t, c, "DUMP session").Text), "IDLETIME", "5000")
		require.NoError(t, err)
		do(t, c, "SAVE")
		for _, text := range []string{
			report(t, readerURL(port), patient),
			report(t, readerURL(port), hurried),
			report(t, filepath.Join(dir, "dump.rdb"), patient),
		} {
			assert.InEpsilon(t, want, rawBytes(t, text), 0.1, text)
			assert.NotContains(t, text, "could not be read")
			assert.Contains(t, text, "No incompatibilities were found")
		}
		assert.GreaterOrEqual(t, do(t, c, "OBJECT IDLETIME idle").Int, int64(5000))
		assert.Less(t, fact(t, c, "total_net_output_bytes"), 8e6)

		do(t, c, "ACL SETUSER reader resetkeys ~user:*")
		assert.Regexp(t, "(?s)is a guess.*%R~", report(t, readerURL(port), patient))
	}
}

func TestRedissOverheadForArraysAndVectorSetsIsNotCounted(t *testing.T) {
	write := func(c *proctest.Client) {
		repeat(t, c, 1000, "ARSET sparse 1#000000000000 #")
		do(t, c, "ARSET sparse 18446744073709551614 last")
		addVectors(t, c, "vectors")
	}
	_, duva := startDuva(t)
	write(duva)
	want := do(t, duva, "MEMORY USAGE sparse").Int + do(t, duva, "MEMORY USAGE vectors").Int
	dir := t.TempDir()
	port, c := startRedis(t, redistest.Redis(t), "--port", "--dir", dir)
	write(c)
	assert.Contains(t, report(t, readerURL(port), patient), "is a guess", "vector set commands are not in @read")
	do(t, c, "ACL SETUSER reader +vinfo")
	assert.NotContains(t, report(t, readerURL(port), patient), "disappeared", "they also need write access to the key")
	do(t, c, "ACL SETUSER reader (~* +vinfo +vrandmember +vgetattr)")
	do(t, c, "SAVE")
	for _, source := range []string{readerURL(port), filepath.Join(dir, "dump.rdb")} {
		text := report(t, source, patient)
		assert.InEpsilon(t, want, rawBytes(t, text), 0.15, text)
		assert.NotContains(t, text, "is a guess")
	}
}

func TestAllShardsOfARedisClusterAreAssessed(t *testing.T) {
	buses := porttest.Free(t, 2)
	start := func(bus int) (int, *proctest.Client) {
		return startRedis(t, redistest.Redis(t), "--port",
			"--cluster-enabled", "yes", "--cluster-port", fmt.Sprint(bus))
	}
	port, low := start(buses[0])
	_, high := start(buses[1])
	do(t, low, "CLUSTER ADDSLOTSRANGE 0 8191")
	do(t, high, "CLUSTER ADDSLOTSRANGE 8192 16383")
	do(t, high, fmt.Sprintf("CLUSTER MEET 127.0.0.1 %d %d", port, buses[0]))
	proctest.Await(t, func() error {
		_, lowErr := low.Do("SETRANGE", "b", "2000000", "x")
		_, highErr := high.Do("SETRANGE", "a", "3000000", "x")
		return errors.Join(lowErr, highErr)
	})
	do(t, high, "ARSET {a}array 0 x")
	text := report(t, readerURL(port), patient)
	assert.InEpsilon(t, 5e6, rawBytes(t, text), 0.05)
	assert.NotRegexp(t, "ARSET|the type array", text)
}

func TestARedisWithAPrivateCAIsAssessed(t *testing.T) {
	file := func(content []byte) string {
		name := filepath.Join(t.TempDir(), "pem")
		require.NoError(t, os.WriteFile(name, content, 0o600))
		return name
	}
	signer := certtest.NewSigner("private")
	cert, key := signer.Issue("localhost")
	port, c := startRedis(t, redistest.Redis(t), "--tls-port",
		"--tls-cert-file", file(cert), "--tls-key-file", file(key), "--tls-auth-clients", "no")
	do(t, c, "SET k v")
	url := "rediss://reader@" + porttest.Address(port)
	var out strings.Builder
	require.NoError(t, Run(url+"?cacert="+file(signer.PEM()), "s3cret", &out, io.Discard))
	assert.Contains(t, out.String(), "1 of 1 key")
	assert.ErrorContains(t, Run(url, "s3cret", &out, io.Discard), "add ?cacert=FILE")
	assert.ErrorContains(t, Run(readerURL(port), "", &out, io.Discard), "needs rediss://")
}

func TestTheCommandKeepsThePersistenceThatConfigShows(t *testing.T) {
	for _, flags := range []string{`--save ""`, "--appendonly yes --appendfsync always --save 60 1 --databases 32"} {
		port, _ := startRedis(t, redistest.Redis(t), "--port", strings.Split(strings.Trim(flags, `"`), " ")...)
		assert.Contains(t, report(t, "redis://"+porttest.Address(port), patient), "duva "+flags+"\n")
		assert.Contains(t, report(t, readerURL(port), patient), "did not answer CONFIG GET")
	}
}

func TestOnlyChangedSettingsAreKeptOrNamed(t *testing.T) {
	for program, format := range map[string]string{redistest.Redis(t): "", redistest.Valkey(t): "--dump-format valkey "} {
		port, c := startRedis(t, program, "--port")
		do(t, c, "CONFIG SET notify-keyspace-events Ex list-max-listpack-size 7")
		text := strings.Join(strings.Fields(report(t, "redis://"+porttest.Address(port), patient)), " ")
		assert.Regexp(t, `duva --save "" `+format+`--notify-keyspace-events xE$`, text)
		// The server of a test has a socket and allows DEBUG, and the limit of open files may lower its maxclients.
		assert.Regexp(t, `settings from your server: (enable-debug-command \w+, )?list-max-listpack-size 7, `+
			`(maxclients \d+, )?unixsocket \S+ `, text)
	}
}

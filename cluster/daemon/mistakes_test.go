package daemon

import (
	"bytes"
	"net"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
)

// checkStrictly runs --check --strict for a server with a memory limit, whose absence would be a warning.
func (d directory) checkStrictly(args ...string) (status int, output string) {
	return runOnce(d.t, append([]string{"--check", "--strict", "--dir", d.path, "--maxmemory", "50mb"}, args...)...)
}

func TestAStrictCheckFailsAfterAWarning(t *testing.T) {
	d := newDirectory(t)
	d.write("duva.conf", "port 0\nmaxmemory 50mb\nactivedefrag yes\ndaemonize yes\n")
	file := filepath.Join(d.path, "duva.conf")

	status, out := runOnce(t, file, "--dir", d.path, "--check")
	assert.Zero(t, status)
	assert.True(t, strings.HasSuffix(out, "\nthe settings are valid, with 2 warnings\n"), out)

	status, out = runOnce(t, file, "--dir", d.path, "--strict", "--check")
	assert.Equal(t, exitUsage, status)
	assert.Contains(t, out, "apply only to Redis: activedefrag")
	assert.Contains(t, out, "--strict allows no warnings, but found 2")
	assert.NotContains(t, out, "the settings are valid")

	status, out = runOnce(t, file, "--strict")
	assert.Equal(t, exitUsage, status)
	assert.Contains(t, out, "use it together with --check")

	status, out = d.checkStrictly("--port", "0")
	assert.Zero(t, status)
	assert.Equal(t, "the settings are valid\n", out)
}

func TestAStrictCheckAllowsOnlyTheRunningServerToUseItsPorts(t *testing.T) {
	d := newDirectory(t)
	ports := porttest.Free(t, 2)
	flags := []string{"--port", strconv.Itoa(ports[0]), "--http-port", strconv.Itoa(ports[1])}

	other, err := net.Listen("tcp", porttest.Address(ports[1]))
	require.NoError(t, err)
	status, out := d.checkStrictly(flags...)
	assert.Equal(t, exitUsage, status)
	assert.Contains(t, out, "warning: http-port: ")
	require.NoError(t, other.Close())

	defer startFolder(t, append(flags, "--dir", d.path, "--requirepass", "p")...)()
	status, out = d.checkStrictly(flags...)
	assert.Zero(t, status, out)
	assert.Contains(t, out, "is in use by the running server")
}

func TestCheckWarnsOfCommonMistakes(t *testing.T) {
	ports := porttest.Free(t, 3)
	d := newDirectory(t)
	fill := strings.NewReplacer("$A", porttest.Address(ports[0]), "$B", porttest.Address(ports[1]),
		"$C", porttest.Address(ports[2]), "$PEERS", porttest.Address(ports[0]+10_000),
		"$PORT", strconv.Itoa(ports[2]), "$REMOTE", "192.0.2.1:6379,192.0.2.2:6379,192.0.2.3:6379")
	for flags, want := range map[string]string{
		"--replicated --join $REMOTE":                          "bind has only loopback addresses",
		"--cluster --bind 127.0.0.1 --join $REMOTE":            "bind has only loopback addresses",
		"--replicated --join $A,$B":                            "writes stop while either is down",
		"--cluster --join $B,$A,$B":                            "writes stop while either is down",
		"--replicated --join $PEERS,$B,$C":                     "is this node's cluster port",
		"--replicaof 192.0.2.1 6379":                           "Duva cannot be a replica of Redis",
		"--replicated --slaveof 192.0.2.1 6379":                "Duva cannot be a replica of Redis",
		"--loadmodule /opt/libcell.so s3cret":                  "the commands and data types of libcell.so will not work",
		"--tls-cert-file a.pem --tls-key-file a.key":           "clients connect without TLS",
		"--requirepass=":                                       "no password, because --requirepass is empty",
		"--maxmemory 512":                                      "means 512 bytes; did you mean 512mb?",
		"--replicated --join $A,$B,$C --requirepass p":         "",
		"--replicated --bind * --requirepass p --join $REMOTE": "",
		"--replicated --join $B,$C":                            "", // a third node joins
		"--replicated --sentinel-port $PORT":                   "",
		"--requirepass= --user default on >p +@all":            "",
		"--tls-cert-file a.pem --tls-port 0":                   "",
		"--maxmemory 52428800":                                 "",

		"--cluster --join $A,$B --replication-factor 1": "",
	} {
		args := append([]string{"--port", strconv.Itoa(ports[0])}, strings.Fields(fill.Replace(flags))...)
		status, out := d.checkStrictly(args...)
		assert.NotContains(t, out, "s3cret", flags)
		if want == "" {
			assert.Zero(t, status, "%s: %s", flags, out)
			continue
		}
		assert.Contains(t, out, want, flags)
		assert.Contains(t, out, "allows no warnings, but found 1", flags)
	}
}

func TestAMemberIsNotWarnedOfTheJoinOfItsFirstStartup(t *testing.T) {
	d := newDirectory(t)
	ports := porttest.Free(t, 2)
	port := strconv.Itoa(ports[0])
	startFolder(t, "--dir", d.path, "--port", port, "--replicated", "--shutdown-delay", "0")()
	for _, join := range [][]string{
		{"--join", porttest.Address(ports[0]), porttest.Address(ports[1])}, // the cluster may have grown
		{"--replicaof", "127.0.0.1", strconv.Itoa(ports[1])},
	} {
		status, out := d.checkStrictly(append(join, "--port", port)...)
		assert.Zero(t, status, out)
	}
}

func TestStartupWarnsOfAPolicyWithoutMaxmemory(t *testing.T) {
	const want = "maxmemory-policy allkeys-lru has no effect"
	_, log := newDirectory(t).serve("PING", "--maxmemory-policy", "allkeys-lru")
	assert.Contains(t, log, want)
	for _, limit := range []string{"50mb", "10%", "0"} {
		assert.NotContains(t, newDirectory(t).check("--maxmemory-policy", "allkeys-lru", "--maxmemory", limit), want)
	}
}

func TestTheTerminalIsToldThatTheServerStaysInTheForeground(t *testing.T) {
	d := newDirectory(t)
	taken, err := net.Listen("tcp", "127.0.0.1:0") // so that the startup ends
	require.NoError(t, err)
	defer taken.Close()
	_, out := runOnce(t, "--dir", d.path, "--port", strconv.Itoa(taken.Addr().(*net.TCPAddr).Port),
		"--daemonize", "yes", "--logfile", "server.log")
	assert.Contains(t, out, "always runs in the foreground")
	assert.Contains(t, d.read("server.log"), "always runs in the foreground")
}

func TestAnACLPasswordWithoutItsPrefixGetsAHint(t *testing.T) {
	d := newDirectory(t)
	d.write("users.acl", "user app on s3cret ~*\n")
	for _, flags := range []string{"--aclfile users.acl", "--user app on s3cret ~*"} {
		out := d.check(strings.Fields(flags)...)
		assert.Contains(t, out, "Syntax error in rule 2", flags)
		assert.Contains(t, out, "put > in front of it", flags)
		assert.NotRegexp(t, "s3cret|previously active", out, flags)
	}
	assert.NotContains(t, d.check("--user", "app", "on", ">p", "+nosuch"), "put >")
}

func TestDoExplainsItsMistakes(t *testing.T) {
	server := []string{"--dir", t.TempDir(), "--port", strconv.Itoa(porttest.Free(t, 1)[0])}
	defer startFolder(t, append(server, "--requirepass", "s3cret")...)()
	do := func(env, line string) (status int, stdout, stderr string) {
		var out, errs bytes.Buffer
		status = run(append(server, strings.Fields(line)...), strings.Fields(env), &out, &errs)
		assert.NotContains(t, errs.String(), "s3cret", line)
		return status, out.String(), errs.String()
	}

	status, _, errs := do("", "--do GET k")
	assert.Equal(t, exitFailed, status)
	assert.Regexp(t, `^duva: NOAUTH Authentication required\..*REDISCLI_AUTH`, errs)

	status, _, errs = do("REDISCLI_AUTH=not-s3cret", "--do GET k")
	assert.Equal(t, exitFailed, status)
	assert.Regexp(t, `^duva: NOAUTH .*rejected the password in REDISCLI_AUTH`, errs)

	_, out, errs := do("REDISCLI_AUTH=s3cret", "--do RPUSH l 1 2 3 4 5 6 7 8 9 10 --verbose")
	assert.Equal(t, "11\n", out, "a client that has not authenticated cannot send so many arguments")
	assert.Empty(t, errs)

	status, out, errs = do("REDISCLI_AUTH=other", "--requirepass s3cret --do DEL l --port 1 --requirepass=s3cret")
	assert.Zero(t, status)
	assert.Equal(t, "1\n", out)
	assert.Contains(t, errs, "warning: --port comes after --do")

	do("REDISCLI_AUTH=s3cret", "--do ACL SETUSER default nopass")
	_, out, errs = do("REDISCLI_AUTH=of-another-server", "--do PING")
	assert.Equal(t, "PONG\n", out+errs)
}

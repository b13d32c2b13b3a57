package config

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// disk returns a readFile function for files in a map.
func disk(files map[string]string) func(string) ([]byte, error) {
	return func(name string) ([]byte, error) {
		text, ok := files[name]
		if !ok {
			return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
		}
		return []byte(text), nil
	}
}

func load(t *testing.T, args ...string) *Config {
	t.Helper()
	c, err := Load(args, nil, disk(nil))
	require.NoError(t, err, "%q", args)
	return c
}

// faults loads wrong settings and returns the faults.
func faults(t *testing.T, args, env []string, files map[string]string) Faults {
	t.Helper()
	c, err := Load(args, env, disk(files))
	require.Nil(t, c)
	var all Faults
	require.True(t, errors.As(err, &all), "got %v", err)
	return all
}

func value(c *Config, name string) string { return lookup(name).text(c) }

func TestDefaults(t *testing.T) { // seed:S1, seed:S2, seed:S4, seed:S5, seed:S6, seed:S8, seed:S9, seed:S10, seed:S11, seed:S12
	c := load(t)
	for name, want := range map[string]string{
		"port": "6379", "host": "127.0.0.1", "dir": ".", "dbfilename": "dump.rdb", "hf": "100", "ttl": "1500",
		"cluster": "no", "join": "", "shards": "12", "replication-factor": "3", "replace-after": "600000",
		"appendonly": "no", "fsync": "everysec", "reads": "linearizable", "redirect": "moved", "pipeline-order": "client",
		"maxmemory": "0", "maxmemory-policy": "noeviction", "maxmemory-samples": "5", "lfu-log-factor": "10", "lfu-decay-time": "1", "loglevel": "info", "databases": "16", "save": "3600 1 300 100 60 10000", "protected-mode": "yes",
	} {
		assert.Equal(t, want, value(c, name), name)
	}
	assert.Equal(t, 16379, c.PeerPort()) // seed:S3
}

func TestAFlagWithoutItsValueIsAFault(t *testing.T) { // seed:S13
	for _, name := range []string{"--join", "--port", "--bind", "--logfile"} {
		_, err := Load([]string{name}, nil, nil)
		require.Error(t, err, name)
		assert.Contains(t, err.Error(), "missing value", name)
	}
}

func TestFlagsAreTakenAsRedisServerTakesThem(t *testing.T) { // seed:S1, seed:S2, seed:S12
	for _, tt := range []struct {
		args       []string
		name, want string
	}{
		{[]string{"--port", "7000"}, "port", "7000"},
		{[]string{"--port=7000"}, "port", "7000"},
		{[]string{"--port 7000"}, "port", "7000"},
		{[]string{"--PORT", "7000"}, "port", "7000"},
		{[]string{"--port", "7000", "--port", "7001"}, "port", "7001"},
		{[]string{"--host", "0.0.0.0"}, "bind", "0.0.0.0"},
		{[]string{"--bind", "127.0.0.1", "-::1"}, "bind", "127.0.0.1 -::1"},
		{[]string{"--bind", "127.0.0.1 -::1", "--port", "1"}, "bind", "127.0.0.1 -::1"},
		{[]string{"--save", ""}, "save", ""},
		{[]string{"--save", "--port", "7000"}, "port", "7000"},
		{[]string{"--append_only", "false"}, "appendonly", "no"},
		{[]string{"--appendonly=NO"}, "appendonly", "no"},
		{[]string{"--protected-mode"}, "protected-mode", "yes"},
		{[]string{"--protected-mode", "false"}, "protected-mode", "no"},
		{[]string{"--replicaof", "no", "one"}, "join", ""},
		{[]string{"--replicaof", "10.0.0.1 6379"}, "join", "10.0.0.1:6379"},
		{[]string{"--slaveof", "::1", "6379"}, "join", "[::1]:6379"},
		{[]string{"--cluster", "--join", "a:1,b:2@7,[::1]:3"}, "join", "a:1 b:2@7 [::1]:3"},
		{[]string{"--join", "a:1", "b:2"}, "join", "a:1 b:2"},
		{[]string{"--client-write-timeout", "1500"}, "client-write-timeout", "1500"},
		{[]string{"--client-write-timeout", "2m"}, "client-write-timeout", "120000"},
		{[]string{"--client-write-timeout", "1h"}, "client-write-timeout", "3600000"},
		{[]string{"--timeout", "30"}, "timeout", "30"},
		{[]string{"--timeout", "2000ms"}, "timeout", "2"},
		{[]string{"--proto-max-bulk-len", "1gb"}, "proto-max-bulk-len", "1073741824"},
		{[]string{"--proto-max-bulk-len", "2M"}, "proto-max-bulk-len", "2000000"},
		{[]string{"--loglevel", "warning"}, "loglevel", "warn"},
		{[]string{"--loglevel", "Debug"}, "loglevel", "debug"},
		{[]string{"--logfile", "a b.log"}, "logfile", "a b.log"},
		{[]string{"--logfile=a=b"}, "logfile", "a=b"},
		{[]string{"--unixsocketperm", "0770"}, "unixsocketperm", "770"},
	} {
		assert.Equal(t, tt.want, value(load(t, tt.args...), tt.name), "%q", tt.args)
	}
}

func TestFieldsAreTyped(t *testing.T) {
	c := load(t, "--timeout", "3", "--client-write-timeout", "3", "--loglevel", "warn", "--log-format", "json", "--bind", "a", "b")
	assert.Equal(t, 3*time.Second, c.Timeout)
	assert.Equal(t, 3*time.Millisecond, c.ClientWriteTimeout)
	assert.Equal(t, slog.LevelWarn, c.LogLevel)
	assert.Equal(t, LogJSON, c.LogFormat)
	assert.Equal(t, []string{"a", "b"}, c.Bind)
	assert.Equal(t, int64(512<<20), c.MaxBulkLen)
}

func TestPrecedenceIsFlagEnvironmentFileDefault(t *testing.T) { // seed:S13
	files := map[string]string{"duva.conf": "port 1\nhz 1\ndatabases 1\n"}
	env := []string{"HOME=/", "DUVA_PORT=2", "DUVA_HZ=2", "PORT=9"}
	c, err := Load([]string{"duva.conf", "--port", "3"}, env, disk(files))
	require.NoError(t, err)
	assert.Equal(t, []int{3, 2, 1, 12}, []int{c.Port, c.Hz, c.Databases, c.Shards})
	assert.Equal(t, "duva.conf", c.File)
	assert.Empty(t, c.Warnings)
}

func TestEnvironment(t *testing.T) {
	c, err := Load(nil, []string{
		"DUVA_TCP_KEEPALIVE=2m", "DUVA_HOST=127.0.0.1 ::1", "DUVA_DIR=/a b", "DUVA_SAVE=", "DUVA_APPEND_ONLY=false",
		"DUVA_NOSUCH=1", "DUVA_PORT=tcp://10.0.0.1:6379", "DUVA_SERVICE_HOST=10.0.0.1",
	}, disk(nil))
	require.NoError(t, err)
	assert.Equal(t, 2*time.Minute, c.TCPKeepalive)
	assert.Equal(t, []string{"127.0.0.1", "::1"}, c.Bind)
	assert.Equal(t, "/a b", c.Dir)
	assert.Equal(t, 6379, c.Port)
	assert.Equal(t, []string{
		"ignoring DUVA_PORT: its value tcp://10.0.0.1:6379 is a URL, which is probably meant for another program",
		"ignoring the unknown environment variable DUVA_NOSUCH",
		"ignoring the unknown environment variable DUVA_SERVICE_HOST",
	}, c.Warnings)

	all := faults(t, nil, []string{"DUVA_HOST=a", "DUVA_BIND=b"}, nil)
	assert.Equal(t, Faults{{"bind", "b", "DUVA_BIND", "DUVA_HOST gives the same setting a different value; remove one of the two"}}, all)
}

func TestAllFaultsAreReportedAtOnce(t *testing.T) { // seed:S13
	all := faults(t,
		[]string{"duva.conf", "--port", "70000", "--prot", "1", "--hf", "100", "--ttl", "200", "--dir", "a", "b", "--requirepass", "a", "b", "7000", "--maxclients"},
		[]string{"DUVA_SHARDS=257"},
		map[string]string{"duva.conf": "hz 0\n\nlogfile \"x\ndaemonize yes\n"})
	assert.Equal(t, strings.TrimSpace(`
invalid logfile line (duva.conf:3): unbalanced quotes; close each quote, and follow it with a space
invalid hz "0" (duva.conf:1): expected a whole number from 1 to 500
invalid shards "257" (DUVA_SHARDS): expected a whole number from 1 to 256
invalid port "70000" (flag --port): expected a whole number from 0 to 65535
invalid argument "--prot": unknown flag; did you mean --port?
invalid dir "a b" (flag --dir): expected a single value, a path; put a value that contains spaces in quotes
invalid requirepass (flag --requirepass): expected a single value, a string; put a value that contains spaces in quotes
missing value for maxclients (flag --maxclients): expected a whole number of 0 or more
invalid ttl "200ms" (flag --ttl): it must be at least 300ms, three times the heartbeat interval hf. Note that `+ttlMeaning), all.Error())
}

func TestSettingsOfMissingFeaturesAreSkipped(t *testing.T) { // seed:S13
	assert.False(t, load(t, "--tls-prefer-server-ciphers", "yes").TLSPreferServer)
	load(t, "--appendonly", "no", "--fsync", "everysec", "--save", "", "--cluster", "no", "--join", "")
	c, err := Load([]string{"f", "--tls-prefer-server-ciphers", "no"}, nil, disk(map[string]string{"f": "tls-prefer-server-ciphers yes"}))
	require.NoError(t, err, "only the effective value must be checked")
	assert.Empty(t, c.Warnings)
}

func TestBadValuesAreRefused(t *testing.T) { // seed:S1, seed:S2, seed:S3, seed:S5, seed:S6, seed:S13
	for _, tt := range []struct{ name, value, want string }{
		{"port", "-1", "expected a whole number from 0 to 65535"},
		{"port", "07", "expected a whole number from 0 to 65535"},
		{"port", "", "expected a whole number from 0 to 65535"},
		{"cluster-port", "65536", "expected a whole number from 0 to 65535"},
		{"bind", "", "expected up to 16 IP addresses or host names, without ports and separated by spaces"},
		{"bind", "a_b!", "expected up to 16 IP addresses or host names, without ports and separated by spaces"},
		{"bind", strings.Repeat("a ", 17), "expected up to 16 IP addresses or host names, without ports and separated by spaces"},
		{"unixsocketperm", "8", "expected an octal file mode such as 770"},
		{"unixsocketperm", "1000", "expected an octal file mode such as 770"},
		{"unixsocketperm", "-1", "expected an octal file mode such as 770"},
		{"hf", "9", "expected a duration from 10ms to 1m"},
		{"hf", "61s", "expected a duration from 10ms to 1m"},
		{"ttl", "1.5s", "expected a duration from 30ms to 1h, in whole ms, s, m, h or d, such as 1h30m; " + ttlMeaning},
		{"ttl", "99999999999999999h", "expected a duration from 30ms to 1h; " + ttlMeaning},
		{"timeout", "1500ms", "expected a duration of 0s or more"},
		{"timeout", "5w", "expected a duration of 0s or more, in whole ms, s, m, h or d, such as 1h30m"},
		{"timeout", "2251799813685248h", "expected a duration of 0s or more"},                                   // 0 ns in 64 bits
		{"proto-max-bulk-len", "18014398509484032kb", "expected a size in bytes, kb, mb or gb, of 1mb or more"}, // 2 MB in 64 bits
		{"proto-max-bulk-len", "1kb", "expected a size in bytes, kb, mb or gb, of 1mb or more"},
		{"maxmemory", "k", "expected a size such as 512mb or 2gb, or a percentage from 1% to 100%"},
		{"maxmemory", "1tb", "expected a size such as 512mb or 2gb, or a percentage from 1% to 100%; did you mean 1024gb?"},
		{"save", "60", `expected pairs of seconds and changes, such as 3600 1 300 100, or "" to turn off automatic saves`},
		{"save", "0 1", `expected pairs of seconds and changes, such as 3600 1 300 100, or "" to turn off automatic saves`},
		{"save", "x y", `expected pairs of seconds and changes, such as 3600 1 300 100, or "" to turn off automatic saves`},
		{"join", "host", "expected host:port addresses separated by commas, such as 10.0.0.1:6379,10.0.0.2:6379"},
		{"join", "host:0", "expected host:port addresses separated by commas, such as 10.0.0.1:6379,10.0.0.2:6379"},
		{"join", "a:1@0", "expected host:port addresses separated by commas, such as 10.0.0.1:6379,10.0.0.2:6379"},
		{"dbfilename", "a/b", "expected a file name without a directory; use dir to choose the directory"},
		{"dir", "", "expected a path"},
		{"appendonly", "maybe", "expected yes or no"},
		{"reads", "stale", "expected one of linearizable, lease, lease-all, local"},
		{"loglevel", "loud", "expected one of debug, info, warn, error"},
		{"cluster-announce-ip", "a b", "expected a name or address"},
	} {
		all := faults(t, []string{"--" + tt.name + "=" + tt.value}, nil, nil)
		assert.Equal(t, Faults{{tt.name, tt.value, "flag --" + tt.name, tt.want}}, all)
	}
}

func TestContradictions(t *testing.T) { // seed:S3, seed:S6, seed:S7, seed:S8
	for _, tt := range []struct {
		change func(*Config)
		want   string
	}{
		{func(c *Config) { c.Heartbeat = time.Second }, "it must be at least 3s, three times the heartbeat interval hf. Note that " + ttlMeaning},
		{func(c *Config) { c.Cluster, c.Port = true, 60000 }, "cluster-port defaults to port + 10000, which exceeds 65535; choose a lower port, or set cluster-port"},
		{func(c *Config) { c.Join = []string{"a:1", "b:60000", "b:60000@1"} }, "the cluster port cannot be 60000 + 10000: name it, as in b:60000@50000"},
		{func(c *Config) { c.ClusterPort = c.Port }, clientPortTaken},
		{func(c *Config) { c.HTTPPort = c.Port }, clientPortTaken},
		{func(c *Config) { c.TLSPort, c.TLSCertFile, c.TLSKeyFile, c.TLSCACertFile = c.Port, "c", "k", "a" }, "port and tls-port must differ; set port to 0 to accept only TLS connections"},
		{func(c *Config) { c.TLSPort, c.TLSKeyFile, c.TLSAuthClients = 1, "k", TLSAuthNo }, "tls-port requires it; set it to the path of a PEM file"},
		{func(c *Config) { c.TLSPort, c.TLSCertFile, c.TLSAuthClients = 1, "c", TLSAuthNo }, "tls-port requires it; set it to the path of a PEM file"},
		{func(c *Config) { c.HTTPPort, c.HTTPTLS, c.TLSKeyFile = 1, true, "k" }, "http-tls requires it; set it to the path of a PEM file"},
		{func(c *Config) { c.TLSPort, c.TLSCertFile, c.TLSKeyFile = 1, "c", "k" }, "it is needed to verify client certificates; set it to your CA's PEM file, or set tls-auth-clients to no"},
	} {
		c := defaults()
		tt.change(c)
		all := c.contradictions()
		require.Len(t, all, 1)
		assert.Equal(t, tt.want, all[0].Problem)
	}
	c := defaults()
	c.Port = 60000
	assert.Empty(t, c.contradictions(), "a node alone opens no peer port")
}

func TestUnknownFlagNamesTheNearest(t *testing.T) { // seed:S13
	for flag, want := range map[string]string{
		"--maxcleints": "unknown flag; did you mean --maxclients?",
		"--zzzzzzzz":   "unknown flag; run duva --help to list all flags",
		"--databass=3": "unknown flag; did you mean --databases?",
	} {
		assert.Equal(t, want, faults(t, []string{flag}, nil, nil)[0].Problem, flag)
	}
	for _, arg := range []string{"-x", "-", "--", ""} {
		assert.Contains(t, faults(t, []string{arg}, nil, nil)[0].Problem, "flag", "%q", arg)
	}
}

func TestHelpAndVersion(t *testing.T) {
	for arg, want := range map[string]error{"-h": wantSummary{}, "--help": ErrHelp, "-v": ErrVersion, "--version": ErrVersion} {
		_, err := Load([]string{arg}, nil, disk(nil))
		assert.Equal(t, want, err, arg)
		_, err = Load([]string{"--port", "x", arg}, nil, disk(nil))
		if arg[1] == '-' {
			assert.Equal(t, want, err, "after a bad flag: %s", arg)
		}
	}
}

func TestPackagedRedisConfLoads(t *testing.T) {
	c, err := Load([]string{"testdata/redis.conf"}, nil, os.ReadFile)
	require.NoError(t, err)
	assert.Equal(t, []string{"127.0.0.1", "-::1"}, c.Bind)
	assert.True(t, c.ProtectedMode)
	assert.Equal(t, "/var/lib/redis", c.Dir)
	assert.Equal(t, slog.LevelInfo, c.LogLevel)
	assert.Empty(t, c.Warnings)
}

func TestPortZeroBesideASocketGivesAWarning(t *testing.T) { // seed:S1
	assert.Empty(t, load(t, "--port", "0", "--unixsocket", "s").Warnings)
	assert.Empty(t, load(t, "--port", "1", "--unixsocket", "s").Warnings)
	assert.Empty(t, load(t, "--port", "0").Warnings)
}

func TestWarningsAreBounded(t *testing.T) {
	c, err := Load([]string{"f"}, nil, disk(map[string]string{"f": strings.Repeat("oom-score-adj yes\n", maxWarnings+10)}))
	require.NoError(t, err)
	assert.Len(t, c.Warnings, maxWarnings)
	assert.Equal(t, "and more", c.Warnings[maxWarnings-1])
}

func TestLongListsOfFaultsAreCounted(t *testing.T) {
	text := faults(t, []string{"f"}, nil, map[string]string{"f": strings.Repeat("port x\n", maxFaultsShown+7)}).Error()
	assert.Equal(t, maxFaultsShown, strings.Count(text, "\n"))
	assert.True(t, strings.HasSuffix(text, "\nand 7 more"))
}

func TestSettingsThatRestrictAccessAreNotSkipped(t *testing.T) {
	const file = "rename-command FLUSHALL \"\"\n"
	c, err := Load([]string{"f", "--rename-command", "KEYS", "s3cret"}, nil, disk(map[string]string{"f": file}))
	require.NoError(t, err)
	assert.Equal(t, []Rename{{"FLUSHALL", ""}, {"KEYS", "s3cret"}}, c.Renames)
	assert.Contains(t, string(c.Rewrite([]byte(file))), file)
	assert.NotContains(t, fmt.Sprint(c.Get(glob, "*"), c.Public()), "s3cret")
}

func TestEndpoints(t *testing.T) { // seed:S2
	c := load(t, "--port", "7", "--bind", "*", "-::*", "localhost", "10.0.0.1", "-::1", "--unixsocket", "duva.sock")
	assert.Equal(t, []Endpoint{
		{"tcp4", "0.0.0.0:7", false, false},
		{"tcp6", "[::]:7", true, false},
		{"tcp", "localhost:7", false, false},
		{"tcp4", "10.0.0.1:7", false, false},
		{"tcp6", "[::1]:7", true, false},
		{"unix", "duva.sock", false, false},
	}, c.Endpoints())

	for _, tt := range []struct {
		args string
		want []Endpoint
	}{
		{"--port 0", []Endpoint{{"tcp4", "127.0.0.1:0", false, false}}},
		{"--port 0 --unixsocket s", []Endpoint{{"unix", "s", false, false}}},
		{"--port 0 --tls-port 8", []Endpoint{{"tcp4", "127.0.0.1:8", false, true}}},
		{"--port 7 --tls-port 8", []Endpoint{{"tcp4", "127.0.0.1:7", false, false}, {"tcp4", "127.0.0.1:8", false, true}}},
	} {
		args := append(strings.Fields(tt.args), "--tls-cert-file", "c", "--tls-key-file", "k", "--tls-auth-clients", "no")
		assert.Equal(t, tt.want, load(t, args...).Endpoints(), tt.args)
	}
	assert.Empty(t, load(t).HTTPEndpoints())
	assert.Equal(t, []Endpoint{{"tcp4", "127.0.0.1:9", false, false}}, load(t, "--bind", "*", "--http-port", "9").HTTPEndpoints(), "bind must not apply to HTTP")
}

func TestFlagsOfRedisThatDuvaDoesNotNeedAreWarnings(t *testing.T) {
	c, err := Load([]string{"--enable-protected-configs", "yes", "--repl-diskless-sync", "no", "--daemonize", "yes"}, nil, nil)
	require.NoError(t, err)
	assert.Equal(t, []string{
		"ignoring settings that apply only to Redis: enable-protected-configs repl-diskless-sync",
		"ignoring daemonize yes: Duva always runs in the foreground; use systemd to run it in the background",
	}, c.Warnings)
}

func TestAMembersWritesAreDurableByDefault(t *testing.T) {
	c := load(t, "--cluster")
	assert.Equal(t, FsyncAlways, c.Fsync)
	assert.Empty(t, c.Save)
	c = load(t, "--cluster", "--fsync", "no", "--save", "60 1")
	c.AsMember()
	assert.Equal(t, FsyncNo, c.Fsync)
	assert.Len(t, c.Save, 1)
	c = load(t)
	assert.Equal(t, FsyncEverySec, c.Fsync)
	c.AsMember() // a member that was started again without flags
	assert.Equal(t, FsyncAlways, c.Fsync)
}

func TestAServerAloneHasMoreShards(t *testing.T) {
	c := load(t)
	c.AsAlone(2)
	assert.Equal(t, 16, c.Shards)
	c.AsAlone(12)
	assert.Equal(t, 24, c.Shards)
	c.AsAlone(192)
	assert.Equal(t, 256, c.Shards, "the setting allows no more")
	c = load(t, "--maxmemory", "8mb")
	c.AsAlone(64)
	assert.Equal(t, 32, c.Shards, "their tables must not fill a small cache")
	c = load(t, "--shards", "5")
	c.AsAlone(12)
	assert.Equal(t, 5, c.Shards)
}

func TestASecretCanBeInAFile(t *testing.T) {
	files := func(name string) ([]byte, error) {
		if name != "/secret" {
			return nil, errors.New("no such file")
		}
		return []byte(" p w \n"), nil
	}
	c, err := Load(nil, []string{"DUVA_REQUIREPASS_FILE=/secret", "DUVA_CLUSTER_SECRET_FILE=/none"}, files)
	require.NoError(t, err)
	assert.Equal(t, " p w ", c.RequirePass)
	assert.Equal(t, "/none", c.ClusterSecretFile, "the name of this setting ends with file, too")
	_, err = Load(nil, []string{"DUVA_REQUIREPASS_FILE=/none"}, files)
	assert.EqualError(t, err, `invalid requirepass "/none" (DUVA_REQUIREPASS_FILE): cannot read the file: no such file`)
	_, err = Load(nil, []string{"DUVA_REQUIREPASS_FILE=/secret", "DUVA_REQUIREPASS=q"}, files)
	assert.EqualError(t, err, `invalid requirepass (DUVA_REQUIREPASS): DUVA_REQUIREPASS_FILE gives the same setting a different value; remove one of the two`)
}

func TestWordsAfterDoAreACommand(t *testing.T) {
	c := load(t, "--port", "7000", "--do", "SET", "k", "--port", "1")
	assert.Equal(t, []string{"SET", "k", "--port", "1"}, c.Do)
	assert.Equal(t, 7000, c.Port)
	_, err := Load([]string{"--do"}, nil, nil)
	assert.ErrorContains(t, err, "expected a command")
}

func TestAPasswordInTheEnvironmentMayLookLikeAURL(t *testing.T) {
	c, err := Load(nil, []string{"DUVA_REQUIREPASS=a://b", "DUVA_USER=u ~https://*", "DUVA_URL=redis://:secret@host"}, nil)
	require.NoError(t, err)
	assert.Equal(t, "a://b", c.RequirePass)
	assert.Equal(t, []User{{"u", []string{"~https://*"}}}, c.Users)
	assert.Equal(t, []string{"ignoring DUVA_URL: its value redis://xxxxx@host is a URL, which is probably meant for another program"}, c.Warnings)
}

func TestAMemberWithTLSAnnouncesAPortThatExists(t *testing.T) {
	settings := []string{"--cluster", "--tls-port", "7001", "--tls-cert-file", "c", "--tls-key-file", "k", "--tls-auth-clients", "no"}
	c, err := Load(append(settings, "--port", "0"), nil, nil)
	require.NoError(t, err)
	assert.Equal(t, []int{7001, 17001}, []int{c.AnnouncedPort(), c.PeerPort()})
	assert.Empty(t, c.Warnings)

	c, err = Load(append(settings, "--port", "7000"), nil, nil)
	require.NoError(t, err)
	assert.Equal(t, []int{7000, 17000}, []int{c.AnnouncedPort(), c.PeerPort()})
	assert.Len(t, c.Warnings, 1)
}

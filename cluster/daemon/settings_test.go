package daemon

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cluster/daemon/machine"
	"duva/config"
)

func TestWrongSettingsEndTheProgramBeforeAnythingIsOpened(t *testing.T) { // seed:S13
	log := filepath.Join(t.TempDir(), "log")
	for _, tt := range []struct{ args, env, want string }{
		{"--prot 1", "", `invalid argument "--prot": unknown flag; did you mean --port?`},
		{"--port 70000", "", `invalid port "70000" (flag --port): expected a whole number from 0 to 65535`},
		{"--hf 9", "", `invalid hf "9" (flag --hf): expected a duration from 10ms to 1m`},
		{"--port 7 --tls-port 7 --tls-cert-file c --tls-key-file k --tls-auth-clients no", "", `port and tls-port must differ`},
		{"", "DUVA_SHARDS=0", `invalid shards "0" (DUVA_SHARDS): expected a whole number from 1 to 256`},
		{"--dir " + filepath.Join(t.TempDir(), "none"), "", "none does not exist: create it, or choose another one with --dir"},
	} {
		var out, errs bytes.Buffer
		status := run(append(strings.Fields(tt.args), "--logfile", log), []string{tt.env}, &out, &errs)
		assert.Equal(t, exitUsage, status, tt.args)
		assert.Contains(t, errs.String(), tt.want)
		assert.Empty(t, out.String(), tt.args)
		assert.NoFileExists(t, log, tt.args)
	}
}

func TestCheckReportsFaultsOfSettingsAndFilesTogether(t *testing.T) {
	t.Chdir(t.TempDir())
	var out, errs bytes.Buffer
	assert.Equal(t, exitUsage, run([]string{"--check", "--port", "0", "--prot", "1", "--cluster-secret-file", "none", "--aclfile", "nousers"}, nil, &out, &errs))
	assert.Contains(t, errs.String(), "did you mean --port?")
	assert.Contains(t, errs.String(), "cluster-secret-file: open none: ")
	assert.Contains(t, errs.String(), "opening file 'nousers'")
	assert.Equal(t, 0, run([]string{"--check", "--port", "0", "--maxmemory", "50mb"}, nil, &out, &errs), errs.String())
	assert.Equal(t, "the settings are valid\n", out.String())
}

func TestSettingsAreLoweredToTheMachine(t *testing.T) {
	cfg, err := config.Load([]string{"--io-threads", "128", "--maxclients", "100000000"}, nil, nil)
	require.NoError(t, err)
	require.NoError(t, completeConfig(cfg))
	assert.Equal(t, min(128, runtime.GOMAXPROCS(0)), cfg.Threads)
	assert.Equal(t, machine.MaxClients(), cfg.MaxClients)
	assert.Len(t, cfg.Warnings, 2)
}

// TestConfigRewriteKeepsLinksAndPermissions is needed because a settings file often contains a password,
// and is often a link to a file in another directory.
func TestConfigRewriteKeepsLinksAndPermissions(t *testing.T) { // seed:C7
	dir, elsewhere := t.TempDir(), t.TempDir()
	link, first, second := filepath.Join(dir, "duva.conf"), filepath.Join(elsewhere, "first.conf"), filepath.Join(elsewhere, "second.conf")
	for _, file := range []string{first, second} {
		require.NoError(t, os.WriteFile(file, []byte("# mine\nhz 20\n"), 0o600))
	}
	require.NoError(t, os.Symlink(first, link))
	p := startProgram(t, link, "--dir", dir)
	assert.Equal(t, "+OK\r\n+OK\r\n", p.ask("CONFIG SET hz 30", "CONFIG REWRITE"))
	require.NoError(t, os.Remove(link))
	require.NoError(t, os.Symlink(second, link))
	assert.Equal(t, "+OK\r\n+OK\r\n", p.ask("CONFIG SET hz 40", "CONFIG REWRITE", "SHUTDOWN NOSAVE"))
	<-p.ended
	to, err := os.Readlink(link)
	require.NoError(t, err, "the link must stay a link")
	assert.Equal(t, second, to)
	for file, want := range map[string]string{first: "# mine\nhz 30\n", second: "# mine\nhz 40\n"} {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		assert.True(t, strings.HasPrefix(string(text), want), "%s: %s", file, text)
		info, err := os.Stat(file)
		require.NoError(t, err)
		assert.Equal(t, fs.FileMode(0o600), info.Mode())
	}
	left, err := os.ReadDir(elsewhere)
	require.NoError(t, err)
	assert.Len(t, left, 2, "temporary files must be removed")
}

func TestAMemberDoesNotStartWithoutItsPassword(t *testing.T) {
	simtest.Slow(t)
	d := newDirectory(t)
	secret := filepath.Join(d.path, "secret")
	d.write("secret", "the secret of the cluster")
	// serveUntil runs a member with a password until --check without one has a text.
	serveUntil := func(command, text string, args ...string) {
		p := startProgram(t, append([]string{"--dir", d.path, "--requirepass", "pw", "--shards", "1", "--shutdown-delay", "0"}, args...)...)
		p.ask("AUTH pw", command)
		assert.Eventually(t, func() bool { return strings.Contains(d.check(), text) }, 10*time.Second, 20*time.Millisecond)
		p.ask("AUTH pw", "SHUTDOWN NOSAVE")
		<-p.ended
	}
	for _, args := range [][]string{{"--cluster"}, {"--cluster-secret-file", secret}} {
		serveUntil("PING", "has had a password", args...)
		require.Contains(t, d.check(), `CONFIG SET requirepass ""`)
		var out bytes.Buffer
		assert.Equal(t, exitFailed, run([]string{"--port", "0", "--dir", d.path}, nil, &out, &out))
		assert.Contains(t, out.String(), "has had a password")
		assert.Contains(t, d.check("--requirepass", "another"), "the settings are valid")
		serveUntil(`CONFIG SET requirepass ""`, "the settings are valid", args...)
	}
}

func TestAPasswordWithoutEffectGivesAWarning(t *testing.T) {
	d := newDirectory(t)
	d.write("users.acl", "user default on nopass ~* +@all\n")
	for _, args := range [][]string{{"--aclfile", "users.acl"}, {"--user", "default on nopass ~* +@all"}} {
		assert.NotContains(t, d.check(args...), "requirepass has no effect")
		args = append(args, "--requirepass", "pw")
		assert.Contains(t, d.check(args...), "requirepass has no effect")
		_, log := d.serve("PING", args...)
		assert.Contains(t, log, "requirepass has no effect")
	}
}

func TestUsersOfValkeyAreAcceptedOrTheRuleIsNamed(t *testing.T) {
	d := newDirectory(t)
	for rules, want := range map[string]string{
		"on nopass sanitize-payload ~* &* alldbs +@all (~a alldbs +get)": "the settings are valid",
		"on nopass ~* resetdbs +@all":                                    "the settings are valid",
		"on >pw ~* db=0,x +@all":                                         "Syntax error in rule 4, 'db='",
		"on hidden ~*":                                                   "Syntax error in rule 2",
		"on >half hidden ~*":                                             "Syntax error in rule 3",
	} {
		d.write("users.acl", "user app "+rules)
		for _, out := range []string{d.check("--aclfile", "users.acl"), d.check("--user", "app "+rules)} {
			assert.Contains(t, out, want)
			assert.NotContains(t, out, "hidden")
		}
	}
}

func TestOnlyTheLongHelpListsAllSettings(t *testing.T) {
	for flag, all := range map[string]bool{"-h": false, "--help": true} {
		status, out := runOnce(t, flag)
		assert.Zero(t, status)
		assert.Contains(t, out, "Usage: duva")
		assert.Equal(t, all, strings.Contains(out, "--tcp-backlog"), flag)
	}
}

//go:build processes

package processes

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/config"
	"duva/resp/proctest"
)

// planted begins each secret in these tests. Messages may change the case of a word, so it has no capitals.
const planted = "k7f3a9"

// guarded is a standalone server with the settings file duva.conf in a directory of its own.
type guarded struct {
	t          *testing.T
	dir        string
	ports      []int // for clients, for HTTP, and one on which nothing listens
	env, flags []string
	process    *proctest.Process
}

func newGuarded(t *testing.T, settings string, env ...string) *guarded {
	g := &guarded{t: t, dir: t.TempDir(), ports: porttest.Free(t, 3), env: env}
	g.write("duva.conf", settings, 0o644)
	return g
}

// write replaces a file at once. CLOSED in the text stands for an address on which nothing listens.
func (g *guarded) write(name, text string, mode os.FileMode) {
	next := filepath.Join(g.dir, "next")
	require.NoError(g.t, os.WriteFile(next, []byte(g.expand(text)), mode))
	require.NoError(g.t, os.Rename(next, filepath.Join(g.dir, name)))
}

func (g *guarded) expand(text string) string {
	return strings.ReplaceAll(text, "CLOSED", porttest.Address(g.ports[2]))
}

func (g *guarded) read(name string) string {
	text, err := os.ReadFile(filepath.Join(g.dir, name))
	require.NoError(g.t, err)
	return string(text)
}

func (g *guarded) command(more ...string) *exec.Cmd {
	cmd := exec.Command(porttest.Program(g.t), "duva.conf", "--save", "", "--loglevel", "debug",
		"--port", strconv.Itoa(g.ports[0]), "--http-port", strconv.Itoa(g.ports[1]))
	cmd.Dir, cmd.Env = g.dir, []string{}
	for _, flag := range append(more, g.flags...) {
		cmd.Args = append(cmd.Args, g.expand(flag))
	}
	for _, variable := range g.env {
		cmd.Env = append(cmd.Env, g.expand(variable))
	}
	return cmd
}

func (g *guarded) restart() {
	if g.process != nil {
		require.NoError(g.t, g.process.Stop(syscall.SIGTERM))
	}
	g.process = proctest.StartServer(g.t, g.command())
}

// say logs in and sends commands. It returns the replies, and the errors among them.
func (g *guarded) say(password string, commands ...string) (replies string, errs error) {
	c := proctest.Connect(g.t, "tcp", porttest.Address(g.ports[0]))
	for _, command := range append([]string{"AUTH " + password}, commands...) {
		v, err := c.Do(strings.Fields(command)...)
		replies, errs = fmt.Sprintln(replies, v, err), errors.Join(errs, err)
	}
	return replies, errs
}

func (g *guarded) order(password string, commands ...string) {
	g.t.Helper()
	_, err := g.say(password, commands...)
	require.NoError(g.t, err)
}

// requireOnly checks that one password works, and another one does not.
func (g *guarded) requireOnly(valid, revoked string) {
	g.t.Helper()
	g.order(valid)
	_, err := g.say(revoked)
	require.ErrorContains(g.t, err, "WRONGPASS")
}

// rotate changes the password file, and waits until the server has noticed that.
func (g *guarded) rotate(password string) {
	g.write("password", password+"\n", 0o600)
	proctest.Await(g.t, func() error {
		_, err := g.say(password)
		return err
	})
}

// bundle returns the text of all files in the support bundle.
func (g *guarded) bundle(password string) string {
	response, err := http.Get("http://default:" + password + "@" + porttest.Address(g.ports[1]) + "/api/bundle")
	require.NoError(g.t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	require.NoError(g.t, err)
	archive, err := zip.NewReader(bytes.NewReader(body), int64(len(body)))
	require.NoError(g.t, err, "%s", body)
	var all strings.Builder
	for _, file := range archive.File {
		r, err := file.Open()
		require.NoError(g.t, err)
		_, err = io.Copy(&all, r)
		require.NoError(g.t, err)
	}
	return all.String()
}

// assertUnplanted fails for each line of a text that has a planted secret.
func assertUnplanted(t *testing.T, what, text string) {
	t.Helper()
	for line := range strings.Lines(text) {
		if at := strings.Index(line, planted); at >= 0 {
			t.Errorf("%s has a secret: %.300s", what, line[max(0, at-150):])
		}
	}
}

const passwordInFile = "DUVA_REQUIREPASS_FILE=password"

// savedDefault is the line that releases up to 0.5.0 have written for a server with the password "first".
var savedDefault = fmt.Sprintf("user default on #%x ~* &* +@all\n", sha256.Sum256([]byte("first")))

func TestAPasswordRotatesAfterTheUsersWereStored(t *testing.T) {
	for name, tt := range map[string]struct {
		settings, users string
		commands        []string
	}{
		"CONFIG REWRITE":       {commands: []string{"CONFIG REWRITE"}},
		"with other rules":     {commands: []string{"ACL SETUSER default -flushall >extra", "CONFIG REWRITE"}},
		"ACL SAVE":             {settings: "aclfile users.acl", commands: []string{"ACL SAVE", "CONFIG REWRITE"}},
		"an old settings file": {settings: savedDefault},
		"an old aclfile":       {settings: "aclfile users.acl", users: savedDefault},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := newGuarded(t, tt.settings, passwordInFile)
			g.write("users.acl", tt.users, 0o600)
			old := "first"
			g.write("password", old, 0o600)
			g.restart()
			g.order(old, tt.commands...)
			for _, next := range []string{"second", "third"} {
				g.rotate(next)
				if strings.HasPrefix(tt.settings, "aclfile") {
					g.order(old, "ACL LOAD")
				}
				g.order(next, tt.commands...)
				if tt.commands == nil && old == "first" {
					proctest.Await(t, g.process.Printed("now follows requirepass"))
				}
				g.restart()
				g.requireOnly(next, old)
				old = next
			}
			assert.NotContains(t, g.process.Output(), "requirepass has no effect")
			if name == "with other rules" {
				_, err := g.say("extra", "FLUSHALL")
				assert.ErrorContains(t, err, "NOPERM")
				assert.NotContains(t, err.Error(), "WRONGPASS")
			}
		})
	}
}

func TestAPasswordChangesBesideTheCopyOfAnOlderRelease(t *testing.T) {
	g := newGuarded(t, "# Generated by CONFIG REWRITE\nrequirepass \"first\"\n"+savedDefault, passwordInFile)
	g.write("password", "second", 0o600)
	for range 2 {
		g.restart()
		g.requireOnly("second", "first")
		g.order("second", "CONFIG REWRITE")
		assert.NotContains(t, g.read("duva.conf"), "requirepass")
	}
}

func TestAStoredPasswordOutlastsItsSource(t *testing.T) {
	for settings, store := range map[string]string{"": "CONFIG REWRITE", "aclfile users.acl": "ACL SAVE"} {
		g := newGuarded(t, settings, passwordInFile)
		g.write("users.acl", "", 0o600)
		g.write("password", "first", 0o600)
		g.restart()
		g.order("first", store)
		g.env = nil
		g.restart()
		g.requireOnly("first", "any")

		g.env = []string{passwordInFile}
		g.restart()
		g.order("first", "CONFIG SET requirepass chosen", store)
		g.restart()
		g.requireOnly("chosen", "first")
		assert.Contains(t, g.process.Output(), "requirepass has no effect")
	}
}

func TestConfigRewriteFailsIfThePasswordFileWouldUndoAChange(t *testing.T) {
	g := newGuarded(t, "replicated yes\nshutdown-delay 0", passwordInFile)
	g.flags = []string{"--cluster-port", strconv.Itoa(g.ports[2])}
	g.write("password", "first", 0o600)
	g.restart()
	_, err := g.say("first", "CONFIG SET requirepass second", "CONFIG REWRITE")
	require.ErrorContains(t, err, "write the new password there")
	g.write("password", "second", 0o600)
	g.order("second", "CONFIG REWRITE")
	assert.NotContains(t, g.read("duva.conf"), "second")
}

func TestARotationWarnsOfAUserThatKeepsTheOldPassword(t *testing.T) {
	g := newGuarded(t, "user default on >first ~* +@all", passwordInFile)
	g.write("password", "first", 0o600)
	g.restart()
	g.write("password", "second", 0o600)
	proctest.Await(t, g.process.Printed("password-ignored"))
	g.requireOnly("first", "second")
}

// plantedLines are valid lines of a settings file. Each setting that may have a secret needs one.
var plantedLines = []string{
	"requirepass " + planted + "pass",
	"tls-key-file-pass " + planted + "key",
	"tls-client-key-file-pass " + planted + "client",
	"masterauth " + planted + "master",
	"user app on >" + planted + "user ~* +@all",
	"rename-command FLUSHALL " + planted + "rename",
	`origin a:* http://app:` + planted + `@CLOSED/$1?key=` + planted + ` header "X-Api-Key: ` + planted + `"`,
	"origin b:* http://" + planted + "@CLOSED/$1?" + planted + "&key=$" + planted,
	"origin c:* postgres://app:" + planted + "@CLOSED/db?sslpassword=" + planted + " table c follow log " +
		"primary postgres://app:" + planted + "@CLOSED/db",
	"origin d:* mysql://app:" + planted + "@CLOSED/db table d",
	"origin e:* redis://:" + planted + "@CLOSED",
}

func TestAServerShowsNoPlantedSecret(t *testing.T) {
	file := strings.Join(plantedLines, "\n")
	for _, s := range config.Settings {
		if s.Kind == config.Secret || config.IsSecret(s.Name) {
			require.Contains(t, "\n"+file, "\n"+s.Name+" ", "plant a secret in this setting")
		}
	}
	sources := map[string]func(g *guarded){
		"the settings file": func(g *guarded) { g.write("duva.conf", file, 0o644) },
		"an included file": func(g *guarded) {
			g.write("duva.conf", "include secrets.conf", 0o644)
			g.write("secrets.conf", file, 0o600)
		},
		"flags": func(g *guarded) {
			for _, line := range plantedLines {
				g.flags = append(g.flags, "--"+line)
			}
		},
		"variables": func(g *guarded) {
			values := map[string][]string{}
			for _, line := range plantedLines {
				name, value, _ := strings.Cut(line, " ")
				values[name] = append(values[name], value)
			}
			for name, lines := range values {
				g.env = append(g.env, variableOf(name)+"="+strings.Join(lines, "\n"))
			}
		},
		"files of their own": func(g *guarded) {
			for _, line := range plantedLines[:3] {
				name, value, _ := strings.Cut(line, " ")
				g.write(name, value, 0o600)
				g.env = append(g.env, variableOf(name)+"_FILE="+name)
			}
		},
	}
	for source, plant := range sources {
		t.Run(source, func(t *testing.T) {
			t.Parallel()
			const password = planted + "pass"
			g := newGuarded(t, "")
			plant(g)
			checked, _ := g.command("--check").CombinedOutput() // the origins are down
			assertUnplanted(t, "--check", string(checked))
			g.restart()
			g.order(password, "CONFIG SET slowlog-log-slower-than 0", "CONFIG SET requirepass "+password,
				"ACL SETUSER other on >"+planted, "CONFIG REWRITE")
			replies, _ := g.say(password, "GET a:1", "GET b:1", "GET c:1", "GET d:1", "GET e:1", "AUTH "+planted,
				"ORIGIN LIST", "CONFIG GET origin", "INFO everything", "HEALTH FINDINGS", "HEALTH EVENTS", "ACL LIST",
				"ACL LOG", "SLOWLOG GET -1", "CLIENT LIST")
			require.Contains(t, replies, "connected_clients")
			assertUnplanted(t, "a reply", replies)
			assertUnplanted(t, "the bundle", g.bundle(password))
			assertUnplanted(t, "the log", g.process.Output())

			info, err := os.Stat(filepath.Join(g.dir, "duva.conf"))
			require.NoError(t, err)
			assert.Zero(t, info.Mode()&0o007, "a file with secrets or their hashes is closed to other users")
			if strings.HasPrefix(source, "files") || strings.Contains(source, "included") {
				assertUnplanted(t, "the rewritten file", g.read("duva.conf"))
			}
		})
	}
}

func variableOf(setting string) string {
	return "DUVA_" + strings.ToUpper(strings.ReplaceAll(setting, "-", "_"))
}

func TestAWrongUserShowsNoPlantedSecret(t *testing.T) {
	for _, rules := range []string{"on %", "on >a %", "on <%", "on #%", "on >% +nonsense", "on (>% +get)", "(on >%"} {
		line := "user app " + strings.ReplaceAll(rules, "%", planted)
		for _, settings := range []string{line, "aclfile users.acl"} {
			g := newGuarded(t, settings)
			g.write("users.acl", line, 0o600)
			out, err := g.command("--check").CombinedOutput()
			assert.Error(t, err, line)
			assertUnplanted(t, line, string(out))
		}
	}
}

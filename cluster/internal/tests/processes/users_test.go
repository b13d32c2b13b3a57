//go:build processes

package processes

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp/proctest"
)

// userFiles are replicated nodes that read their users from a file, which is an aclfile or a part of their settings.
type userFiles struct {
	*servers
	setting string // aclfile or include
}

func (u userFiles) write(users ...string) {
	var text string
	for _, user := range users {
		text += "user " + user + " ~* &* +@all\n"
	}
	require.NoError(u.t, os.WriteFile(filepath.Join(u.dir, "users"), []byte(text), 0o600))
}

// restart starts each node anew, one at a time unless none runs.
func (u userFiles) restart() {
	for i, address := range u.addresses {
		_, port, _ := strings.Cut(address, ":")
		settings := fmt.Sprintf("port %s\ndir %s\nreplicated yes\nfsync no\njoin %s\nrequirepass admin\n%s %s\n",
			port, u.home(i), strings.Join(u.addresses, ","), u.setting, filepath.Join(u.dir, "users"))
		file := filepath.Join(u.home(i), "duva.conf")
		require.NoError(u.t, os.WriteFile(file, []byte(settings), 0o600))
		running := u.procs[i] != nil
		if running {
			u.procs[i].Kill()
		}
		u.procs[i] = proctest.Start(u.t, exec.Command(u.bin, file))
		if running {
			u.awaitReply(i, "SET k v", "OK")
		}
	}
}

// shell runs commands of the manual in the directory of a node.
func (u userFiles) shell(i int, script string) string {
	cmd := exec.Command("sh", "-c", `duva() { "$0" "$@"; }; `+script, u.bin)
	cmd.Dir = u.home(i)
	out, _ := cmd.CombinedOutput() // the output has the error
	return strings.TrimSpace(string(out))
}

func (u userFiles) do(i int, command string) string {
	return u.shell(i, "duva duva.conf --do "+command)
}

func (u userFiles) awaitReply(i int, command, text string) {
	u.await(func() bool { return strings.Contains(u.do(i, command), text) }, "the reply to %s lacks %s", command, text)
}

func (u userFiles) awaitNoIgnoredUsers() {
	for i := range u.procs {
		u.await(func() bool { return !strings.Contains(u.do(i, "HEALTH FINDINGS"), "users-ignored") }, "it remains")
	}
}

// awaitSavedNames waits for the first check of each node, which comes a second after its start.
func (u userFiles) awaitSavedNames(names ...string) {
	for i := range u.procs {
		saved := func() bool { return slices.Equal(strings.Fields(u.shell(i, "cat had-users")), names) }
		u.await(saved, "had-users does not list %q", names)
	}
}

// printed returns the command of security.md that contains a text.
func printed(t *testing.T, text string) string {
	for line := range strings.Lines(example(t, "security.md", text)) {
		if strings.Contains(line, text) {
			return line
		}
	}
	return ""
}

// A service such as Vault creates users with ACL SETUSER. Their names must not crowd out a revoked password.
func TestProcessesReportOnlyUsersThatTheConfigurationHasDefined(t *testing.T) {
	u := userFiles{newServers(t, 3), "aclfile"}
	u.write("app on >leaked", "web on >leaked")
	u.setUp(func() {
		u.restart()
		u.awaitReply(2, "SET k v", "OK")
	})
	for i := range 21 {
		require.Equal(t, "OK", u.do(0, fmt.Sprintf("ACL SETUSER LEASED_%d on", i)))
	}
	require.Equal(t, "OK", u.do(0, "ACL SETUSER default -flushall"))
	u.awaitSavedNames("app", "web")
	u.write("web on >fresh")
	u.awaitReply(0, "HEALTH FINDINGS", `differ: "web", "app".`)
	assert.Contains(t, u.do(0, "HEALTH FINDINGS"), "deletes every user that is not in the file")

	require.Equal(t, "OK", u.do(0, "ACL SETUSER web resetpass '>fresh'"))
	require.Equal(t, "1", u.do(0, "ACL DELUSER app"))
	u.awaitNoIgnoredUsers()
}

// A node can stop right after ACL LOAD or ACL SAVE, before its next periodic check has seen the new line.
func TestProcessesReportARevokedUserWhoseLineWasNew(t *testing.T) {
	u := userFiles{newServers(t, 3), "aclfile"}
	u.write("app on >secret")
	u.setUp(func() {
		u.restart()
		u.awaitReply(2, "SET k v", "OK")
	})
	u.awaitSavedNames("app")

	u.write("app on >secret", "loaded on >leaked")
	require.Equal(t, "OK", u.do(0, "ACL LOAD"))
	assert.Equal(t, "app\nloaded", u.shell(0, "cat had-users"))
	require.Equal(t, "OK", u.do(0, "ACL SETUSER saved on '>leaked'"))
	require.Equal(t, "OK", u.do(0, "ACL SAVE"))
	assert.Equal(t, "app\nloaded\nsaved", u.shell(0, "cat had-users"))

	u.write("app on >secret")
	u.restart()
	u.awaitReply(0, "HEALTH FINDINGS", `differ: "loaded", "saved".`)
}

func TestProcessesRevokeAPasswordAsTheManualSays(t *testing.T) {
	for setting, applies := range map[string]string{"aclfile": "--do ACL LOAD", "include": "app resetpass"} {
		t.Run(setting, func(t *testing.T) {
			t.Parallel()
			u := userFiles{newServers(t, 3), setting}
			u.write("app on >leaked", "reports on >former")
			u.setUp(func() {
				u.restart()
				u.awaitReply(2, "SET k v", "OK")
			})
			require.Equal(t, "OK", u.do(0, "ACL SETUSER app on"))
			u.awaitSavedNames("app", "reports")
			u.write("app on >fresh")
			u.restart()
			for i, p := range u.procs {
				u.awaitReply(i, "HEALTH FINDINGS", `differ: "app", "reports".`)
				proctest.Await(t, p.Printed("finding=users-ignored"))
				assert.NotRegexp(t, "leaked|fresh|former|[0-9a-f]{64}", u.do(i, "HEALTH FINDINGS"))
			}
			thief := proctest.Connect(t, "tcp", u.addresses[2])
			_, err := thief.Do("AUTH", "app", "leaked")
			require.NoError(t, err, "the users of the cluster keep their precedence")

			require.Equal(t, "OK", u.shell(0, printed(t, applies)))
			if setting == "include" {
				require.Equal(t, "1", u.do(0, "ACL DELUSER reports"))
			}
			u.awaitNoIgnoredUsers()
			for i := range u.procs {
				u.shell(i, printed(t, "CLIENT KILL"))
				assert.Contains(t, u.do(i, "AUTH app leaked"), "WRONGPASS")
				assert.Contains(t, u.do(i, "AUTH reports former"), "WRONGPASS")
				assert.Equal(t, "OK", u.do(i, "AUTH app fresh"))
			}
			_, err = thief.Do("GET", "k")
			assert.Error(t, err)

			u.write()
			u.restart()
			u.awaitReply(0, "HEALTH FINDINGS", `differ: "app".`) // although the file has no user any more
			require.Equal(t, "1", u.do(0, "ACL DELUSER app"))
			u.awaitNoIgnoredUsers()
		})
	}
}

//go:build processes

package processes

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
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

// printed returns the command of security.md that contains a text.
func printed(t *testing.T, text string) string {
	for line := range strings.Lines(example(t, "security.md", text)) {
		if strings.Contains(line, text) {
			return line
		}
	}
	return ""
}

func TestProcessesRevokeAPasswordAsTheManualSays(t *testing.T) {
	for _, setting := range []string{"aclfile", "include"} {
		t.Run(setting, func(t *testing.T) {
			t.Parallel()
			u := userFiles{newServers(t, 3), setting}
			u.write("app on >leaked", "reports on >former")
			u.setUp(func() {
				u.restart()
				u.awaitReply(2, "SET k v", "OK")
			})
			require.Equal(t, "OK", u.do(0, "ACL SETUSER viewer on '>look'"))
			u.write("app on >second")
			u.awaitReply(1, "ACL USERS", "viewer")
			u.restart()
			for i := range u.procs {
				u.awaitReply(i, "AUTH app second", "OK")
				assert.Contains(t, u.do(i, "AUTH app leaked"), "WRONGPASS")
				assert.Contains(t, u.do(i, "AUTH reports former"), "WRONGPASS")
				assert.Equal(t, "OK", u.do(i, "AUTH viewer look"))
			}

			thief := proctest.Connect(t, "tcp", u.addresses[2])
			_, err := thief.Do("AUTH", "app", "second")
			require.NoError(t, err)
			require.Equal(t, "OK", u.shell(0, printed(t, "app resetpass")))
			for i := range u.procs {
				u.awaitReply(i, "AUTH app fresh", "OK")
				u.shell(i, printed(t, "CLIENT KILL"))
				assert.Contains(t, u.do(i, "AUTH app second"), "WRONGPASS")
			}
			_, err = thief.Do("GET", "k")
			assert.Error(t, err)
		})
	}
}

package restore

import (
	"context"
	"io"
	"log/slog"
	"net"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/backup"
	"duva/cluster/findings"
	"duva/cluster/importer/importio"
	"duva/cluster/node"
	"duva/config"
	"duva/persist/vfs"
	"duva/resp"
)

func TestALogWithKeysWinsOverTheBackup(t *testing.T) {
	cfg, err := config.Load([]string{"--dir", t.TempDir(), "--restore-from", t.TempDir()}, nil, nil)
	require.NoError(t, err)
	assert.Empty(t, Ignored(cfg, false))
	assert.Contains(t, Ignored(cfg, true), "already contains a write-ahead log")
}

func TestALaterStartResetsAUserToTheRulesOfTheBackup(t *testing.T) {
	cfg, err := config.Load([]string{"--dir", t.TempDir()}, nil, nil)
	require.NoError(t, err)
	users, err := node.LoadUsers(cfg, nil)
	require.NoError(t, err)
	r := &Restorer{Server: &importio.Server{Log: slog.New(slog.DiscardHandler)}, Config: cfg, Users: users}
	var received string
	r.Dial = func(context.Context, int) (net.Conn, error) {
		near, far := net.Pipe()
		go func() {
			command := make([]byte, 1024)
			n, _ := far.Read(command)
			received += string(command[:n])
			_, _ = io.WriteString(far, "+OK\r\n")
		}()
		return near, nil
	}
	require.NoError(t, r.keptUsers().keep([]backup.Item{{Name: "ann", Value: "on +get"}}))
	require.NoError(t, r.Standalone(t.Context()))
	assert.Equal(t, string(resp.AppendCommandString(nil, "ACL", "SETUSER", "ann", "reset", "on", "+get")), received)
}

func TestANewUserInTheSettingsReplacesAKeptOne(t *testing.T) {
	k := keptItems{disk: vfs.OS(t.TempDir()), name: "users"}
	kept := []backup.Item{{Name: "ann", Value: "on"}, {Name: "bob", Value: "on"}}
	require.NoError(t, k.keep(kept))
	for _, k.own = range []map[string]string{{"ann": "off"}, nil} { // the user is added, and then deleted
		items, err := k.load()
		require.NoError(t, err)
		assert.Equal(t, kept[1:], items)
	}
}

// judge is a cluster that says whether this node is its restorer.
type judge struct {
	Cluster
	restores bool
}

func (j judge) ReportRestore(_ findings.Restore, done func(bool, error)) { done(j.restores, nil) }

func TestAReplacedRestorerEndsItsJob(t *testing.T) {
	for _, restores := range []bool{true, false} {
		ctx, cancel := context.WithCancel(t.Context())
		j := &job{Restorer: &Restorer{Cluster: judge{restores: restores}}, abandon: cancel}
		assert.Equal(t, restores, j.report(ctx))
	}
}

func TestTheUsersOfARecoveredClusterWinOverTheSettings(t *testing.T) {
	cfg, err := config.Load([]string{"--requirepass", "own", "--user", "app on >leaked", "--user", "left on"}, nil, nil)
	require.NoError(t, err)
	users, err := node.LoadUsers(cfg, nil)
	require.NoError(t, err)
	r := &Restorer{Server: &importio.Server{Log: slog.New(slog.DiscardHandler)}, Config: cfg, Users: users}
	for _, tt := range []struct {
		stored, storedDefault bool
		rules, want           string // of the user default; the users that the restore changes
	}{
		{false, false, "on #1", ""},
		{true, false, "on #1", "app=on #2,left=,"},
		{true, true, "on #1", "app=on #2,default=on #1,left=,"},
		{true, true, "on nopass +get", "app=on #2,left=,"},
	} {
		s := backup.Setup{StoredUsers: tt.stored, StoredDefault: tt.storedDefault, Users: backup.Items(
			map[string]string{"default": "on nopass"}, map[string]string{"default": tt.rules, "app": "on #2"})}
		var got backup.Text
		for _, user := range backup.ItemsToRestore(r.usersToRestore(s), rulesOf(users)) {
			got += user.Name + "=" + user.Value + ","
		}
		assert.EqualValues(t, tt.want, got, "%+v", tt)
	}
}

package node_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
	"duva/persist/vfs"
)

// withUsers returns a function that starts a node as the program does, with its users in a file or in the settings.
func withUsers(disk *vfs.Sim) func(*actor.System, *config.Config, node.Ports) *node.Node {
	return func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		ports.Files = func(path string) (vfs.Disk, string, error) { return disk, strings.TrimPrefix(path, "/etc/"), nil }
		users, err := node.LoadUsers(cfg, ports.Files)
		if err != nil {
			panic(err)
		}
		ports.Users = users
		cfg.File = "/etc/duva.conf"
		return node.New(sys, cfg, ports)
	}
}

func imageOf(files ...string) *vfs.Image {
	image := &vfs.Image{}
	for i := 0; i < len(files); i += 2 {
		image.Put(files[i], []byte(files[i+1]))
	}
	return image
}

const (
	openDefault  = "user default on nopass ~* &* +@all\n"
	refusedFile  = "-ERR /etc/users.acl:1 should start with user keyword followed by the username. WARNING: ACL errors detected, no change to the previously active ACL rules was performed"
	noUsersFile  = "-ERR This Redis instance is not configured to use an ACL file. "
	hashOfSecret = "#2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b"
)

func TestUsersComeFromTheirFileAndReturnToIt(t *testing.T) {
	disk := vfs.NewSim(imageOf("users.acl", "user ann on >secret ~a* +get\n"), vfs.Faults{}, vfs.Mildest)
	options := nodetest.Options{Node: withUsers(disk), Settings: []string{"--aclfile", "/etc/users.acl"}, Seeds: 1}
	nodetest.Run(t, options, func(t *testing.T, w *nodetest.World) {
		assert.Equal(t, words("+OK +OK :1 +OK"), w.Pipeline(words("ACL SETUSER bob on ~b"), words("ACL SAVE"), words("ACL DELUSER ann"), words("ACL LOAD")).Wait())
		text, _ := disk.Seen().Bytes("users.acl")
		assert.Equal(t, "user ann on "+hashOfSecret+" ~a* resetchannels -@all +get\nuser bob on ~b resetchannels -@all\n"+openDefault, string(text))
		assert.Equal(t, []string{`["ann" "bob" "default"]`, "+OK"}, w.Pipeline(words("ACL USERS"), words("AUTH ann secret")).Wait(), "ACL LOAD has brought ann back")

		require.NoError(t, vfs.WriteFile(disk, "users.acl", []byte("ann on")))
		assert.Equal(t, []string{refusedFile, `["ann" "bob" "default"]`}, w.Pipeline(words("ACL LOAD"), words("ACL USERS")).Wait())
		require.NoError(t, disk.Remove("users.acl"))
		assert.Contains(t, w.Pipeline(words("ACL LOAD")).Wait()[0], "-ERR Error loading ACLs, opening file '/etc/users.acl': ")
	})
}

func TestConfigRewriteWritesTheUsers(t *testing.T) {
	disk := vfs.NewSim(imageOf("duva.conf", "user ann on >secret\nhz 20\n"), vfs.Faults{}, vfs.Mildest)
	options := nodetest.Options{Node: withUsers(disk), Settings: []string{"--user", "ann", "on", ">secret"}, Seeds: 1}
	nodetest.Run(t, options, func(t *testing.T, w *nodetest.World) {
		replies := w.Pipeline(words("ACL SETUSER bob on +get (+set ~x)"), words("CONFIG REWRITE"), words("ACL SAVE"), words("ACL LOAD")).Wait()
		assert.Equal(t, words("+OK +OK"), replies[:2])
		assert.True(t, strings.HasPrefix(replies[2], noUsersFile) && replies[2] == replies[3], replies)
		text, _ := disk.Seen().Bytes("duva.conf")
		assert.True(t, strings.HasPrefix(string(text), "user ann on "+hashOfSecret+" resetchannels -@all\n"), "%s", text)
		assert.Contains(t, string(text), "\nuser bob on resetchannels -@all +get (~x resetchannels -@all +set)\n"+openDefault)
	})
}

func TestWrongUsersInTheSettingsAreReportedWithoutTheirPasswords(t *testing.T) {
	cfg, err := config.Load([]string{"--user", "ann", "on", ">secret", "+nonsense", "--user", "bob", "<secret"}, nil, nil)
	require.NoError(t, err)
	_, err = node.LoadUsers(cfg, nil)
	assert.EqualError(t, err, "user ann: Unknown command or category name in ACL\nuser bob: The password you are trying to remove from the user does not exist")
}

func TestALineForTheDefaultUserReplacesThePassword(t *testing.T) { // as redis-server 7.0
	cfg, err := config.Load([]string{"--requirepass", "a", "--user", "default", "on", ">b", "+@all"}, nil, nil)
	require.NoError(t, err)
	users, err := node.LoadUsers(cfg, nil)
	require.NoError(t, err)
	assert.Nil(t, users.Authenticate("default", []byte("a")))
	assert.NotNil(t, users.Authenticate("default", []byte("b")))
	assert.Equal(t, "resetchannels +@all", strings.Join(strings.Fields(users.Get("default").Rules())[2:], " "))
}

func TestAPasswordFileWithoutEffectIsAFinding(t *testing.T) {
	disk := vfs.NewSim(imageOf("duva.conf", ""), vfs.Faults{}, vfs.Mildest)
	options := nodetest.Options{Settings: words("--requirepass a --user default on >b ~* +@all"), Seeds: 1}
	options.Node = func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		cfg.PasswordFile = "/etc/password"
		return withUsers(disk)(sys, cfg, ports)
	}
	nodetest.Run(t, options, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		defer d.Close()
		d.Do("AUTH", "b")
		reported := func() bool {
			w.RunFor(20 * time.Second)
			return strings.Contains(d.Do("HEALTH", "FINDINGS").String(), "password-ignored")
		}
		assert.True(t, reported(), "the file has a")
		w.Node.RenewPassword("a", "b")
		assert.False(t, reported(), "the file has b")
		w.Node.RenewPassword("a", "c")
		assert.True(t, reported(), "the file has c")
		d.Do("ACL", "SETUSER", "default", "resetpass", ">c")
		assert.False(t, reported(), "the user has c")
	})
}

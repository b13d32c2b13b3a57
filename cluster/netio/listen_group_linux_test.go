package netio

import (
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/config"
)

func TestTheUnixSocketGetsItsGroup(t *testing.T) {
	id := os.Getgid()
	if os.Getuid() == 0 { // root may choose any group
		id = 1
	}
	group, err := user.LookupGroupId(strconv.Itoa(id))
	if err != nil {
		t.Skip("the group has no name:", err)
	}
	e := config.Endpoint{Network: "unix", Address: filepath.Join(t.TempDir(), "s")}
	_, err = open(e, &config.Config{UnixSocketGroup: "no such group"}, nil)
	require.ErrorContains(t, err, "unixsocketgroup")
	defer must(open(e, &config.Config{UnixSocketGroup: group.Name, UnixSocketPerm: 0o660}, nil)).Close()
	info := must(os.Stat(e.Address))
	assert.EqualValues(t, id, info.Sys().(*syscall.Stat_t).Gid)
	assert.EqualValues(t, 0o660, info.Mode().Perm())
}

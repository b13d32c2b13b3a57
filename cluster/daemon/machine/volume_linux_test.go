package machine

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestTheServerBecomesTheOwnerOfItsVolumeButNeverRoot(t *testing.T) {
	for owner, want := range map[account]account{{0, 0}: {nobody, nobody}, {999, 0}: {999, 999}, {7, 8}: {7, 8}} {
		assert.Equal(t, want, owner.unprivileged())
	}
}

func TestOnlyTheFilesOfTheServerChangeTheirOwner(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give files away")
	}
	const own, others = "data/my.rdb data/my.rdb.redis data/appendonlydir/a data/log/1", "data/a data/src/log outside/a"
	top := treeOf(t, own+" "+others)
	require.NoError(t, os.Symlink("../outside", top+"/data/snap"))
	require.NoError(t, account{7, 8}.chownData(settingsOf(t, "--dir", top+"/data", "--dbfilename", "my.rdb")))
	for names, want := range map[string]int{own + " data data/log": 7, others + " data/src outside": 0} {
		for name := range strings.FieldsSeq(names) {
			file, err := os.Stat(top + "/" + name)
			require.NoError(t, err)
			assert.Equal(t, want, ownerOf(file).user, name)
		}
	}
}

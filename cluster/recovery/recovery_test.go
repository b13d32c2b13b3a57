package recovery

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/backup"
	"duva/cluster/node"
	"duva/cluster/topology"
	"duva/config"
	"duva/persist"
	"duva/persist/datadir"
	"duva/persist/rdb"
	"duva/persist/vfs"
)

// jobFor returns the recovery of a server whose RDB file is from 2.5 s after 1970, and lacks some bytes at its end.
func jobFor(t *testing.T, lacking int) Job {
	var file bytes.Buffer
	w := rdb.NewWriter(&file, true)
	_, err := w.Write(rdb.AppendAux([]byte("REDIS0009"), datadir.TimeField, "2500"))
	require.NoError(t, errors.Join(err, w.Finish()))
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "dump.rdb"), file.Bytes()[:file.Len()-lacking], 0o600))
	cfg, err := config.Load([]string{"--recover", filepath.Join(t.TempDir(), "out.rdb"), "--from", dir}, nil, nil)
	require.NoError(t, err)
	users, err := node.LoadUsers(cfg, nil)
	require.NoError(t, err)
	return Job{Config: cfg, Users: users, Report: io.Discard, Progress: io.Discard,
		CheckLevel: func(string, vfs.Disk) error { return nil }}
}

func TestADamagedDumpGivesAnIncompleteResult(t *testing.T) {
	for lacking, want := range map[int]bool{0: true, 10: false} {
		complete, err := Run(jobFor(t, lacking))
		require.NoError(t, err)
		assert.Equal(t, want, complete)
	}
}

func TestUntilCountsMilliseconds(t *testing.T) {
	job := jobFor(t, 0)
	job.Config.Recovery.Until = time.UnixMilli(2499)
	_, err := Run(job)
	assert.ErrorContains(t, err, "no longer go back to this --until")
	job.Config.Recovery.Until = time.UnixMilli(2500)
	_, err = Run(job)
	assert.NoError(t, err)
}

func TestTheFolderOfANodeGetsAHintToItsData(t *testing.T) {
	job := jobFor(t, 0)
	folder := t.TempDir()
	job.Config.Recovery.From = []string{folder}
	_, err := Run(job)
	assert.ErrorContains(t, err, "point --from at the server's data directory")

	data := filepath.Join(folder, datadir.Subfolder)
	require.NoError(t, os.Mkdir(data, 0o700))
	_, err = Run(job)
	assert.ErrorContains(t, err, "use --from "+quoted(data))
}

func TestAForeignFileIsNotReplaced(t *testing.T) {
	job := jobFor(t, 0)
	require.NoError(t, os.WriteFile(job.Config.Recovery.Out, []byte("foreign"), 0o600))
	_, err := Run(job)
	assert.ErrorContains(t, err, "out.rdb already exists")
}

func TestOnlyTheDirectoriesOfOneClusterBelongTogether(t *testing.T) {
	of := func(cluster, node byte) *directory {
		identity := persist.Identity{Repl: [20]byte{cluster}, Node: [20]byte{node}, Shards: 12}
		return &directory{archive: &persist.Archive{Identity: identity}}
	}
	assert.True(t, of(1, 1).belongsWith(of(1, 2)))
	assert.False(t, of(1, 1).belongsWith(of(2, 2)))
}

func TestAShardWithoutAReplicaIsAProblem(t *testing.T) {
	var r recovery
	require.NoError(t, r.recoverShard(plan{slots: "0-99"}, nil))
	assert.Contains(t, strings.Join(r.problems, "\n"), "slots 0-99 are missing")
}

func TestADeletedUserReturnsNeitherFromSettingsNorFromAnOlderNode(t *testing.T) {
	r := recovery{Job: jobFor(t, 0), dirs: []*directory{{disk: vfs.OS(t.TempDir()), archive: new(persist.Archive)}}}
	users, err := r.Users.Set("ann", "on")
	require.NoError(t, err)
	r.Users, r.shape.Shards = users, 1
	r.learn(&topology.Topology{Users: topology.Texts{Version: 2}})
	r.learn(&topology.Topology{Users: topology.Texts{Version: 1, List: []topology.Text{{Name: "ann", Body: "on"}}}})
	assert.Contains(t, r.manifestSetup().Users, backup.Item{Name: "ann", Start: backup.Text(users.Get("ann").Rules())})
}

func TestTheSettingsHaveTheStartValuesOfAllLastMembers(t *testing.T) {
	r := recovery{dirs: []*directory{{archive: &persist.Archive{Identity: persist.Identity{Node: [20]byte{1}}}}}}
	r.setup.cluster.Members = []topology.Member{{ID: [20]byte{1}}, {ID: [20]byte{2}}}
	texts := []topology.Text{{Name: "policy", Body: "1 set"}}
	for i, start := range []string{"survivor", "lost", "former"} {
		texts = append(texts, topology.Text{Name: fmt.Sprintf("node %x", [20]byte{byte(i + 1)}), Body: "policy=" + start})
	}
	r.setup.cluster.Settings.List = texts
	for start, restored := range map[string]int{"survivor": 1, "lost": 1, "former": 0, "edited": 0} {
		assert.Len(t, backup.ItemsToRestore(r.sharedSettings(), map[string]string{"policy": start}), restored, start)
	}
}

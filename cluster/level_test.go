package cluster

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster/level/downgrade"
	"duva/cluster/node"
	"duva/cluster/replica"
	"duva/cluster/topology"
	"duva/config"
	"duva/persist"
	"duva/persist/rdb"
	"duva/persist/vfs"
	"duva/raft"
	"duva/resp"
)

var errLevel99 = downgrade.Error{Level: 99}

func TestANewerLogIsRefusedUnlessADumpHasReplacedIt(t *testing.T) {
	for shards, want := range map[int]error{0: nil, 12: errLevel99} {
		disk := vfs.NewSim(nil, vfs.Faults{}, vfs.Mildest)
		require.NoError(t, CheckLevel("/data", disk))
		id := persist.Identity{Repl: [20]byte{1}, Shards: shards}
		_, _, err := replica.Open(disk, persist.Options{New: id, Level: func() int { return 99 }})
		require.NoError(t, err)
		_, err = Start(nil, new(config.Config), Ports{Disk: disk})
		assert.ErrorIs(t, err, errLevel99)
		_, err = new(Journal).open(new(config.Config), &JournalPorts{Disk: disk})
		assert.ErrorIs(t, err, errLevel99)

		require.NoError(t, vfs.WriteFile(disk, handOverMark, nil))
		assert.ErrorIs(t, CheckLevel("/data", disk), want)
	}
}

func TestANewerEntryIsNotApplied(t *testing.T) {
	var stopped error
	guard := &downgrade.Guard{Stop: func(err error) { stopped = err }}
	data := resp.AppendCommandString([]byte("the time, the id"), "level", "99", "unknown", "terms")
	newShardState(nil, 0, guard).Apply([]raft.Entry{{Kind: raft.Command, Data: data}}, t.Fail)
	assert.Equal(t, errLevel99, stopped)
	assert.Equal(t, 99, guard.Highest())
}

func TestANewerTopologyIsNotTakenForDamaged(t *testing.T) {
	var stopped error
	a := &memberActor{m: new(Member)}
	a.m.levels.Stop = func(err error) { stopped = err }
	snapshot := append((&topology.Topology{Version: 300, Level: 99}).Encode(), "unknown fields"...)
	a.install(bytes.NewReader(snapshot), func(err error) { t.Errorf("the replica gets the result %v", err) })
	assert.Equal(t, errLevel99, stopped)
}

func TestANewerSnapshotIsNotTakenForDamaged(t *testing.T) {
	cfg, err := config.Load(nil, nil, nil)
	require.NoError(t, err)
	cfg.AsAlone(1)
	sys := actor.New(actor.Options{})
	defer sys.Stop()
	n := node.New(sys, cfg, node.Ports{Cores: 1, Disk: vfs.Discard, Journal: journalPort{&Journal{complete: true}}})
	stopped, done := make(chan error, 1), make(chan error, 1)
	state := newShardState(n, node.Whole, &downgrade.Guard{Stop: func(err error) { stopped <- err }})
	snapshot := append(rdb.AppendAux([]byte("REDIS0015"), "duva-level", "99"), "unknown types"...)
	state.Install(bytes.NewReader(snapshot), func(err error) { done <- err })
	select {
	case err := <-stopped:
		assert.Equal(t, errLevel99, err)
	case err := <-done:
		t.Errorf("the replica gets the result %v", err)
	}
}

package watchqueue

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var key = Key{Hash: 7}

// queued returns a table with a queue in which client 1 has the turn and the others wait, and the list of those that
// continue.
func queued(t *testing.T, clients int64) (*Table, *[]int64) {
	table, resumed := new(Table), new([]int64)
	table.Begin(key, 0)
	for id := int64(1); id <= clients; id++ {
		client := Client{ID: id, Resume: func() { *resumed = append(*resumed, id) }}
		require.Equal(t, id > 1, table.Wait(key, client, 0))
	}
	return table, resumed
}

func TestClientsGetTheirTurnsInOrder(t *testing.T) {
	table, resumed := queued(t, 4)
	require.False(t, table.Wait(Key{DB: 1, Hash: key.Hash}, Client{ID: 9}, 0))
	table.Leave(key, 9, true, 0)
	require.Empty(t, *resumed, "client 9 had no turn")
	table.Leave(key, 1, true, 0)
	table.Leave(key, 2, true, 0)
	require.Equal(t, []int64{2, 3}, *resumed)
}

func TestASlowClientLosesItsTurn(t *testing.T) {
	table, resumed := queued(t, 3)
	table.Tick(maxTurn - 1)
	require.Empty(t, *resumed)
	table.Tick(maxTurn)
	table.Leave(key, 1, true, maxTurn)
	require.Equal(t, []int64{2}, *resumed)
}

func TestTheWaitHasALimit(t *testing.T) {
	table, resumed := queued(t, 4)
	table.Leave(key, 1, true, maxWait)
	table.Tick(maxWait)
	require.Equal(t, []int64{2, 3, 4}, *resumed)
	require.True(t, table.Holds(key, 2))
}

func TestReadersEndAContest(t *testing.T) {
	table, resumed := queued(t, 9)
	for id := range int64(maxUnused) {
		table.Leave(key, id+1, false, 0)
	}
	require.Len(t, *resumed, 8)
	require.False(t, table.Has(key, 0))
}

func TestOnlyRemoteClientsProlongAContest(t *testing.T) {
	for _, remote := range []bool{false, true} {
		table, _ := queued(t, 0)
		table.Wait(key, Client{ID: 1, Remote: remote}, lifetime-time.Millisecond)
		table.Tick(lifetime)
		require.Equal(t, remote, table.Len() == 1)
	}
}

func TestTheNumberOfContestsHasALimit(t *testing.T) {
	var table Table
	for hash := range uint64(maxKeys + 1) {
		table.Begin(Key{Hash: hash}, 0)
	}
	require.Equal(t, maxKeys, table.Len())
}

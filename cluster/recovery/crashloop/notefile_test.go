package crashloop

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/persist/vfs"
)

// start applies 1,000 entries in each shard, and dies in the given entry of each; 0: in none. It returns the suspects
// that it has found.
func start(disk vfs.Disk, deaths ...uint64) []Note {
	var logs []Log
	for shard := range deaths {
		logs = append(logs, Log{Shard: shard, Last: 1000})
	}
	t, suspects := Begin(disk, logs)
	defer t.End()
	for shard, death := range deaths {
		for index := uint64(1); index <= 1000; index++ {
			noted := t.Wants(shard, index)
			if noted {
				t.Open(Note{Shard: shard, Index: index, Time: 5, Commands: "EVAL"})
			}
			if index == death {
				break
			}
			if noted {
				t.Close(shard)
			}
		}
	}
	return suspects
}

func newDisk() vfs.Disk { return vfs.NewSim(nil, vfs.Faults{}, vfs.Mildest) }

func TestAnEntryIsNamedUntilAStartPassesIt(t *testing.T) {
	disk := newDisk()
	assert.Empty(t, start(disk, 990))
	assert.Equal(t, []Note{{0, 990, 5, 1, "EVAL"}}, start(disk, 990))
	start(disk, 10) // a person stops this start
	assert.Equal(t, []Note{{0, 990, 5, 2, "EVAL"}}, Suspects(disk))
	assert.Len(t, start(disk, 0), 1)
	assert.Empty(t, start(disk, 0))
}

func TestAnEarlyEntryIsNamedOneStartLater(t *testing.T) {
	disk := newDisk()
	start(disk, 10)
	assert.Empty(t, start(disk, 10))
	assert.Equal(t, []Note{{0, 10, 5, 1, "EVAL"}}, start(disk, 10))
}

func TestASecondDeathClearsOtherShards(t *testing.T) {
	disk := newDisk()
	start(disk, 900, 990)
	assert.Len(t, start(disk, 901, 990), 2)
	assert.Equal(t, []Note{{1, 990, 5, 2, "EVAL"}}, start(disk, 902, 990))
}

func TestNewEntriesAndThoseInASnapshotAreIgnored(t *testing.T) {
	disk := newDisk()
	start(disk, 990)
	trace, suspects := Begin(disk, []Log{{Floor: 990, Last: 1000}})
	assert.Empty(t, suspects)
	assert.False(t, trace.Wants(0, 1001))
	assert.False(t, trace.Wants(1, 1))
}

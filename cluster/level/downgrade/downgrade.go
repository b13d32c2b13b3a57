package downgrade

import (
	"fmt"
	"sync/atomic"

	"duva/cluster/level"
)

// Error reports data with a level above level.Newest.
type Error struct{ Level int }

func (e Error) Error() string {
	return fmt.Sprintf("a newer release of Duva has written data of level %d, and this release reads only up to "+
		"level %d: keep all files, and use the newer release; see upgrade.md for how to roll back",
		e.Level, level.Newest)
}

// Check returns an Error if this release does not support the stated level.
func Check(stated int) error {
	if stated > level.Newest {
		return Error{stated}
	}
	return nil
}

// Guard checks the level of everything that a server applies. It is safe for concurrent use.
type Guard struct {
	Known int         // set above level.Newest to make a simulated server act as a newer release
	Stop  func(error) // stops the server

	highest atomic.Int64
}

// Admits reports whether data of the stated level may be applied. If not, it has called Stop, and the caller must leave
// the work unfinished instead of returning an error, which would make the replica treat its files as damaged. While the
// work is unfinished, the replica takes no snapshot and applies nothing else.
func (g *Guard) Admits(stated int) bool {
	for before := g.highest.Load(); before < int64(stated); before = g.highest.Load() {
		g.highest.CompareAndSwap(before, int64(stated))
	}
	if stated > max(g.Known, level.Newest) {
		g.Stop(Error{stated})
		return false
	}
	return true
}

// Highest returns the level to record in the superblock. It includes rejected data, so that the next startup fails
// before it opens the log.
func (g *Guard) Highest() int { return max(int(g.highest.Load()), level.Stated) }

// Reset forgets all levels seen so far, because a node that starts a new log may join a cluster at a lower level.
func (g *Guard) Reset() { g.highest.Store(0) }

package downgrade

import (
	"fmt"
	"sync/atomic"

	"duva/cluster/internal/level"
)

// Error refuses data of a level above level.Newest.
type Error struct{ Level int }

func (e Error) Error() string {
	return fmt.Sprintf("a newer release of Duva has written data of level %d, and this release reads only up to "+
		"level %d: keep all files, and use the newer release; see upgrade.md for how to roll back",
		e.Level, level.Newest)
}

// Check returns an Error if this release does not know a level.
func Check(stated int) error {
	if stated > level.Newest {
		return Error{stated}
	}
	return nil
}

// Guard watches the levels of all that a server applies. Any goroutine may call its methods.
type Guard struct {
	Known int         // above level.Newest, a simulated server plays a newer release
	Stop  func(error) // ends the server

	highest atomic.Int64
}

// Admits reports whether data of a level may be applied. If not, it has called Stop, and the caller must leave the
// work unfinished: an error would make the replica take its files for damaged. A replica takes no snapshot and
// applies nothing else while it waits.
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

// Highest returns the level for the superblock. Refused data counts, so the next start ends before it opens the log.
func (g *Guard) Highest() int { return max(int(g.highest.Load()), level.Stated) }

// Reset forgets all levels. A node that begins a new log may join a cluster of a lower level.
func (g *Guard) Reset() { g.highest.Store(0) }

package node

import (
	"log/slog"
	"sync/atomic"
)

// guesses counts wrong passwords. It logs at most one line per second, so that an attacker who tries thousands of
// passwords cannot fill the disk.
type guesses struct {
	count atomic.Int64
	last  atomic.Pointer[string] // address of the client that sent the last wrong password
}

func (g *guesses) add(address string) {
	g.last.Store(&address)
	g.count.Add(1)
}

// log writes a line if there were wrong passwords since the last call. The node actor calls it once a second.
func (g *guesses) log(log *slog.Logger) {
	if n := g.count.Swap(0); n > 0 {
		log.Warn("authentication failed: wrong passwords", "count", n, "last", *g.last.Load())
	}
}

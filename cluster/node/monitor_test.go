package node

import (
	"bytes"
	"runtime"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/config"
)

// One client stalls at the second of three monitors. Another one, whose list lacks that monitor, must not overtake it.
func TestAllMonitorsGetTheirLinesInTheSameOrder(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // so that each Gosched lets the clients run until they wait
	n := new(Node)
	n.config.Store(new(config.Config))
	watcher := func() *Client { return &Client{node: n, inbox: inbox{watching: true}} }
	first, busy, last := watcher(), watcher(), watcher()
	var clients sync.WaitGroup
	push := func(line string, to ...*Client) {
		clients.Go(func() { n.monitors.push(to, []byte(line), 0) })
		for range 10 {
			runtime.Gosched()
		}
	}
	busy.inbox.mu.Lock()
	push("a", first, busy, last)
	push("b", first, last)
	busy.inbox.mu.Unlock()
	clients.Wait()
	lines := func(c *Client) string { return string(bytes.Join(slices.Collect(c.inbox.pushed.Pieces()), nil)) }
	assert.Len(t, lines(first), 2)
	assert.Equal(t, lines(first), lines(last))
}

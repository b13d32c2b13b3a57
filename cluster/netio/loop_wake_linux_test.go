package netio

import (
	"math/rand/v2"
	"runtime"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// A loop that misses a wake-up sleeps until the next input. So few clients run at once, and none of them sends again
// before all have their replies.
func TestRequestsAtRandomTimesAllWakeTheirLoop(t *testing.T) {
	simtest.Slow(t)
	requests := 1_000_000
	if simtest.Short() {
		requests = 10_000
	}
	n := startNode(t, "tcp")
	clients := []*testClient{n.dial(), n.dial(), n.dial(), n.dial(), n.dial()}
	for sent := 0; sent < requests; {
		if rand.IntN(100) == 0 { // the first client stays
			i := 1 + rand.IntN(len(clients)-1)
			require.NoError(t, clients[i].Close())
			clients[i] = n.dial()
		}
		senders := rand.Perm(len(clients))[:1+rand.IntN(len(clients))]
		for _, i := range senders {
			// The loop takes some microseconds to fall asleep.
			for due := time.Now().Add(rand.N(40 * time.Microsecond)); time.Now().Before(due); {
				runtime.Gosched()
			}
			clients[i].send(request("SET", "k", strconv.Itoa(sent)))
		}
		for _, i := range senders {
			require.Equal(t, "+OK\r\n", clients[i].read(), "after %d requests", sent)
		}
		sent += len(senders)
	}
}

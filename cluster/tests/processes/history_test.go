//go:build processes

package processes

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/replica/replicatest"
	"duva/resp"
)

// history has the calls of all clients.
type history struct {
	moment atomic.Uint64 // counts calls and replies

	mu      sync.Mutex
	calls   map[string][]replicatest.Call // by register
	written [][2]string                   // acknowledged unique keys and values
}

// run runs 8 clients until during returns.
func (h *history) run(s *servers, during func()) {
	var all sync.WaitGroup
	var stop atomic.Bool
	begin := time.Now()
	for i := range 8 {
		c, r := newClient(s, i), rand.New(rand.NewPCG(*seed, uint64(100+i)))
		all.Go(func() {
			defer c.close()
			for !stop.Load() {
				// The registers change every 2 s, so that the search for a linear order stays short.
				h.step(c, r, fmt.Sprintf("%d-%d", begin.UnixNano(), time.Since(begin)/(2*time.Second)))
			}
		})
	}
	defer all.Wait()
	defer stop.Store(true)
	during()
}

// step runs one command of a client.
func (h *history) step(c *client, r *rand.Rand, period string) {
	tag := r.IntN(tags)
	called := h.moment.Add(1)
	if r.IntN(3) == 0 {
		name, value := key(tag, "unique"+strconv.FormatUint(called, 10)), strconv.Itoa(r.Int())
		if _, out := c.do(tag, "SET", name, value); out == done {
			h.mu.Lock()
			h.written = append(h.written, [2]string{name, value})
			h.mu.Unlock()
		}
		return
	}
	name := key(tag, "register"+period)
	call := replicatest.Call{Called: called, Kind: replicatest.CallGet}
	var v resp.Value
	var out outcome
	switch n := r.IntN(10); {
	case n < 3:
		call.Kind, call.Value = replicatest.CallSet, int64(called)
		_, out = c.do(tag, "SET", name, strconv.FormatUint(called, 10))
	case n < 5:
		call.Kind, call.Value = replicatest.CallAdd, 1
		if v, out = c.do(tag, "INCR", name); out == done {
			call.Answer, call.Known = v.Int, true
		}
	default:
		if r.IntN(2) == 0 { // ask any server: a replica may answer too
			c.where[tag] = c.s.addresses[r.IntN(len(c.s.addresses))]
		}
		if v, out = c.do(tag, "GET", name); out != done {
			return
		}
		call.Answer, _ = strconv.ParseInt(string(v.Text), 10, 64)
		call.Known = true
	}
	if out == refused {
		return
	}
	if out == done {
		call.Ended = h.moment.Add(1)
	}
	h.mu.Lock()
	h.calls[name] = append(h.calls[name], call)
	h.mu.Unlock()
}

func (h *history) total() (n int) {
	for _, calls := range h.calls {
		n += len(calls)
	}
	return n
}

// judge returns the registers whose replies are not linearizable, and the number of searches without a result.
func (h *history) judge() (bad []string, unsure int) {
	for name, calls := range h.calls {
		switch replicatest.Linearizable(calls) {
		case replicatest.NotLinearizable:
			bad = append(bad, name)
		case replicatest.TooLong:
			unsure++
		}
	}
	return bad, unsure
}

// checkWritten reads all acknowledged unique writes.
func (h *history) checkWritten(t testing.TB, s *servers) {
	c := newClient(s, 0)
	defer c.close()
	byTag := map[string][][2]string{}
	for _, w := range h.written {
		tag, _, _ := strings.Cut(w[0][1:], "}")
		byTag[tag] = append(byTag[tag], w)
	}
	for text, all := range byTag {
		tag, _ := strconv.Atoi(text)
		args := []string{"MGET"}
		for _, w := range all {
			args = append(args, w[0])
		}
		s.await(func() bool {
			v, out := c.do(tag, args...)
			for i := range v.List {
				require.Equal(t, all[i][1], string(v.List[i].Text), "the acknowledged value of %s", all[i][0])
			}
			return out == done
		}, "the keys with tag %d cannot be read", tag)
	}
}

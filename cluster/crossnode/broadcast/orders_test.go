package broadcast

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"duva/actor/sim/simtest"
)

// history has some messages of the nodes 1 and 2 on their ways to a third one: in two streams, and in two logs.
type history struct {
	ways      [4][]Message
	forwarded bool // one client has published all messages; otherwise each node has one
	name      string
}

const historyLength = 3

// newHistory returns one of the 6 to the power of historyLength histories. The channels count from "0".
func newHistory(number int, forwarded bool) *history {
	h := &history{forwarded: forwarded}
	var tails [2]Tail
	var last [2]Place
	for i := range historyLength {
		node, shard := number%2, number/2%3 // the shard 2 stands for a plain message
		number /= 6
		h.name += fmt.Sprintf("node %d shard %d, ", node+1, shard)
		m := Message{Channel: fmt.Append(nil, i), Stream: uint64(node + 1), Number: tails[node].Last + 1}
		if other := 1 - node; forwarded && tails[other].Last > 0 {
			m.Causes = []Cause{{Stream: uint64(other + 1), Number: tails[other].Last}}
		}
		if shard < 2 {
			m.Place, m.After = Place{Shard: uint32(shard), Index: uint64(i + 1), Time: 1000}, last[shard]
			copied := m
			copied.SetPast(tails[node].AppendPast(nil, m.Stream, m.Place.Shard, m.Causes, 0), 0)
			h.ways[2+shard], last[shard] = append(h.ways[2+shard], copied), m.Place
		}
		tails[node].Add(&m)
		h.ways[node] = append(h.ways[node], m)
	}
	return h
}

// eachOrder calls f with each order in which the ways can bring their messages.
func eachOrder(ways [4][]Message, begun []Message, f func([]Message)) {
	ended := true
	for i, way := range ways {
		if len(way) > 0 {
			rest, m := ways, way[0]
			rest[i], m.logged, ended = way[1:], i >= 2, false
			eachOrder(rest, append(begun, m), f)
		}
	}
	if ended {
		f(begun)
	}
}

// receive passes messages to a new Merger, with a stall of some ticks after each.
func (l *listeners) receive(order []Message, stall int) {
	l.Merger = NewMerger(l)
	for _, m := range order {
		switch {
		case !m.logged:
			l.received[m.Stream] = m.Number
			l.Add(m)
		case l.holds:
			l.Expect(m, "")
			l.Applied(m.Place)
		default: // a replica relays it
			l.Expect(m, "")
		}
		l.ticks += stall
		l.advance()
	}
	for _, ticks := range []int{graceTicks, patientTicks, logTicks} {
		l.ticks += ticks
		l.advance()
	}
}

// fault judges the messages of a subscriber of all channels.
func (h *history) fault(got []string, mayDrop bool) string {
	end := slices.IndexFunc(got, func(s string) bool { return strings.HasPrefix(s, "drop") })
	if end >= 0 && !mayDrop {
		return "a disconnection without a cause"
	}
	if end >= 0 {
		got = got[:end]
	}
	if h.forwarded && !slices.IsSorted(got) || len(slices.Compact(slices.Sorted(slices.Values(got)))) < len(got) {
		return "a repetition, or a wrong order for the client"
	}
	for _, way := range h.ways {
		last := -1
		for _, m := range way {
			at := slices.Index(got, string(m.Channel))
			if at < 0 && end < 0 || at >= 0 && at < last {
				return "a loss, or a wrong order for a node or a log"
			}
			last = max(last, at)
		}
	}
	return ""
}

func TestAllOrdersOfArrivalKeepThePromises(t *testing.T) {
	simtest.Slow(t)
	for number := range 2 * 6 * 6 * 6 {
		h := newHistory(number/2, number%2 == 0)
		check := func(order []Message, stall int, lives, mayDrop bool) {
			for _, holds := range []bool{false, true} {
				l := &listeners{holds: holds, lives: lives}
				l.receive(order, stall)
				if fault := h.fault(l.got, mayDrop); fault != "" || l.Busy() {
					t.Fatalf("%s: %q from %sstalls of %d ticks, order %+v", fault, l.got, h.name, stall, order)
				}
			}
		}
		eachOrder(h.ways, nil, func(order []Message) {
			check(order, 0, true, false)
			check(order, int(keptTime/TickPeriod)/len(order), true, false)
			check(order, keptTicks, true, true)
			check(order, patientTicks, false, true) // the nodes are wrongly taken for dead
		})
		for len(h.ways[0]) > 0 { // node 1 dies before it has sent its last messages
			h.ways[0] = h.ways[0][:len(h.ways[0])-1]
			eachOrder(h.ways, nil, func(order []Message) {
				check(order, 0, false, false)
				check(order, patientTicks, false, true)
			})
		}
	}
}

package gossip

import (
	"bytes"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

var long = flag.Bool("gossip.long", false, "run the goals at full length, which takes a minute")

const (
	ms     = time.Millisecond
	period = 100 * ms
	ttl    = 1500 * ms
)

// node returns the id of node i, and place its address.
func node(i int) ID { return ID{7: byte(i), 19: 0xee} }
func place(i int) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, 0, byte(i)}), 16379)
}

// world simulates a network of machines in virtual time, in steps of 1 ms. Packets are delayed, lost and reordered; links are cut in one
// or both directions; hosts crash, restart, pause, read slowly and have inaccurate clocks.
//
// It does not use the World of actor/sim, because it must simulate millions of packets: ten thousand periods of 24 nodes have 5.5 million.
type world struct {
	t      testing.TB
	random *rand.Rand
	now    Time
	queue  [1 << 14][]func() // by millisecond
	hosts  []*host           // the first one is node 1
	trace  []string          // the events
	since  Time              // of the events in trace

	loss  int             // per mille of the packets
	burst int             // per mille of the time that a link is in a burst of loss; a burst lasts 300 ms on average
	cut   map[[2]int]bool // from, to: no packet passes
	links bool            // each host receives bytes over TCP once in a period

	sent, bytes int
	wrongful    int // declarations of a running host that was not cut off
}

type host struct {
	i       int
	opt     Options
	at      netip.AddrPort
	members []Member
	offset  Time         // of its clock
	drift   int          // of its clock, per 100,000
	slow    Time         // the longest time before the host reads a packet
	bursts  map[int]Time // for each receiver: the end of the current burst, or the negative end of the pause between two bursts

	machine *Machine // nil: the host is down
	out     Output
	wake    int  // the number of the newest timer; older ones have no effect
	wakeAt  Time // the time of the newest timer; -1: it has ended
	stopped Time // the end of the last pause (SIGSTOP)
	mailbox []func()
	seen    map[ID]Time // when the last new packet or byte of a host came, by this host's clock
}

// newWorld returns a world of n hosts, which start within one period.
func newWorld(t testing.TB, n int, seed uint64) *world {
	w := &world{t: t, random: rand.New(rand.NewPCG(seed, 1)), cut: map[[2]int]bool{}}
	var members []Member
	for i := 1; i <= n; i++ {
		members = append(members, Member{node(i), 1, place(i)})
	}
	for i := 1; i <= n; i++ {
		h := &host{i: i, at: place(i), members: members, bursts: map[int]Time{}, opt: Options{ID: node(i), Cluster: "c", Period: period, TTL: ttl}}
		w.hosts = append(w.hosts, h)
		w.after(w.upTo(period), func() { w.start(h) })
	}
	w.periods(30)
	return w
}

func (w *world) upTo(d Time) Time { return Time(w.random.Int64N(int64(d/ms)+1)) * ms }

func (w *world) after(d Time, f func()) {
	slot := &w.queue[int((w.now+d)/ms)%len(w.queue)]
	*slot = append(*slot, f)
}

func (w *world) runFor(d Time) {
	for end := w.now + d; w.now < end; w.now += ms {
		slot := &w.queue[int(w.now/ms)%len(w.queue)]
		for i := 0; i < len(*slot); i++ {
			(*slot)[i]()
		}
		clear(*slot)
		*slot = (*slot)[:0]
		if w.links && w.now%period == 0 {
			w.linkBytes()
		}
	}
}

func (w *world) periods(n int) { w.runFor(Time(n) * period) }

// start starts a new life of a host.
func (w *world) start(h *host) {
	h.opt.Life++
	h.opt.Salt = w.random.Uint32()
	h.offset += w.upTo(1000 * time.Second)
	h.machine, h.wakeAt, h.stopped, h.mailbox, h.seen = New(h.opt), -1, 0, nil, map[ID]Time{}
	for _, m := range h.members {
		h.seen[m.ID] = h.clock(w.now)
	}
	w.do(h, func(now Time) { h.machine.SetMembers(now, h.members, &h.out) })
}

func (w *world) crash(h *host) { h.machine = nil }

// stop pauses a host, like SIGSTOP and SIGCONT. Packets that arrive in this time wait.
func (w *world) stop(h *host, d Time) {
	h.stopped = w.now + d
	w.after(d, func() {
		if h.machine != nil && w.now >= h.stopped {
			waiting := h.mailbox
			h.mailbox = nil
			for _, f := range waiting {
				f()
			}
			h.wakeAt = -1
			w.do(h, func(now Time) { h.machine.Tick(now, &h.out) })
		}
	})
}

func (h *host) clock(now Time) Time { return h.offset + now + now*Time(h.drift)/100_000 }
func (h *host) runs(now Time) bool  { return h.machine != nil && h.stopped <= now }

// do calls the machine of a host, and carries out its output.
func (w *world) do(h *host, call func(now Time)) {
	now := h.clock(w.now)
	call(now)
	for _, e := range h.out.Events {
		w.happened(h, e)
	}
	for _, to := range h.out.To {
		w.sent++
		w.bytes += len(h.out.Packet)
		for _, y := range w.hosts {
			if y.at == to && !w.lost(h, y) {
				w.send(h, y, bytes.Clone(h.out.Packet))
			}
		}
	}
	if h.out.Wake == h.wakeAt {
		return
	}
	h.wakeAt = h.out.Wake
	h.wake++
	timer := h.wake
	w.after(max(ms, h.out.Wake-now+ms), func() {
		if h.wake == timer && h.runs(w.now) {
			h.wakeAt = -1
			w.do(h, func(now Time) { h.machine.Tick(now, &h.out) })
		}
	})
}

func (w *world) send(from, to *host, packet []byte) {
	life := from.opt.Life
	receive := func() {
		if to.machine == nil {
			return
		}
		x := to.machine.index[from.opt.ID.short()]
		w.do(to, func(now Time) {
			before := uint64(0)
			if x != nil {
				before = x.seq
			}
			to.machine.Receive(now, from.at, packet, &to.out)
			if x != nil && x.seq != before && x.Life == life {
				to.seen[from.opt.ID] = now
			}
		})
	}
	w.after(ms+w.upTo(4*ms+to.slow), func() {
		if to.stopped > w.now {
			to.mailbox = append(to.mailbox, receive)
			return
		}
		receive()
	})
}

// lost reports whether the network loses the next packet between two hosts.
func (w *world) lost(from, to *host) bool {
	return w.cut[[2]int{from.i, to.i}] || w.burst > 0 && w.inBurst(from, to) || w.random.IntN(1000) < w.loss
}

// inBurst reports whether a link is in a burst, in which it loses every packet (the Gilbert-Elliott model).
func (w *world) inBurst(from, to *host) bool {
	until := from.bursts[to.i]
	for max(until, -until) <= w.now {
		length := Time(w.random.ExpFloat64() * float64(300*ms))
		if until >= 0 {
			until = -(until + length*Time(1000-w.burst)/Time(w.burst) + 1)
		} else {
			until = -until + length + 1
		}
	}
	from.bursts[to.i] = until
	return until > 0
}

// linkBytes passes a byte over each TCP link.
func (w *world) linkBytes() {
	for _, a := range w.hosts {
		for _, b := range w.hosts {
			if a != b && a.runs(w.now) && b.runs(w.now) {
				w.do(b, func(now Time) {
					b.seen[a.opt.ID] = now
					b.machine.Linked(now, a.opt.ID, a.opt.Life, &b.out)
				})
			}
		}
	}
}

var eventNames = [...]string{Died: "died", Departed: "departed", Returned: "returned", Clone: "clone", Silent: "silent", Crowded: "crowded"}

// happened records an event, and checks it.
func (w *world) happened(h *host, e Event) {
	of := w.hosts[e.ID[7]-1]
	w.trace = append(w.trace, fmt.Sprintf("%v n%d: n%d %s", w.now-w.since, h.i, of.i, eventNames[e.Kind]))
	if e.Kind != Died {
		return
	}
	if silent := h.clock(w.now) - h.seen[e.ID]; silent < ttl { // gossip:C1
		w.t.Errorf("gossip:C1: n%d declares n%d dead %v after its last sign of life", h.i, of.i, silent)
	}
	if of.runs(w.now) && !w.cut[[2]int{of.i, h.i}] && !w.cut[[2]int{h.i, of.i}] {
		w.wrongful++
	}
}

// forget empties the trace, whose times then begin at 0.
func (w *world) forget() { w.trace, w.since = nil, w.now }

// count returns the number of recorded events of a kind.
func (w *world) count(kind EventKind) (n int) {
	for _, line := range w.trace {
		if strings.HasSuffix(line, eventNames[kind]) {
			n++
		}
	}
	return n
}

// view returns how a host sees the others, such as "alive dead".
func (w *world) view(i int) string {
	var all []string
	for _, state := range w.hosts[i-1].machine.View {
		all = append(all, [...]string{"alive", "suspect", "dead", "left"}[state])
	}
	return strings.Join(all, " ")
}

// allAlive reports whether every host runs, sees all others alive and knows their present life.
func (w *world) allAlive() bool {
	for _, h := range w.hosts {
		if h.machine == nil {
			return false
		}
		for _, x := range h.machine.others {
			if x.state > Suspect || !x.known || x.Life != w.hosts[x.ID[7]-1].opt.Life {
				return false
			}
		}
	}
	return true
}

// until runs the world until done returns true, and returns the time that this took.
func (w *world) until(limit Time, done func() bool) Time {
	w.t.Helper()
	for start := w.now; ; w.runFor(5 * ms) {
		if done() {
			return w.now - start
		}
		require.LessOrEqual(w.t, w.now-start, limit, "%v", w.trace)
	}
}

// churn changes the faults at random for the given number of periods. Then it removes all faults and waits until every stopped host runs.
func (w *world) churn(periods int) {
	for range periods / 10 {
		h := w.hosts[w.random.IntN(len(w.hosts))]
		other := w.hosts[w.random.IntN(len(w.hosts))]
		switch w.random.IntN(9) {
		case 0:
			w.crash(h)
		case 1, 2:
			if h.machine == nil {
				w.start(h)
			}
		case 3:
			w.stop(h, w.upTo(4000*ms))
		case 4:
			w.cut[[2]int{h.i, other.i}] = h != other
		case 5:
			clear(w.cut)
		case 6:
			w.loss = 100 * w.random.IntN(5)
		case 7:
			w.burst = 50 * w.random.IntN(4)
		case 8:
			h.slow = w.upTo(300 * ms)
		}
		w.periods(10)
	}
	w.loss, w.burst = 0, 0
	clear(w.cut)
	for _, h := range w.hosts {
		h.slow = 0
		if h.machine == nil {
			w.start(h)
		}
	}
	w.periods(45)
}

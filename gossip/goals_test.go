package gossip

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// These are the sizes of clusters, and the rates of loss per mille, for which the tests check the goals.
var (
	sizes  = []int{3, 5, 9, 24}
	losses = []int{0, 200, 400}
)

// testedSizes returns sizes, in a short run only the smaller half.
func testedSizes() []int {
	if simtest.Short() {
		return sizes[:len(sizes)/2]
	}
	return sizes
}

// eachWorld runs f in worlds of all sizes and losses.
func eachWorld(t *testing.T, f func(t *testing.T, w *world)) {
	for _, n := range testedSizes() {
		for _, loss := range losses {
			t.Run(fmt.Sprintf("n=%d,loss=%d", n, loss), func(t *testing.T) {
				w := newWorld(t, n, uint64(n+loss))
				w.loss = loss
				for _, h := range w.hosts {
					h.drift = w.random.IntN(41) - 20 // up to 200 ppm, like a bad crystal
				}
				w.forget()
				f(t, w)
			})
		}
	}
}

// crashes repeatedly kills a third of the hosts. Every other host must declare each of them dead in time.
func (w *world) crashes(times int) {
	n := len(w.hosts)
	for range times {
		w.forget()
		victims := w.random.Perm(n)[:max(1, n/3)]
		for _, v := range victims {
			w.crash(w.hosts[v])
		}
		w.runFor(ttl + 2*period)
		require.Equal(w.t, len(victims)*(n-len(victims)), w.count(Died), "%v", w.trace)
		for _, v := range victims {
			w.start(w.hosts[v])
		}
		w.until(20*period, w.allAlive)
	}
}

func TestCrashesAreDeclaredInTime(t *testing.T) { // seed:F1 seed:F3 seed:S6 gossip:G2 gossip:G3 gossip:H1
	eachWorld(t, func(t *testing.T, w *world) { w.crashes(20) })
}

// Earlier trouble must not make a node slower to notice a crash.
func TestCrashesAreDeclaredInTimeAfterAnyTrouble(t *testing.T) { // gossip:G2 gossip:H11
	for _, n := range testedSizes() {
		for seed := range uint64(max(2, 15/n)) {
			w := newWorld(t, n, 50+seed)
			w.churn(300)
			require.True(t, w.allAlive(), "%d nodes, seed %d: %v", n, seed, w.trace)
			w.crashes(2)
		}
	}
}

func TestNobodyIsWronglyDead(t *testing.T) { // gossip:G5
	eachWorld(t, func(t *testing.T, w *world) {
		w.loss = min(w.loss, 300)
		periods := 10_000
		if !*long {
			periods = min(periods, 50_000/(len(w.hosts)*len(w.hosts)))
		}
		w.periods(simtest.Rounds(periods))
		assert.Empty(t, w.trace)
	})
}

// No declaration comes before the ttl, not even a wrong one, despite loss, pauses, slow readers and inaccurate clocks.
func TestNobodyIsDeclaredEarly(t *testing.T) { // gossip:G3 gossip:C1
	for _, n := range []int{3, 9} {
		for seed := range simtest.Rounds(uint64(4)) {
			w := newWorld(t, n, seed)
			for i, h := range w.hosts {
				h.drift = 2000 * (i%3 - 1) // 2 %
			}
			w.churn(600)
			w.loss = 950
			w.periods(200)
			assert.NotZero(t, w.wrongful, "the test needs declarations to check")
		}
	}
}

func TestHealedPartitionIsWhole(t *testing.T) { // gossip:G9
	eachWorld(t, func(t *testing.T, w *world) {
		n := len(w.hosts)
		for i := 1; i <= n; i++ {
			for j := 1; j <= n; j++ {
				w.cut[[2]int{i, j}] = (i <= n/2) != (j <= n/2)
			}
		}
		w.runFor(60 * time.Second)
		assert.Equal(t, 2*(n/2)*(n-n/2), w.count(Died))
		clear(w.cut)
		limit := 3 * period
		if w.loss > 0 {
			limit = 10 * period
		}
		w.until(limit, w.allAlive)
	})
}

func TestOneWayCutKillsNobody(t *testing.T) { // gossip:G10
	eachWorld(t, func(t *testing.T, w *world) {
		w.loss = min(w.loss, 200)
		w.cut[[2]int{1, 2}] = true
		w.periods(100)
		assert.Empty(t, w.trace)
		w.crash(w.hosts[0])
		w.runFor(ttl + 2*period)
		assert.Equal(t, len(w.hosts)-1, w.count(Died), "the reports of others do not hide the death")
	})
}

func TestAllNodesMayRestart(t *testing.T) { // gossip:G11
	eachWorld(t, func(t *testing.T, w *world) {
		for _, h := range w.hosts {
			w.after(w.upTo(time.Second), func() { w.crash(h) })
			w.after(time.Second+w.upTo(300*ms), func() { w.start(h) })
		}
		w.runFor(1301 * ms)
		w.until(10*period, w.allAlive)
		assert.Zero(t, w.count(Died), "a restart within the ttl is no death")
	})
}

// A node whose packets do not arrive is alive because others hear it, also if it is slow, has a slow clock or was paused.
func TestReportsKeepAlive(t *testing.T) { // gossip:G10 gossip:H14
	for _, slow := range []Time{period, 4 * period} {
		w := newWorld(t, 3, 1)
		n1, n2 := w.hosts[0], w.hosts[1]
		n1.opt.Period, n1.drift = slow, -2000 // 2 %
		w.crash(n1)
		w.start(n1)
		n1.machine.me.beat = 3 << 30 // it has run for years
		w.periods(30)
		w.cut[[2]int{1, 2}] = true
		w.crash(n2)
		n2.members = []Member{{node(1), 2, place(1)}, n2.members[1], n2.members[2]}
		w.start(n2)
		w.forget()
		for range 30 {
			w.stop(n1, 750*ms)
			w.periods(50)
		}
		assert.Empty(t, w.trace)
		assert.Equal(t, "alive alive", w.view(2))
	}
}

func TestTheSameSeedGivesTheSameTrace(t *testing.T) { // gossip:G15
	run := func(seed uint64) string {
		w := newWorld(t, 7, seed)
		w.churn(200)
		return fmt.Sprint(w.sent, w.trace)
	}
	assert.Equal(t, run(1), run(1))
	assert.NotEqual(t, run(1), run(2))
}

func TestShortPauseIsNoDeath(t *testing.T) { // seed:F2 gossip:H2
	eachWorld(t, func(t *testing.T, w *world) {
		w.loss = min(w.loss, 200)
		w.stop(w.hosts[2], 750*ms)
		w.periods(60)
		assert.Empty(t, w.trace)
	})
}

// The others declare a paused node dead. It declares nobody dead when it continues, unless a node has really died.
func TestAPausedNodeDoesNotBlameTheOthers(t *testing.T) { // seed:F5 gossip:H10
	eachWorld(t, func(t *testing.T, w *world) {
		n := len(w.hosts)
		w.stop(w.hosts[0], 10*time.Second)
		w.periods(99)
		assert.Equal(t, n-1, w.count(Died))
		w.crash(w.hosts[2])
		w.forget()
		w.periods(10)
		assert.Equal(t, n-2, w.count(Returned))
		w.runFor(ttl)
		assert.Equal(t, n-1, w.count(Died), "%v", w.trace)
	})
}

func TestLeavingIsNoDeath(t *testing.T) { // gossip:C3
	eachWorld(t, func(t *testing.T, w *world) {
		n3, n := w.hosts[2], len(w.hosts)
		w.do(n3, func(now Time) { n3.machine.Leave(now, &n3.out) })
		w.runFor(10 * ms)
		if w.loss == 0 {
			assert.Equal(t, n-1, w.count(Departed))
			w.linkBytes() // some may still be under way
			assert.Equal(t, "alive left", w.view(1)[:len("alive left")])
		}
		w.periods(30)
		assert.Equal(t, n-1, w.count(Departed)+w.count(Died), "%v", w.trace)
		w.crash(n3)
		w.start(n3)
		w.until(10*period, w.allAlive)
		assert.Equal(t, n-1, w.count(Returned))
	})
}

func TestAForgottenNodeStaysForgotten(t *testing.T) { // seed:F6 gossip:G12
	w := newWorld(t, 3, 1)
	all := w.hosts[0].members
	for _, members := range [][]Member{all[:2], all} {
		for _, h := range w.hosts[:2] {
			w.do(h, func(now Time) { h.machine.SetMembers(now, members, &h.out) })
		}
		w.crash(w.hosts[2])
		w.start(w.hosts[2]) // it still believes to be a member
		w.periods(50)
		w.do(w.hosts[2], func(now Time) { w.hosts[2].machine.SetMembers(now, members, &w.hosts[2].out) })
		w.links = len(members) == 2
		w.periods(50)
		assert.Len(t, w.hosts[0].machine.others, len(members)-1)
		assert.Zero(t, w.count(Silent), "the removed node expects no packets")
	}
	assert.True(t, w.allAlive(), "it may become a member again")
	assert.NotContains(t, fmt.Sprint(w.trace), "n3 returned")
}

// A node that is not a member receives no packets, so it must not count that time as the silence of the others.
func TestANewMemberDoesNotBlameTheOthers(t *testing.T) {
	for _, links := range []bool{false, true} {
		w := newWorld(t, 3, 1)
		w.forget()
		w.links = links
		all := w.hosts[0].members
		for _, members := range [][]Member{all[:2], all} {
			for _, h := range w.hosts {
				w.do(h, func(now Time) { h.machine.SetMembers(now, members, &h.out) })
			}
			if links {
				w.linkBytes() // they arrive before the first packet
			}
			w.periods(50)
		}
		assert.Empty(t, w.trace)
	}
}

// A lying member cannot make a node believe that another one is dead.
func TestLiesKillNobody(t *testing.T) { // seed:F7 gossip:H12
	w := newWorld(t, 4, 1)
	w.forget()
	for range 300 {
		for _, x := range w.hosts[3].machine.others {
			x.beat += 1 << 30
			x.Life += w.random.Uint32N(2)
		}
		w.periods(1)
	}
	for _, line := range w.trace {
		assert.Contains(t, line, "n4: ", "only the liar is confused")
	}
	assert.Equal(t, "alive alive alive", w.view(1))
	w.crash(w.hosts[1])
	w.crash(w.hosts[3])
	w.runFor(ttl + 2*period)
	assert.Equal(t, "dead alive dead", w.view(1))
}

func TestTCPAloneKeepsAlive(t *testing.T) { // seed:F2 gossip:H14
	w := newWorld(t, 3, 1)
	w.forget()
	w.loss, w.links = 1000, true
	w.periods(1000)
	assert.Equal(t, 6, w.count(Silent), "each node reports each other one once")
	assert.Len(t, w.trace, 6)
	w = newWorld(t, 3, 1)
	w.forget()
	w.links = true
	w.stop(w.hosts[0], 10*time.Second)
	w.periods(100)
	w.linkBytes() // they arrive before its first packet
	w.periods(60)
	assert.Zero(t, w.count(Silent), "the UDP of a paused node is not blocked")
	assert.True(t, w.allAlive())
}

func TestSlowPeriodCountsFiveTimes(t *testing.T) { // gossip:H14
	w := newWorld(t, 3, 1)
	n2 := w.hosts[1]
	w.crash(n2)
	n2.opt.Period = time.Second
	w.start(n2)
	w.periods(100)
	w.forget()
	w.periods(100)
	assert.Empty(t, w.trace)
	w.crash(n2)
	w.periods(39)
	assert.Empty(t, w.trace)
	w.periods(14)
	assert.Equal(t, 2, w.count(Died))
}

func TestTwoProcessesWithOneIDAreFound(t *testing.T) { // gossip:H17
	w := newWorld(t, 3, 1)
	w.forget()
	n3 := w.hosts[2]
	twin := *n3 // it runs on a copy of the data directory, at another address
	twin.i, twin.at = 4, place(4)
	twin.opt.Life--
	w.hosts = append(w.hosts, &twin)
	w.start(&twin)
	w.periods(30)
	assert.GreaterOrEqual(t, w.count(Clone), 2)
	assert.LessOrEqual(t, w.count(Clone), 2*4, "each node reports it once a second at most")
	w.forget()
	w.do(n3, func(now Time) { n3.machine.SetMembers(now, []Member{{node(3), 2, twin.at}}, &n3.out) })
	assert.Equal(t, 1, w.count(Clone), "the topology has a later life")
}

func TestEachSendsEachABeatEveryPeriod(t *testing.T) { // seed:U8 seed:S5
	w := newWorld(t, 3, 1)
	w.sent, w.bytes = 0, 0
	w.periods(1000)
	assert.InDelta(t, 3*2*1000, w.sent, 6)
	assert.Equal(t, 85*w.sent, w.bytes)
}

func TestCrowdedIsReportedOnce(t *testing.T) {
	m, out := New(Options{}), Output{}
	for i, n := range []int{255, 256, 257} {
		m.SetMembers(0, make([]Member, n), &out)
		assert.Len(t, out.Events, i%2)
	}
}

func TestALargeClusterSendsNoMoreFromEachNode(t *testing.T) {
	simtest.Slow(t)
	const n, stretched = 80, 4 * period
	w := newWorld(t, n, 1)
	w.forget()
	w.sent, w.bytes = 0, 0
	w.cut[[2]int{n, 1}] = true // only reports keep the last member alive for the first
	w.periods(40)
	assert.Zero(t, w.count(Died))
	assert.LessOrEqual(t, w.sent, 40*n*23)
	assert.Equal(t, 505*w.sent, w.bytes)
	w.crash(w.hosts[n-1])
	assert.Equal(t, 5*stretched, w.hosts[0].opt.EffectiveTTL(n))
	w.runFor(5*stretched + 2*period)
	assert.Equal(t, n-1, w.count(Died))
}

// BenchmarkMesh measures a thousand periods of 24 nodes at 30 % loss.
func BenchmarkMesh(b *testing.B) {
	for b.Loop() {
		w := newWorld(b, 24, 1)
		w.loss = 300
		w.periods(1000)
	}
}

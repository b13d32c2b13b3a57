package session

import (
	"bytes"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/level"
	"duva/cluster/session/splitcheck"
	"duva/resp"
)

// The keys b, c and a have the slots 3300, 7365 and 15495: one in each child of a single shard.

// splitWorld is a member that leads all shards, and splits those of one round just before it runs.
type splitWorld struct {
	*client
	t    testing.TB
	fuse int // rounds with batches until the split
}

func newSplitWorld(t *testing.T, shards int, replicated bool) *splitWorld {
	layout := (&cache.Layout{Shards: shards, Owners: 1, Databases: 16}).Fork()
	shared, space := NewShared(layout, "7.2.4", testCatalog()), cache.NewKeyspace(*layout).All()
	*space.Attachment(new(cache.Call)) = script.NewEngine(shared.Scripts, !replicated)
	if replicated {
		shared.SetReplicated(true)
	}
	shared.ForwardCommands(true)
	w := &splitWorld{client: (&world{layout, shared, space, NewRound(layout, Sizes{})}).connect(), t: t}
	w.route(Route{Led: true, Held: true})
	return w
}

func (w *splitWorld) route(each Route) *Routes {
	to := &Routes{Member: true, Level: level.Newest, Databases: 16, Layout: w.layout.Fork()}
	to.Shards = make([]Route, w.layout.Numbers())
	for _, shard := range w.layout.Present() {
		to.Shards[shard] = each
	}
	w.world.shared.SetRoutes(to)
	return to
}

func (w *splitWorld) split(shards ...int) {
	for _, shard := range shards {
		for !w.space.Divide(shard) {
		}
		w.space.Split(shard)
	}
}

// runBatch runs a batch as a shard does: not at all after its split, and only with its own keys.
func (w *splitWorld) runBatch(n int) {
	shard, b := w.round.Targets()[n], w.round.Batch(n)
	if !w.layout.Has(shard) {
		return
	}
	for c := b.First; c != nil; c = c.Next {
		for _, k := range c.Keys {
			require.Equal(w.t, shard, w.layout.Shard(w.layout.Slot(k.Bytes)), "%q", c.Args)
		}
	}
	w.space.Run(b)
}

// pipe returns the replies to a pipeline.
func (w *splitWorld) pipe(pipeline string) string {
	var out resp.Reply
	w.Filled(copy(w.Buffer(), lines(pipeline)))
	for r := w.round; w.Next(r, micros, 1) != Idle; r.Reset() {
		_, shard := r.Transaction()
		switch {
		case r.kind == Hold, r.kind == Exec && shard < 0:
			w.space.Run(r.Together())
		case r.used() > 0:
			w.fuse--
			if w.fuse == 0 {
				w.split(r.Targets()[r.used()-1])
				w.route(Route{Led: true, Held: true})
			}
			for n := range r.used() {
				w.runBatch(n)
			}
		}
		for w.emit(&out) {
		}
	}
	return words(string(out.AppendTo(nil)))
}

func (w *splitWorld) emit(out *resp.Reply) (more bool) {
	r := w.round
	switch n, stopped := r.Resume(); {
	case stopped:
		waits, forward := w.Reroute(r, n, false)
		require.False(w.t, waits || forward)
		w.runBatch(n)
		return true
	case r.kind == Flush:
		r.FinishFlush()
	case r.kind == Exec:
		w.StepExec(r)
	}
	if w.Divided() {
		return w.EmitPart(r)
	}
	return r.Emit(out)
}

func TestASplitAtAnyRoundChangesNoReply(t *testing.T) {
	for _, pipeline := range []string{
		"INCR a / INCR b / PING / INCR c / INCR b / GET a / NOSUCH / INCR c / GET b",
		"MSET a 5 b 6 c 7 / MGET c a none b / EXISTS a b c b / DEL b c / MGET a b c",
		"SELECT 2 / INCR b / MGET a b / SELECT 0 / CLIENT REPLY SKIP / INCR c / GET c / GET none / HELLO 3 / GET none",
		"INCR a / MULTI / INCR c / SELECT 1 / INCR c / PING / EXEC / GET c",
		"INCR b / DBSIZE / FLUSHDB / DBSIZE / EXISTS a b c",
		"FLUSHALL / SET c 1 / RANDOMKEY / QUIT / PING",
		"EVAL return(redis.call('incr',KEYS[1])) 1 c / EVAL return(7) 0 / INCR c",
	} {
		for _, shards := range []int{1, 2, 15} { // with 15, the children of a flush exceed fewCalls
			replies := func(fuse int) (string, bool) {
				w := newSplitWorld(t, shards, shards == 1)
				w.pipe("MSET a 1 b 2 c 3")
				w.fuse = fuse
				return w.pipe(pipeline), w.fuse <= 0
			}
			want, _ := replies(0)
			for fuse, split, got := 1, true, ""; split; fuse++ {
				got, split = replies(fuse)
				require.Equal(t, want, got, "%s: %d shards, split in round %d", pipeline, shards, fuse)
			}
		}
	}
}

func TestKeysOfAReplicatedClusterSpansASplit(t *testing.T) {
	w := newSplitWorld(t, 1, true)
	w.pipe("MSET a 1 b 2 c 3")
	w.fuse = 1
	assert.Equal(t, "*3 $1 b $1 c $1 a", w.pipe("KEYS *"))
}

func TestWhatNeedsOneShardIsRefusedWholeAfterTheSplit(t *testing.T) {
	for _, queued := range []string{"MSET a 1 b 1", "SET a 1 / SET b 1", "SET a 1 / SWAPDB 0 1", "SET a 1 / DBSIZE"} {
		w := newSplitWorld(t, 1, true)
		w.pipe("MULTI / " + queued)
		w.fuse = 1
		assert.Equal(t, "-"+errCrossSlot+adviceGrown+" :0", w.pipe("EXEC / EXISTS a b"), queued)
	}
	w := newSplitWorld(t, 1, true)
	const strays = "EVAL return(redis.call('incr','b')) 1 a"
	assert.Equal(t, ":1", w.pipe(strays))
	w.fuse = 1
	assert.Contains(t, w.pipe(strays), "non local key")
}

func TestANodeThatKnowsOtherShardsRepeatsItsCommands(t *testing.T) {
	moved, broken := "-"+movedNowhere, "-"+errChainBroken
	for _, tt := range []struct{ pipeline, want string }{
		{"INCR b / MSET b 5 c 5 / shardsize 0 / INCR c", ":1 " + moved + " " + moved + " :1"},
		{"shardsize 2 / INCR b / PING", moved + " :1 +PONG"},
		{"chain 3 / INCR a / INCR b / INCR c", ":1 " + broken + " " + broken},
		{"chain 3 2 3 / INCR a / INCR b / INCR c", ":1 :1 :1"},
	} {
		w := newSplitWorld(t, 2, false)
		w.Relay()
		w.fuse = 1
		assert.Equal(t, tt.want, w.pipe(tt.pipeline), tt.pipeline)
	}
	w := newSplitWorld(t, 1, true)
	w.Relay()
	w.fuse = 1
	assert.Equal(t, moved, w.pipe("DBSIZE"))
	assert.Equal(t, moved+" "+moved, w.pipe("FLUSHALL / MGET a b"), "the sender takes this node for replicated")
}

func TestALegNamesItsChildren(t *testing.T) {
	w := newSplitWorld(t, 2, false)
	w.world.shared.OrderByShard(true)
	w.split(0)
	w.route(Route{Address: "10.0.0.2:7000"})
	w.Filled(copy(w.Buffer(), lines("GET a / GET c")))
	w.Next(w.round, micros, 1)
	sent, _, _ := w.round.Legs()[0].Commands(w.Session)
	assert.Equal(t, lines("chain 2 3 / GET a / GET c"), string(sent))
}

func TestARefusedPipelineGetsALegForEachChild(t *testing.T) {
	w := newSplitWorld(t, 2, false)
	w.world.shared.OrderByShard(true)
	r, far, broken := w.round, Route{Address: "10.0.0.2:7000"}, "-"+errChainBroken+"\r\n"
	w.route(far)
	w.Filled(copy(w.Buffer(), lines("INCR b / INCR c / GET b / GET a")))
	w.Next(r, micros, 1)
	r.Legs()[0].Absorb([]byte(broken), 0)
	w.split(0)
	w.route(far)

	var out resp.Reply
	next := func(want string) *Leg {
		r.Emit(&out)
		n, _ := r.Resume()
		w.Reroute(r, n, false)
		leg := w.NewLeg(r, n)
		require.NotNil(t, leg)
		sent, _, _ := leg.Commands(w.Session)
		require.Equal(t, lines(want), string(sent))
		return leg
	}
	first := next("chain 2 2 / INCR b / GET b")
	r.Legs()[0].Absorb([]byte(broken+broken+"+a\r\n"), 0)
	first.Absorb([]byte(":1\r\n+b\r\n"), 0)
	next("chain 1 3 / INCR c").Absorb([]byte(":2\r\n"), 0)
	require.False(t, r.Emit(&out))
	assert.Equal(t, ":1 :2 +b +a", words(string(out.AppendTo(nil))))
}

func TestTheLeaderOfAParentKeepsItsChildrenUntilAnotherLeads(t *testing.T) {
	w := newSplitWorld(t, 2, false)
	w.split(0)
	assert.True(t, w.world.shared.Routes().Keeps(3), "the keyspace is ahead")
	w.route(Route{})
	to := w.route(Route{})
	assert.Equal(t, []bool{false, false, true, true}, []bool{to.Keeps(0), to.Keeps(1), to.Keeps(2), to.Keeps(3)})
	assert.False(t, w.route(Route{Address: "10.0.0.2:7000"}).Keeps(2))
	assert.False(t, w.route(Route{}).Keeps(2))
}

func TestUsesThatASplitWouldBreakAreNoted(t *testing.T) {
	for pipeline, want := range map[string][]splitcheck.Kind{
		"MGET a b / DEL a b / RENAME a {a}2 / DBSIZE / SORT a / MULTI / INCR a / INCR {a}2 / EXEC": nil,
		"EVAL redis.call('incr','{a}2')redis.call('time') 1 a / EVAL return(1) 0":                  nil,

		"RENAME a b":                      {splitcheck.Command},
		"MSET a 1 b 1":                    {splitcheck.MultiSet},
		"SWAPDB 0 1":                      {splitcheck.SwapDB},
		"SORT a BY w*":                    {splitcheck.Patterns},
		"MULTI / GET a / GET b / EXEC":    {splitcheck.Transaction},
		"EVAL return(1) 2 a b":            {splitcheck.Script},
		"EVAL redis.call('get','b') 1 a":  {splitcheck.Script},
		"EVAL redis.call('get','b') 0":    {splitcheck.Script},
		"EVAL redis.call('keys','*') 1 a": {splitcheck.Script},
	} {
		var got []splitcheck.Kind
		w := newSplitWorld(t, 1, true)
		w.world.shared.Hazard = func(kind splitcheck.Kind, _ int) { got = append(got, kind) }
		w.world.shared.Scripts.Strayed = func(int, cache.Millis) { got = append(got, splitcheck.Script) }
		w.pipe(pipeline)
		assert.Equal(t, want, got, pipeline)
	}
}

func TestRandomKeyChoosesAShardByItsNumberOfKeys(t *testing.T) {
	w := newSplitWorld(t, 4, false)
	w.pipe("MSET {a}1 v {a}2 v {a}3 v b v c v")
	to := w.route(Route{Led: true, Held: true})
	tagged := 0
	for chance := range 1000 {
		j := newScatterPlan(w.layout, to, w.world.shared.Table.Lookup([]byte("randomkey")), nil, 0, chance)
		for part, _ := j.next(); part != nil; part, _ = j.next() {
			var out resp.Reply
			w.space.Do(&cache.Call{Cmd: cache.Parts[slices.IndexFunc(cache.Parts, func(row *cache.Command) bool {
				return row.Name == string(part[0])
			})], Args: part, Reply: &out})
			reply, _, err := resp.Decode(out.AppendTo(nil))
			require.NoError(t, err)
			j.add(reply)
		}
		var out resp.Reply
		j.join(&out)
		tagged += bytes.Count(out.AppendTo(nil), []byte("{a}"))
	}
	assert.InDelta(t, 600, tagged, 60)
}

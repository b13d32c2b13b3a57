package cache_test

import (
	"bytes"
	"math"
	"math/rand/v2"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
	"duva/cache"
	"duva/cache/script"
	"duva/cache/tests/commandgen"
	"duva/resp"
)

// TestExactInSlicesAndAfterSnapshots runs random sequences on the three keyspaces of a comparison.
func TestExactInSlicesAndAfterSnapshots(t *testing.T) {
	compareSeeds(t, simtest.Seeds(110), commandgen.New)
}

func TestExactWithThousandsOfArguments(t *testing.T) {
	const types = 11 // successive seeds take them in turn
	compareSeeds(t, max(simtest.Seeds(5*types), types), commandgen.NewBulk)
}

func compareSeeds(t *testing.T, n int, generator func(seed uint64) *commandgen.Generator) {
	first := *simtest.FirstSeed
	if *simtest.OneSeed != 0 {
		first, n = *simtest.OneSeed, 1
	}
	for seed := first; seed < first+uint64(n); seed++ {
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			t.Parallel()
			defer func() {
				if p := recover(); p != nil {
					t.Errorf("panic: %v\n%s", p, debug.Stack())
				}
				if t.Failed() {
					t.Logf("repeat with: %s%d", simtest.ReplayCommand(t), seed)
				}
			}()
			x := newComparison(t, seed)
			x.steps = generator(seed)
			x.run()
		})
	}
}

var exactTable = cache.NewTable(cache.Commands, script.Commands, []cache.Command{cache.RestoreParts, cache.ExpireDue})

// comparison has three keyspaces whose replies and data must be equal. A call runs on the others at the instant at
// which it ends on sliced.
type comparison struct {
	t     *testing.T
	rand  *rand.Rand
	steps *commandgen.Generator
	now   cache.Millis

	plain   *cache.Space    // runs each call at once
	sliced  *cache.Restless // runs calls in short slices, and is disturbed at each pause
	replica *cache.Space    // is replaced by a snapshot now and then, and misses some reads

	compresses bool // the replica compresses each value; sliced may do so too, but plain never does

	paused  int       // number of steps that wait for their next slice
	cut     *snapshot // of sliced, under way; nil: none
	cutWant content   // of plain when that cut began
}

func newComparison(t *testing.T, seed uint64) *comparison {
	x := &comparison{t: t, rand: rand.New(rand.NewPCG(seed, 1)), steps: commandgen.New(seed), now: 1_710_000_000_000}
	layout := x.layout()
	x.plain = withScripts(cache.NewKeyspace(layout).All())
	x.sliced = cache.NewRestless(layout, 16<<10<<x.rand.IntN(6))
	withScripts(x.sliced.Space)
	if seed%2 == 0 {
		x.sliced.SetCompression(cache.CompressAll)
	}
	x.compresses = seed%3 == 0
	x.replaceReplica()
	return x
}

func (x *comparison) layout() cache.Layout {
	key := [2]uint64{x.rand.Uint64(), x.rand.Uint64()}
	return cache.Layout{Shards: 2, Owners: 1 + x.rand.IntN(2), Databases: commandgen.Databases, HashKey: key}
}

// withScripts lets an empty keyspace run scripts as a replica does.
func withScripts(s *cache.Space) *cache.Space {
	s.SetIndexKey([2]uint64{1, 2})
	store := script.NewStore(exactTable)
	store.Logged.Store(true)
	for _, key := range []string{"a", "b"} { // one in each shard
		*s.Attachment(commandgen.Command{"get", key}.Call(exactTable, s.Layout())) = script.NewEngine(store, false)
	}
	return s
}

func (x *comparison) oneIn(n int) bool { return x.rand.IntN(n) == 0 }

func (x *comparison) run() {
	for range 200 {
		s := x.steps.Next(x.now)
		if at := x.rand.IntN(24); at < len(s.Commands) { // the snapshot lies before this command
			x.runStep(commandgen.Step{DB: s.DB, Commands: s.Commands[:at]})
			x.replaceReplica()
			s.Commands = s.Commands[at:]
		}
		x.runStep(s)
		x.passTime()
		if x.oneIn(8) {
			x.compareData()
		}
	}
	for x.cut != nil {
		x.stepCut()
	}
	x.compareData()
	for _, k := range contentOf(x.plain).keys() {
		x.runStep(commandgen.Step{DB: k.db, Commands: []commandgen.Command{{"del", k.name}}})
	}
	require.Zero(x.t, x.sliced.ItemBytes(), "memory is in use without a key")
	require.Zero(x.t, x.sliced.Compressed())
}

// runStep runs a step on all keyspaces. Now and then its client disconnects during a pause.
func (x *comparison) runStep(s commandgen.Step) {
	batch, calls := x.batchOf(s)
	var wants [][]byte
	overtaken := map[*cache.Call]bool{}
	followsClock, halvings := x.oneIn(2), min(10, x.rand.IntN(40)) // a batch from a log keeps its time
	for pauses := 0; batch.First != nil; pauses++ {
		if followsClock {
			batch.Follow(x.now, func() cache.Millis { return x.now })
		}
		x.tracef("a slice at %v, transaction: %t", s.Commands[len(wants)], s.Transaction)
		x.sliced.RunSlice(batch, uint8(halvings))
		for i := len(wants); i < len(calls) && calls[i] != batch.First; i++ {
			wants = append(wants, x.repeat(s.Commands[i], calls[i]))
		}
		if paused := batch.First; paused != nil {
			before := x.labelReply(s.Commands[len(wants)], paused)
			x.disturb()
			if !bytes.Equal(before, x.labelReply(s.Commands[len(wants)], paused)) {
				overtaken[paused] = true
			}
			if x.oneIn(100) {
				x.tracef("the client disconnects")
				batch.Abandon()
			}
		}
		halvings = x.rand.IntN(max(1, 11-pauses/2)) // the slices grow, so that a long call ends
	}
	for i, want := range wants {
		got := x.replyOf(calls[i])
		if calls[i].Cmd.Name != "object|idletime" && !overtaken[calls[i]] { // a job uses its keys when it begins
			x.compareReplies("in slices", s.Commands[i], want, got)
		}
	}
}

// labelReply returns the reply that a paused call would get now if it is a label query, and otherwise nil. A long label
// query sees each series at an instant of its own, so it has a single right reply only while its series don't change.
func (x *comparison) labelReply(command commandgen.Command, paused *cache.Call) []byte {
	if !paused.Cmd.Has(cache.QueriesLabels) {
		return nil
	}
	c := command.Call(exactTable, x.plain.Layout())
	c.DB, c.Now, c.Level = paused.DB, x.now, paused.Level
	x.plain.Do(c)
	return c.Reply.AppendTo(nil)
}

func (x *comparison) batchOf(s commandgen.Step) (batch *cache.Batch, calls []*cache.Call) {
	batch = &cache.Batch{Whole: s.Transaction, Pauses: true}
	for _, command := range s.Commands {
		c := command.Call(exactTable, x.sliced.Layout())
		c.DB, c.Now, c.Seed, c.Level, c.Divisible = s.DB, x.now, x.rand.Uint64(), math.MaxUint8, true
		c.Reply.Proto = int8(2 + x.rand.IntN(2))
		batch.Add(c)
		calls = append(calls, c)
	}
	return batch, calls
}

// repeat runs a call that has ended on sliced on the other keyspaces, and returns the right reply.
func (x *comparison) repeat(command commandgen.Command, ended *cache.Call) (want []byte) {
	on := func(s *cache.Space) []byte {
		c := command.Call(exactTable, s.Layout())
		c.DB, c.Now, c.Seed, c.Level, c.Reply.Proto = ended.DB, ended.Now, ended.Seed, ended.Level, ended.Reply.Proto
		for i, arg := range c.Args {
			if len(arg) >= resp.OwnedBytes {
				c.Args[i] = slices.Grow(arg, len(arg)) // the keyspace copies such a buffer, whereas sliced may share it
			}
		}
		s.Do(c)
		return c.Reply.AppendTo(nil)
	}
	want = on(x.plain)
	x.tracef("at %d in database %d: %v -> %.60q", ended.Now, ended.DB, command, want)
	if ended.Cmd.Flags&(cache.Write|cache.MayReplicate) != 0 || !describesNode(ended.Cmd) && !x.oneIn(3) {
		x.compareReplies("after a snapshot", command, want, on(x.replica))
	}
	return want
}

// describesNode reports whether the reply to a command may depend on the hash key of a node, its reads, or the
// layout of its memory. In a script it must not, so these commands are compared there.
func describesNode(cmd *cache.Command) bool {
	return strings.HasPrefix(cmd.Name, "object|") ||
		slices.Contains([]string{"keys", "randomkey", "scan", "hscan", "sscan", "zscan"}, cmd.Name)
}

// replyOf returns the whole reply to a call on sliced, and then overwrites the arguments as a connection does.
func (x *comparison) replyOf(c *cache.Call) []byte {
	reply := c.Reply.AppendTo(nil)
	for r := c.Remainder; r != nil && !r.Done(); r.Part.Reset() {
		x.disturb()
		r.Next()
		reply = r.Part.AppendTo(reply)
	}
	for _, arg := range c.Args {
		if !c.Empty && (len(arg) < resp.OwnedBytes || c.Cmd.Borrows(arg)) { // a waiting call has other arguments
			clear(arg)
		}
	}
	return reply
}

// disturb does all that may happen during a pause. The steps of other clients pause, too.
func (x *comparison) disturb() {
	x.paused++
	defer func() { x.paused-- }()
	if x.paused == 1 {
		if x.oneIn(12) {
			x.runStep(x.steps.Next(x.now))
		} else if x.oneIn(6) {
			x.runStep(x.steps.Unrelated(x.now))
		}
	}
	x.useSharedBuffers()
	if x.oneIn(4) {
		x.passTime()
	}
	x.stepCut()
	x.sliced.Free()
	x.sliced.Scramble()
}

// useSharedBuffers builds and deletes a large list in each shard of sliced.
func (x *comparison) useSharedBuffers() {
	for _, key := range []string{"a", "b"} {
		push := append(commandgen.Command{"rpush", key}, slices.Repeat([]string{strings.Repeat("?", 200)}, 10)...)
		x.sliced.Do(push.Call(exactTable, x.sliced.Layout()))
		x.sliced.Do(commandgen.Command{"del", key}.Call(exactTable, x.sliced.Layout()))
	}
}

// passTime advances the clock. Sometimes it deletes the keys and fields that have expired.
func (x *comparison) passTime() {
	x.now += x.steps.Delay()
	if !x.oneIn(4) {
		return
	}
	var due []commandgen.Step
	x.plain.Due(x.now, 64, func(db int, key []byte, _ cache.Millis) {
		due = append(due, commandgen.Step{DB: db, Commands: []commandgen.Command{{cache.ExpireDue.Name, string(key)}}})
	})
	for _, s := range due {
		x.runStep(s)
	}
}

// stepCut begins or continues a cut of sliced. It must have the keys of its first instant, without half of a job.
func (x *comparison) stepCut() {
	switch {
	case x.cut == nil:
		x.tracef("a cut begins")
		x.cut, x.cutWant = beginSnapshot(x.sliced.Space), contentOf(x.plain)
	case x.oneIn(3) && x.cut.step():
		x.compareContent("in a cut during a pause", x.cutWant, x.cut.content())
		x.cut = nil
	}
}

// replaceReplica loads a snapshot of sliced into a new keyspace with another layout, and perhaps other settings.
func (x *comparison) replaceReplica() {
	x.tracef("the replica loads a snapshot")
	x.replica = withScripts(cache.NewKeyspace(x.layout()).All())
	if x.compresses {
		x.replica.SetCompression(cache.CompressAll)
	}
	if x.oneIn(2) {
		x.replica.SetEncodings(cache.Encodings{})
		x.replica.Notify(cache.EventHash | cache.EventFields)
	}
	s := beginSnapshot(x.sliced.Space)
	if x.compresses && x.oneIn(2) {
		s.cut.KeepCompressed()
	}
	for _, items := range s.finish().parts {
		require.NoError(x.t, x.replica.Load(items, x.now))
	}
}

func (x *comparison) compareData() {
	want := contentOf(x.plain)
	x.compareContent("in slices", want, contentOf(x.sliced.Space))
	x.compareContent("after a snapshot", want, contentOf(x.replica))
}

func (x *comparison) compareContent(how string, want, got content) {
	for _, k := range append(want.keys(), got.keys()...) {
		if want[k] != got[k] {
			x.t.Fatalf("%s, the key %q of database %d is %+v; want %+v", how, k.name, k.db, got[k], want[k])
		}
	}
}

func (x *comparison) compareReplies(how string, c commandgen.Command, want, got []byte) {
	if bytes.Equal(want, got) {
		return
	}
	same := 0
	for same < min(len(want), len(got)) && want[same] == got[same] {
		same++
	}
	from := max(0, same-40)
	x.t.Fatalf("%s, %v differs at byte %d:\n got %.120q\nwant %.120q", how, c, same, got[from:], want[from:])
}

// tracef logs an event if a single seed runs.
func (x *comparison) tracef(format string, args ...any) {
	if *simtest.OneSeed != 0 {
		x.t.Logf(strings.Repeat("    ", x.paused)+format, args...)
	}
}

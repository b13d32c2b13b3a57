package commit

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/cluster/commit/entry"
	"duva/cluster/crossnode/quota"
	"duva/cluster/level"
	"duva/resp"
)

// replica is a Pipeline with keys and all its ports. The test plays the log.
type replica struct {
	Pipeline
	random    *rand.Rand
	now       cache.Millis
	elapsed   time.Duration
	timers    []func()
	term      uint64
	bound     cache.Mebibytes
	spare     cache.Mebibytes
	proposals [][]byte // that have not ended
	confirms  []uint64 // likewise
	records   []string // that have been applied
	span      [1]Entry
}

func newReplica(seed uint64) *replica {
	r := &replica{random: rand.New(rand.NewPCG(seed, 1)), now: 1e12}
	r.Ports = Ports{Env: r, Log: r, Cluster: r, State: r, Waiters: noWaiters{}}
	r.Start(NewExecutor(cache.NewKeyspace(cache.Layout{Shards: 1, Owners: 1, Databases: 2}).All()))
	r.Lead(true)
	return r
}

func (r *replica) Now() cache.Millis                 { return r.now }
func (r *replica) Elapsed() time.Duration            { return r.elapsed }
func (r *replica) Random() uint64                    { return r.random.Uint64() }
func (*replica) ClockAgreed() bool                   { return true }
func (*replica) Paused() bool                        { return false }
func (*replica) Limited() bool                       { return false }
func (*replica) RetryLater()                         {}
func (r *replica) Due() bool                         { return r.Writes() > 0 }
func (r *replica) After(_ time.Duration, f func())   { r.timers = append(r.timers, f) }
func (*replica) Starved()                            {}
func (*replica) HoldAll(func())                      { panic("no request is exclusive") }
func (*replica) RunExclusive(*Request)               { panic("no request is exclusive") }
func (*replica) Append(_, _ uint64, _ []byte) bool   { panic("no node submits") }
func (*replica) Decline(_ [20]byte, _ uint64, _ End) { panic("no node submits") }
func (*replica) Follow([][]byte) cache.Recorder      { return nil }

func (r *replica) Prepare() {
	r.Terms = entry.Header{Level: level.Newest}
	r.Allow(quota.Unlimited, 0, nil)
}

func (r *replica) Propose(_ uint64, data []byte) (uint64, bool) {
	r.proposals = append(r.proposals, data)
	return r.term, true
}

func (r *replica) Confirm(id uint64) bool {
	r.confirms = append(r.confirms, id)
	return true
}

// Change notes a record, with its seed and the value that the key k has at its place in the log.
func (r *replica) Change(_ *cache.Space, args [][]byte, _ cache.Millis, seed uint64) bool {
	r.records = append(r.records, fmt.Sprint(string(args[1]), " ", r.get("k"), " ", seed))
	return true
}

type noWaiters struct{ Waiters }

func (noWaiters) Attach(*Request, *cache.Call, int, cache.Millis, Judge) int { return 0 }
func (noWaiters) Ran(_, _ *cache.Call)                                       {}
func (noWaiters) Offer() Queue                                               { return Queue{} }

// apply applies the next entry of the log.
func (r *replica) apply(data []byte) {
	r.span[0] = Entry{Index: r.Index() + 1, Data: data, Term: r.term}
	for r.Begin(r.span[:]); r.Apply() != Done; {
	}
	r.End()
	r.Advance()
}

// commit applies the oldest proposal here and on other replicas.
func (r *replica) commit(others ...*replica) {
	data := r.proposals[0]
	r.proposals = slices.Delete(r.proposals, 0, 1)
	r.apply(data)
	for _, o := range others {
		o.apply(data)
	}
}

func (r *replica) confirm(i int, end End) {
	id := r.confirms[i]
	r.confirms = slices.Delete(r.confirms, i, i+1)
	r.Confirmed(id, end)
	r.Advance()
}

// get returns the value of a key, or "".
func (r *replica) get(key string) string {
	c := r.request("get " + key)
	r.executor.space.Run(c.Batch)
	return c.replies()[0]
}

// client has one batch. It may watch the key w.
type client struct {
	Request
	calls   []cache.Call
	watches int
}

func (c *client) Watches() int            { return c.watches }
func (*client) Watched(k *cache.Key) bool { return string(k.Bytes) == "w" }
func (*client) Touched(cache.Millis) bool { return false }

func (r *replica) request(commands ...string) *client {
	c := &client{calls: make([]cache.Call, len(commands))}
	c.Request = Request{Batch: new(cache.Batch), Sender: c}
	for i, text := range commands {
		args := bytes.Fields([]byte(text))
		c.calls[i] = cache.Call{Cmd: entry.Commands.Find(args), Args: args, Keys: []cache.Key{r.executor.space.Layout().Key(args[1])}, Now: r.now}
		c.Batch.Add(&c.calls[i])
	}
	return c
}

func (r *replica) add(c *client) *client {
	r.Add(&c.Request)
	r.Advance()
	return c
}

func (r *replica) send(commands ...string) *client { return r.add(r.request(commands...)) }

// replies returns the replies so far, without their types. That for a missing value is "".
func (c *client) replies() (all []string) {
	for rest := c.Batch.Reply.AppendTo(nil); len(rest) > 0; {
		_, n, _ := resp.Decode(rest)
		lines := strings.Split(string(rest[1:n-2]), "\r\n")
		all, rest = append(all, strings.TrimPrefix(lines[len(lines)-1], "-1")), rest[n:]
	}
	return all
}

func TestAWriteRunsWhenItsEntryIsApplied(t *testing.T) {
	leader, follower := newReplica(1), newReplica(2)
	c := leader.send("set k v", "get k")
	assert.Empty(t, c.replies())
	assert.Empty(t, leader.get("k"))
	leader.commit(follower)
	assert.Equal(t, []string{"OK", "v"}, c.replies())
	assert.Same(t, &c.Request, leader.executor.Finished.Pop())
	assert.Equal(t, "v", follower.get("k"))
}

func TestAFollowerWithoutMemoryAppliesWhatItsLeaderHasAccepted(t *testing.T) { // cluster:I14
	leader, follower := newReplica(1), newReplica(2)
	follower.executor.space.SetRefusing(true)
	leader.send("set k v")
	leader.commit(follower)
	assert.Equal(t, "v", follower.get("k"))
}

func TestAReadWaitsForAConfirmationThatFollowsIt(t *testing.T) {
	r := newReplica(1)
	first, second, third, fourth := r.send("get k"), r.send("get k"), r.send("get k"), r.send("get k")
	require.Len(t, r.confirms, nearIndexes)
	assert.NotEqual(t, r.confirms[0]%UnderWay, r.confirms[1]%UnderWay)
	r.confirm(0, Fresh)
	assert.Len(t, first.replies(), 1)
	assert.Empty(t, second.replies())
	r.confirm(0, Fresh)
	assert.Empty(t, third.replies())
	r.confirm(0, Fresh)
	assert.Len(t, slices.Concat(second.replies(), third.replies(), fourth.replies()), 3)
}

func TestOnlyAFullEntryIsFollowedAtOnce(t *testing.T) {
	r := newReplica(1)
	r.most = 300
	write := func(n int) {
		for range n {
			r.send("set k v")
		}
	}
	write(3)
	require.Len(t, r.proposals, 1, "the first entry has room for the other writes")
	r.commit()
	r.commit()
	assert.Empty(t, r.proposals)

	write(1)
	r.Ended(entry.ID(r.proposals[0]), Busy)
	r.proposals = nil
	write(20)
	assert.Empty(t, r.proposals, "the Pipeline waits for Retry")
	r.Retry()
	r.Advance()
	assert.Len(t, r.proposals, 2, "the first entry is full")
}

func TestALogWithoutReplicasKeepsItsWrites(t *testing.T) {
	r := newReplica(1)
	r.Cluster = nil
	assert.Len(t, r.send("get k").replies(), 1, "a read needs no confirmation")
	c := r.send("incr k")
	r.Ended(entry.ID(r.proposals[0]), Elsewhere)
	r.proposals, r.now = nil, r.now+time.Hour.Milliseconds()
	r.Retry()
	r.Advance()
	r.commit()
	assert.Equal(t, []string{"1"}, c.replies())
}

func TestATransactionWithWatchedKeysRunsOnlyAtItsIndex(t *testing.T) {
	leader, follower, former := newReplica(1), newReplica(2), newReplica(3)
	c := leader.request("incr k", "incr k")
	c.Batch.Whole, c.watches = true, 1
	leader.add(c)
	former.send("set k 10")
	former.commit(leader, follower)
	leader.commit(follower)
	assert.Empty(t, c.replies())
	assert.Equal(t, "10", follower.get("k"))
	leader.commit(follower)
	assert.Equal(t, []string{"11", "12"}, c.replies())
	assert.Equal(t, "12", follower.get("k"))
}

func TestRecordsKeepTheirPlaceOnAllReplicas(t *testing.T) {
	leader, follower := newReplica(1), newReplica(2)
	for _, command := range []string{"incr k", "incr k", "backlog a p 0 0 0", "incr k", "backlog b p 0 0 0", "incr k"} {
		leader.Add(&leader.request(command).Request)
	}
	leader.Advance()
	id := entry.ID(leader.proposals[0])
	leader.commit(follower)
	assert.Equal(t, []string{fmt.Sprint("a 2 ", id+3), fmt.Sprint("b 3 ", id+5)}, leader.records)
	assert.Equal(t, leader.records, follower.records)
}

// locks is a Hook that parks the calls for one key.
type locks struct {
	Hook
	key    string
	parked []*Request
	events []string
}

func (l *locks) Admit(_ *Request, c *cache.Call, _ cache.Millis) Decision {
	if string(c.Args[1]) == l.key {
		return Wait
	}
	return Proceed
}

func (l *locks) Park(r *Request) bool {
	l.parked = append(l.parked, r)
	return true
}

func (*locks) Divert(*Request, *cache.Call, cache.Millis, Judge) Decision { return Proceed }
func (*locks) Forget()                                                    {}
func (l *locks) Accept(c *cache.Call, _ cache.Millis)                     { l.events = append(l.events, string(c.Args[1])) }
func (l *locks) Closed(uint64)                                            { l.events = append(l.events, "closed") }
func (l *locks) Ended(_ uint64, applied bool)                             { l.events = append(l.events, fmt.Sprint(applied)) }

func (*locks) Withhold(*Request) bool    { return false }
func (*locks) Previews(*cache.Call) bool { return false }

func TestAHookParksABatchAtItsCall(t *testing.T) {
	r, hook := newReplica(1), &locks{key: "b"}
	r.Hook = hook
	c := r.send("incr a", "incr b", "incr c")
	r.commit()
	assert.Equal(t, []string{"1"}, c.replies())
	require.Equal(t, []*Request{&c.Request}, hook.parked)
	hook.key = ""
	r.add(c)
	r.Ended(entry.ID(r.proposals[0]), Elsewhere)
	assert.Equal(t, []string{"a", "closed", "true", "b", "c", "closed", "false"}, hook.events)
}

// Whatever the order and the kinds of ends, each call is answered once, and each write is executed at most once: exactly once if it was
// answered with success, and never if it was refused. A follower executes the same writes.
func TestEachCallIsAnsweredOnce(t *testing.T) {
	for seed := range uint64(8) {
		leader, follower := newReplica(seed), newReplica(seed+100)
		random := leader.random
		leader.most = 300
		leader.executor.judge = func(c *cache.Call) cache.Verdict {
			if c.Keys[0].Hash%10 == 0 {
				return cache.NoMemory
			}
			return cache.Accepted
		}
		var all []*client
		var late [][]byte // entries that the leader has given up, and that may still be applied
		open := 0
		for step := 0; step < 1500 || open > 0; step++ {
			require.Less(t, step, 20_000, "seed %d: the Pipeline stands still", seed)
			if step < 1500 && open < 1+int(seed) {
				commands := make([]string, 1+random.IntN(6))
				for i := range commands {
					if commands[i] = "get k"; random.IntN(3) > 0 {
						commands[i] = "incr " + strconv.FormatUint(random.Uint64(), 36) + strings.Repeat("x", random.IntN(20)/19*random.IntN(375))
					}
				}
				all, open = append(all, leader.send(commands...)), open+1
			}
			switch n := random.IntN(12); {
			case n < 4 && len(leader.proposals) > 0:
				leader.commit(follower)
			case n == 4 && len(leader.proposals) > 0:
				i, end := random.IntN(len(leader.proposals)), []End{Elsewhere, Busy, DiskFull, Unclear}[random.IntN(4)]
				data := leader.proposals[i]
				if leader.proposals = slices.Delete(leader.proposals, i, i+1); end == Unclear && random.IntN(2) == 0 {
					late = append(late, data)
				}
				leader.Ended(entry.ID(data), end)
			case n == 5 && len(late) > 0:
				leader.apply(late[0])
				follower.apply(late[0])
				late = late[1:]
			case n < 8 && len(leader.confirms) > 0:
				leader.confirm(random.IntN(len(leader.confirms)), []End{Fresh, Fresh, Fresh, Busy, Elsewhere, Unclear}[random.IntN(6)])
			case n == 8:
				leader.Lead(random.IntN(4) > 0)
			case n == 9:
				leader.now += random.Int64N(300) - 20
				leader.Retry()
			}
			clock := leader.clock
			leader.Advance()
			require.GreaterOrEqual(t, leader.clock, clock, "the time of entries has gone back")
			require.LessOrEqual(t, len(leader.proposals), UnderWay)
			for r := leader.executor.Finished.Pop(); r != nil; r = leader.executor.Finished.Pop() {
				if r.Batch.First != nil {
					leader.Add(r) // its session runs the rest here again
				} else {
					open--
				}
			}
		}
		acknowledged := 0
		for _, c := range all {
			replies := c.replies()
			require.Len(t, replies, len(c.calls))
			for i, call := range c.calls {
				value := leader.get(string(call.Args[1]))
				require.Equal(t, value, follower.get(string(call.Args[1])))
				switch {
				case replies[i] == "1":
					acknowledged++
					require.Equal(t, "1", value)
				case call.Verdict == cache.Uncertain:
					require.Contains(t, []string{"", "1"}, value)
				default:
					require.Empty(t, value, "the reply was %q", replies[i])
				}
			}
		}
		assert.Greater(t, acknowledged, 100)
	}
}

// rounds returns a function that passes one entry or read index with some batches through a Pipeline. For the command "follow", it
// applies such an entry on a follower.
func rounds(command string, batches int) func() {
	r := newReplica(1)
	memory := make([]byte, 0, 1<<16)
	r.writer.Make = func(int) []byte { return memory }
	clients := make([]*client, batches)
	for i := range clients {
		if clients[i] = r.request(fmt.Sprintf("set key:%06d %064d", i, i)); command == "get" {
			clients[i] = r.request(fmt.Sprintf("get key:%06d", i))
		}
	}
	send := func() {
		for _, c := range clients {
			c.Batch.Reset()
			c.Batch.Add(&c.calls[0])
			r.Add(&c.Request)
		}
		r.Advance()
	}
	switch command {
	case "set":
		return func() { send(); r.commit(); r.executor.Finished = Queue{} }
	case "get":
		return func() { send(); r.confirm(0, Fresh); r.executor.Finished = Queue{} }
	}
	send()
	follower := newReplica(2)
	return func() { follower.apply(r.proposals[0]) }
}

func TestAShortEntryNeedsNoAllocationOfItsOwn(t *testing.T) {
	for command, want := range map[string]float64{"set": 0, "get": 0, "follow": 0} {
		assert.Equal(t, want, testing.AllocsPerRun(20, rounds(command, 4)), command)
	}
}

// The cost of one entry or read index, with its commands, if the log takes no time.
func BenchmarkPipeline(b *testing.B) {
	for _, command := range []string{"set", "get", "follow"} {
		for _, batches := range []int{1, 4, 50} {
			b.Run(fmt.Sprintf("%s/batches=%d", command, batches), func(b *testing.B) {
				round := rounds(command, batches)
				b.ReportAllocs()
				for b.Loop() {
					round()
				}
			})
		}
	}
}

// limited is the Log of a replica with a maxmemory.
type limited struct{ *replica }

func (l limited) Prepare() {
	l.Allow(quota.Room{Credit: 1 << 30, Reach: 1 << 30, Limit: 1 << 30}, 1<<30, nil)
}

func TestAWriteInABatchDoesNotLiftTheLimitOfItsReplies(t *testing.T) {
	r := newReplica(1)
	r.Log = limited{r}
	r.send("set long "+strings.Repeat("v", 20_000), "rpush list"+strings.Repeat(" "+strings.Repeat("v", 100), 2000))
	r.commit()
	for _, read := range []string{"get long", "lrange list 0 -1"} {
		c := r.request(slices.Repeat([]string{"incr k", read}, 64)...)
		c.Batch.Full = resp.PieceBytes
		for i := range c.calls {
			c.calls[i].Divisible = true
		}
		for r.add(c); len(r.proposals) > 0; {
			r.commit()
		}
		assert.Less(t, c.Batch.Reply.Len(), 2*resp.PieceBytes, read)
	}
}

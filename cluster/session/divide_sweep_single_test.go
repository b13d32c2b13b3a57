package session

import (
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/acl"
	"duva/resp"
)

// sweepWorld is a member that leads 12 shards. The keys c:* are spread, and all others are in the home.
type sweepWorld struct {
	*splitWorld
	bounds  resp.Bounds
	anchors []string          // the word in the anchor of the first script of each round of the last command
	before  map[string]func() // runs once, before the first such round
}

// sweepCatalog has the commands of a node that sweeps need.
var sweepCatalog = sync.OnceValue(func() *acl.Catalog {
	usage := &cache.Command{Name: "memory|usage", Syntax: "key", Flags: cache.ReadOnly, KeyAccess: "RO",
		Run: cache.MemoryUsage}
	numsub := &cache.Command{Name: "pubsub|numsub", Syntax: "[channel ...]", Scope: cache.ScopeNode}
	return acl.NewCatalog(NewTable([]cache.Command{
		{Name: "memory", Group: "server", Sub: []*cache.Command{usage}},
		{Name: "pubsub", Group: "pubsub", Sub: []*cache.Command{numsub}},
	}))
})

func newSweepWorld(t testing.TB) *sweepWorld {
	layout := (&cache.Layout{Shards: 12, Owners: 1, Databases: 16, Spread: cache.NewSpread("c:*")}).Fork()
	shared, space := NewShared(layout, "7.2.4", sweepCatalog()), cache.NewKeyspace(*layout).All()
	*space.Attachment(new(cache.Call)) = script.NewEngine(shared.Scripts, true)
	shared.ForwardCommands(true)
	shared.Scripts.Logged.Store(true)
	w := &sweepWorld{before: map[string]func(){}}
	round := NewRound(layout, Sizes{Bounds: &w.bounds})
	w.splitWorld = &splitWorld{client: (&world{layout, shared, space, round}).connect(), t: t}
	w.lead()
	return w
}

func (w *sweepWorld) lead() { w.route(Route{Led: true, Held: true}) }

// noInput is the Supplier of a driver that takes waves.
type noInput struct{}

func (noInput) Lend(int) bool   { return false }
func (noInput) Readable() int   { return 0 }
func (noInput) Read([]byte) int { return 0 }

// value returns the reply to a command.
func (w *sweepWorld) value(args ...string) resp.Value {
	var out resp.Reply
	w.anchors = nil
	w.held = argsOf(args...)
	for r := w.round; w.Pending(); r.Reset() {
		r.Supply(noInput{})
		w.Next(r, micros, 1)
		if part := r.calls[0].Args; len(part) > 3 && strings.HasPrefix(string(part[3]), "\x7f") {
			word, _, _ := strings.Cut(string(part[3][1:]), "{")
			w.anchors = append(w.anchors, word)
			if f := w.before[word]; f != nil {
				delete(w.before, word)
				f()
			}
		}
		switch r.kind {
		case Hold:
			w.space.Run(r.Together())
		case Walk:
			for !r.Walk().Done() {
				r.Walk().Step(w.space)
			}
			r.FinishWalk()
		default:
			for n := range r.used() {
				w.runBatch(n)
			}
		}
		for w.emit(&out) {
		}
	}
	v, _, err := resp.Decode(out.AppendTo(nil))
	require.NoError(w.t, err)
	return v
}

func (w *sweepWorld) eval(text string, arguments ...string) string {
	return w.value(slices.Concat([]string{"EVAL", text, "0"}, arguments)...).String()
}

// other runs a command of another client.
func (w *sweepWorld) other(command string) string {
	c := (&world{w.layout, w.world.shared, w.space, NewRound(w.layout, Sizes{})}).connect()
	return words(c.do(lines(command)))
}

// fill stores n keys with the value 1.
func (w *sweepWorld) fill(prefix string, n int) {
	command := []string{"MSET"}
	for i := range n {
		command = append(command, prefix+strconv.Itoa(i), "1")
	}
	require.Equal(w.t, "+OK", w.value(command...).String())
}

// Pieces of sweeps.
const (
	findKeys   = "local n, all = 0, redis.call('KEYS', ARGV[1]) "
	deleteKeys = "for _, k in ipairs(all) do n = n + redis.call('DEL', k) end "
	guardKeys  = "if #all > 100 then return -1 end "
	deleteOnes = "for _, k in ipairs(all) do if redis.call('GET', k) + 0 == 1 then n = n + redis.call('DEL', k) end end "
	requeue    = "for _, k in ipairs(all) do redis.call('RPUSH', 'waiting', redis.call('GETDEL', k)) end "
)

func TestASweepObeysItsGuard(t *testing.T) {
	w := newSweepWorld(t)
	w.fill("c:", 240)
	w.before["ask"] = func() { assert.True(t, w.Sweeping(), "the trial must not run in an event loop") }
	assert.Equal(t, ":-1", w.eval(findKeys+guardKeys+deleteKeys+"return n", "c:*"))
	assert.Equal(t, ":240", w.other("DBSIZE"))
	assert.Equal(t, ":1", w.eval(findKeys+deleteKeys+"return n > 0", "c:*"))
	assert.Equal(t, []string{"ask", "write"}, w.anchors, "all shards share a round")
	assert.Equal(t, ":0", w.other("DBSIZE"))
}

func TestASweepInTheHomeLosesNoJob(t *testing.T) {
	w := newSweepWorld(t)
	w.fill("job:", 10)
	assert.Equal(t, ":10", w.eval(findKeys+requeue+"return #all", "job:*"))
	assert.Equal(t, ":10 :1", w.other("LLEN waiting / DBSIZE"))

	w.fill("job:", 10)
	assert.Contains(t, w.eval(findKeys+requeue+"redis.call('DEL', 'c:1')", "job:*"), "nothing has changed")
	w.other("SET job:{c:1} 1") // the pattern alone does not prove the home
	assert.Contains(t, w.eval(findKeys+requeue, "job:*"), "nothing has changed")
	assert.Equal(t, ":10 :12", w.other("LLEN waiting / DBSIZE"))
}

func TestASweepInOneSlotScansOnlyForListedPatterns(t *testing.T) {
	w := newSweepWorld(t)
	w.other("SET pattern none:* / SET c:1 1")
	w.before["slot"] = func() { w.other("SET pattern c:*") }
	assert.Contains(t, w.eval(findKeys+"all = redis.call('KEYS', redis.call('GET', all[1])) "+deleteKeys, "pattern"),
		"have not been listed")
}

func TestASweepSparesAKeyThatHasChangedSinceItsRead(t *testing.T) {
	for _, change := range []string{"SET c:7 2", "EXPIRE c:7 100"} {
		w := newSweepWorld(t)
		w.fill("c:", 50)
		w.before["write"] = func() { w.other(change) }
		assert.Regexp(t, "^-UNKNOWN .*has changed a key", w.eval(findKeys+deleteOnes+"return n .. ' gone'", "c:*"))
		assert.Equal(t, ":1 :1", w.other("EXISTS c:7 / DBSIZE"))
	}
}

func TestASweepThatJudgesEachKeyByItselfToleratesChanges(t *testing.T) {
	w := newSweepWorld(t)
	w.fill("c:", 500)
	w.before["sweep"] = func() { w.other("INCR c:7") }
	assert.Equal(t, ":499", w.eval(findKeys+deleteOnes+"return n", "c:*"))
	assert.Equal(t, ":1 :1", w.other("EXISTS c:7 / DBSIZE"))
}

func TestASweepCountsOnlyTheKeysThatItHasDeleted(t *testing.T) {
	w := newSweepWorld(t)
	w.fill("c:", 50)
	w.before["write"] = func() { w.other("DEL c:7 / SET c:8 2 / SET c:new 1") }
	assert.Equal(t, ":49", w.eval(findKeys+deleteKeys+"return n", "c:*"))
	assert.Equal(t, ":1 :1", w.other("EXISTS c:new / DBSIZE"))
}

func TestASweepClaimsNoKeyThatAnotherClientHasTaken(t *testing.T) {
	w := newSweepWorld(t)
	w.fill("c:", 10)
	w.before["write"] = func() { w.other("DEL c:0 / DEL c:1") }
	const claim = "for _, k in ipairs(all) do if redis.call('DEL', k) == 1 then return k end end"
	assert.Equal(t, `"c:2"`, w.eval(findKeys+claim, "c:*"))

	w.before["write"] = func() { w.other("DEL c:3") }
	assert.Equal(t, `"c:4c:5"`, w.eval(findKeys+"redis.call('DEL', all[1], all[2]) return all[1] .. all[2]", "c:*"))
	assert.Equal(t, ":4", w.other("DBSIZE"))

	w.before["write"] = func() { w.other("DEL c:6") }
	assert.Regexp(t, "^-UNKNOWN ", w.eval(findKeys+"if #all == 4 then "+deleteKeys+"end return n", "c:*"))
}

func TestASweepTakesNoIdleTimeFromACopy(t *testing.T) {
	const sum = `for _, k in ipairs(all) do
		n = n + redis.call('OBJECT', 'IDLETIME', k) + redis.call('STRLEN', k) end return n`
	w := newSweepWorld(t)
	w.fill("c:", 10)
	w.fill("job:", 10)
	assert.Contains(t, w.eval(findKeys+sum, "c:*"), "cannot use OBJECT IDLETIME")
	assert.Equal(t, ":10", w.eval(findKeys+sum, "job:*"))
	assert.Equal(t, []string{"ask", "slot"}, w.anchors, "no value is fetched, which would end its idle time")
}

func TestASweepThatAsksTheServerRunsInEachShardUnlessThatIsWrong(t *testing.T) {
	const deleteUnheard = `for _, k in ipairs(all) do
		if redis.call('PUBSUB', 'NUMSUB', k)[2] == 0 and n < ARGV[2] + 0 then n = n + redis.call('DEL', k) end
	end return n`
	w := newSweepWorld(t)
	w.fill("c:", 50)
	assert.Contains(t, w.eval(findKeys+deleteUnheard, "c:*", "5"), "nothing has changed")
	assert.Equal(t, ":50", w.eval(findKeys+deleteUnheard, "c:*", "100"))
	assert.Contains(t, w.anchors, "sweep")
}

func TestASweepFollowsASplitAtEachStep(t *testing.T) {
	for _, step := range []string{"list", "read", "write", "slot"} {
		w := newSweepWorld(t)
		prefix := "c:"
		split := func() {
			w.split(w.layout.Present()...)
			w.lead()
		}
		w.before[step] = split
		switch step {
		case "list":
			w.before["ask"] = split
		case "read":
			w.before["ask"] = func() { w.before["ask"] = split }
		case "slot":
			prefix = "job:"
		}
		w.fill(prefix, 200)
		assert.Equal(t, `"200 gone"`, w.eval(findKeys+deleteOnes+"return n .. ' gone'", prefix+"*"), step)
		assert.Equal(t, ":0", w.other("DBSIZE"), step)
		assert.Greater(t, len(w.layout.Present()), 12, step)
	}
}

func TestASweepRunsOnlyInTheShardsThatItWasTriedFor(t *testing.T) {
	const onlyTogether = "if #all % 2 ~= 0 then return 0 end "
	for name, tt := range map[string]struct {
		guard      string
		shards     []int // each has a key in its first slot and in its last one
		want, left string
	}{
		"the children agree":  {"", []int{0, 5}, "^:4$", ":0"},
		"before any write":    {onlyTogether, []int{5}, "^:2$", ":0"},
		"after another shard": {onlyTogether, []int{0, 5}, "^-UNKNOWN only a part", ":2"},
	} {
		w := newSweepWorld(t)
		for _, shard := range tt.shards {
			w.fill("c:"+w.layout.TagFor(w.layout.FirstSlot(shard)), 1)
			w.fill("c:"+w.layout.TagFor(w.layout.EndSlot(shard)-1), 1)
		}
		w.before["sweep"] = func() {
			assert.True(t, w.Sweeping(), "a further trial must not run in an event loop")
			w.split(5)
			w.lead()
		}
		assert.Regexp(t, tt.want, w.eval(findKeys+tt.guard+deleteOnes+"return n", "c:*"), name)
		assert.Contains(t, w.anchors, "sweep", name)
		assert.Equal(t, tt.left, w.other("DBSIZE"), name)
	}
}

func TestASweepGetsPagesThatFitItsScript(t *testing.T) {
	const scan = "local page = redis.call('SCAN', at, 'MATCH', 'c:*', 'COUNT', ARGV[1]) at, all = page[1], page[2] "
	w := newSweepWorld(t)
	for _, tt := range []struct{ text, count, want string }{
		{"repeat " + scan + "n = n + redis.call('DEL', unpack(all)) until at == '0' return n", "10000", ":9000"},
		{scan + deleteKeys + "return n", "10000", ":9000"},
		{scan + deleteKeys + "return at", "1000", `"0"`},
		{"return redis.call('DEL', unpack(redis.call('KEYS', 'c:*')))", "", ":9000"},
	} {
		w.fill("c:", 9000)
		assert.Equal(t, tt.want, w.eval("local at, n, all = 0, 0 "+tt.text, tt.count), tt.text)
		assert.Equal(t, ":0", w.other("DBSIZE"))
	}
	w.fill("c:", 20)
	assert.Contains(t, w.eval("local at, n, all = 0, 0 "+scan+deleteKeys, "0"), "syntax error")
}

func TestASweepBeyondItsMemoryRunsInEachShardUnlessThatIsWrong(t *testing.T) {
	w := newSweepWorld(t)
	w.fill("c:", 1000)
	w.fill("job:", 1000)
	w.bounds.Most.Store(64 << 10)
	assert.Contains(t, w.eval(findKeys+guardKeys+deleteKeys+"return n", "c:*"), "nothing has changed")
	assert.Equal(t, ":1000", w.eval(findKeys+deleteKeys+"return math.max(n, 0)", "c:*"))
	assert.Contains(t, w.anchors, "sweep")
	assert.Equal(t, ":1000", w.eval(findKeys+requeue+"return #all", "job:*"))
}

func TestASweepOfLargeValuesRunsInEachShardUnlessThatIsWrong(t *testing.T) {
	const deleteSome = `for _, k in ipairs(all) do
		if redis.call('STRLEN', k) > 1 and n < ARGV[2] + 0 then n = n + redis.call('DEL', k) end end return n`
	w := newSweepWorld(t)
	for i := range 50 {
		w.value("SET", "c:"+strconv.Itoa(i), strings.Repeat("x", 1000))
	}
	w.bounds.Most.Store(64 << 10)
	assert.Contains(t, w.eval(findKeys+deleteSome, "c:*", "5"), "nothing has changed")
	assert.Equal(t, ":50", w.eval(findKeys+deleteSome, "c:*", "100"))
}

func TestAnEndlessSweepChangesNothing(t *testing.T) {
	w := newSweepWorld(t)
	w.fill("c:", 20)
	const endless = "local text = string.rep('x', n * 10000) while n > 0 do redis.sha1hex(text) end"
	assert.Contains(t, w.eval(findKeys+deleteKeys+endless, "c:*"), "nothing has changed")
	assert.Equal(t, ":20", w.other("DBSIZE"))
}

func TestASweepKeepsTheRulesOfScripts(t *testing.T) {
	w := newSweepWorld(t)
	w.fill("c:", 20)
	assert.Contains(t, w.value("EVAL_RO", findKeys+deleteKeys, "0", "c:*").Err(), "read-only scripts")
	assert.Contains(t, w.eval("#!lua flags=no-cluster\n"+findKeys+deleteKeys, "c:*"), "no-cluster")
	w.world.shared.SetScriptSettings(ScriptSettings{Origins: script.Origins("").With("c:*", true)})
	assert.Contains(t, w.eval(findKeys+deleteKeys, "c:*"), "ORIGIN refused")

	var logged []string
	w.world.shared.Scripts.Log = func(_ int, text string) { logged = append(logged, text) }
	w.world.shared.SetScriptSettings(ScriptSettings{Origins: script.Origins("").With("c:*", false)})
	assert.Equal(t, ":20", w.eval(findKeys+deleteKeys+"redis.log(redis.LOG_NOTICE, n) return n", "c:*"))
	assert.Equal(t, []string{"20"}, logged)
}

func TestEntriesOfLevel10KnowNoSingleSweep(t *testing.T) {
	for step, prefix := range map[string]string{"ask": "c:", "write": "c:", "slot": "job:"} {
		w := newSweepWorld(t)
		w.fill(prefix, 50)
		w.before[step] = func() { w.round.calls[0].Level = 10 }
		assert.Equal(t, ":50", w.eval(findKeys+deleteKeys+"return n", prefix+"*"), step)
		assert.Equal(t, step != "write", slices.Contains(w.anchors, "sweep"), step)
	}
}

func TestASweepInEachShardThatCannotBeDoneWholeFails(t *testing.T) {
	const each = "local n, all = 0, redis.call('KEYS', ARGV[1]) for _, k in ipairs(all) do "
	w := newSweepWorld(t)
	inEachShard := func(text string, patterns ...string) string {
		w.before["ask"] = func() { w.round.calls[0].Level = 10 } // the trial fails
		return w.eval(text, patterns...)
	}
	w.fill("c:", 1200)
	for _, tt := range []struct{ script, want string }{
		{`local page = redis.call('SCAN', 0, 'MATCH', ARGV[1], 'COUNT', 1)
			for _, k in ipairs(page[2]) do redis.call('PERSIST', k) end`, "^-UNKNOWN .*until its cursor is 0"},
		{each + "redis.call('INCR', k) end", "^-ERR .*can only delete"},
		{each + "redis.pcall('INCR', k) redis.pcall('DEL', k) end", "^-ERR .*can only delete"},
		{each + "redis.pcall('DEL', 'copy:' .. k) end", "^-.*non local key"},
		{each + "redis.call('PERSIST', k) end if all[1] then redis.call('KEYS', all[1]) end", "same patterns"},
		{each + "redis.call('PERSIST', k) end return all[1]", "^-UNKNOWN .*replies differ"},
	} {
		assert.Regexp(t, tt.want, inEachShard(tt.script, "c:*"), tt.script)
		require.Equal(t, ":1200", w.value("DBSIZE").String(), tt.script)
	}

	w.value("SET", "rare", "1")
	const twoPatterns = "for _, p in ipairs(ARGV) do redis.call('DEL', unpack(redis.call('KEYS', p))) end"
	assert.Contains(t, inEachShard(twoPatterns, "rare*", "c:*"), "-UNKNOWN", "most shards end before c:*")

	w.value("RPUSH", "c:list", "1")
	assert.Regexp(t, "^-UNKNOWN .*WRONGTYPE", inEachShard(each+"redis.call('GETDEL', k) end", "c:*"))
	assert.Less(t, w.value("DBSIZE").Int, int64(200), "the shards after the error are swept")
}

func TestASweepDeletesInAServerWithoutAnyFreeMemory(t *testing.T) {
	w := newSweepWorld(t)
	w.fill("c:", 12000)
	w.world.shared.Scripts.Bound = func(*cache.Space) cache.Mebibytes { return 1 }
	w.before["write"] = func() { w.round.calls[0].Bound = 1 }
	assert.Equal(t, `"12000 gone"`, w.eval(findKeys+deleteKeys+"return n .. ' gone'", "c:*"))
}

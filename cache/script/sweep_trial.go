package script

import (
	"bytes"
	"errors"
	"slices"
	"strconv"
	"strings"

	"duva/cache"
	"duva/cache/script/lua"
	"duva/resp"
)

// A trial runs a SingleSweep's script in a private keyspace, so that commands have their usual replies and checks. A
// key is copied in on first use, but only in as much detail as the script needs. A key that is only deleted needs no
// copy.

// detail says how much is known about a key, or how much a command needs to know.
type detail uint8

const (
	noDetail   detail = iota
	existence         // a scan has returned the key
	typeAndTTL        // its type and TTL, or that it doesn't exist

	// Each value between typeAndTTL and wholeContent adds the answer to one more question; see sweep_questions.go.

	wholeContent = typeAndTTL + maxQuestions + 1 // the key's DUMP as well
)

// detailOfCommands lists the commands that a trial can answer without knowing anything about a key's value.
var detailOfCommands = map[string]detail{
	"del": existence, "unlink": existence,
	"expire": existence, "pexpire": existence, "expireat": existence, "pexpireat": existence,
	"object|idletime": existence, "object|freq": existence, // see trial.asksUsage and unknownUsage
	"exists": typeAndTTL, "type": typeAndTTL, "persist": typeAndTTL,
	"ttl": typeAndTTL, "pttl": typeAndTTL, "expiretime": typeAndTTL, "pexpiretime": typeAndTTL,
}

// detailFor returns how much must be known about a command's keys to determine its reply and effect.
func detailFor(cmd *cache.Command, args [][]byte) detail {
	needed, listed := detailOfCommands[cmd.Name]
	switch {
	case !listed:
		return wholeContent
	case cmd.HasOneKey() && len(args) > 3: // EXPIRE with a condition such as NX
		return typeAndTTL
	}
	return needed
}

// view determines which keys a trial sees. The zero value shows all keys, sorted by name.
type view struct {
	has     func(*sweptKey) bool // if set, filters the keys, and the trial runs as a part under the rules of sweep.go
	shard   bool                 // simulate a shard: other keys are non-local, and a SCAN takes several steps
	byShard bool                 // group the keys by shard
}

// trial is one dry run of a sweep's script.
type trial struct {
	view
	sweep      *SingleSweep
	invocation Invocation
	lists      map[keyQuery][]*sweptKey // as filtered and ordered by the view
	scratch    resp.Reply
	heldBefore int64 // SingleSweep.held when the trial started
	maxSteps   int64

	present []*sweptKey // the current command's keys that exist
	command []byte      // buffer for the current command in RESP
	options []byte      // options of the last valid SCAN, in RESP

	// unread holds the keys that the current scan has found. Its reply ends after their count, and the script's strings
	// share the sweep's names, because two more copies of each would exceed sweptKeyBytes.
	unread []*sweptKey

	usedKeys  []*sweptKey // the keys that the script has used, in order of first use
	listed    int         // how many keys the script's scans have added since usedKeys was last grown
	uses      []keyUse    // by sweptKey.number
	lastWrite *keyWrite   // the latest write, or nil
	reply     resp.Value
	logs      []logLine
	retained  int64 // bytes retained for writes, logs and names; limited to SingleSweep.room

	missing      []keyQuery // scans whose lists weren't available, and that returned no keys
	guessed      bool       // a key's detail was missing, and the trial continued only to find more such keys
	inspectsKeys bool       // this or an earlier trial needed to know more about a key than that it exists
	needsSlot    bool       // a command works only if all of the script's keys are in one slot
	needsAll     bool       // the script used a whole-keyspace command like DBSIZE, or another call's cursor
	exhausted    bool       // the trial hit a limit, such as on steps or memory
	shortened    bool       // the last SCAN would have finished if not for maxTrialPage
	cursor       int64      // the cursor returned by the last SCAN

	asksServer bool // the script queried server state, which a trial doesn't have; see needsServerState
	asksUsage  bool // a read-only script asked for a key's idle time or frequency, which a copy doesn't have
}

type logLine struct {
	level int
	text  string
}

// try runs a trial. All trials of a sweep have the same time and the same random numbers.
func (s *SingleSweep) try(v view) *trial {
	call, e := &s.call, s.engine
	t := &trial{
		view:       v,
		sweep:      s,
		heldBefore: s.held,
		lists:      map[keyQuery][]*sweptKey{},
		maxSteps:   minTrialSteps + trialStepsPerByte*(s.held+copiedKeyBytes*int64(s.keys.count)),
	}
	layout := cache.Layout{
		Shards: 1, Owners: 1, Databases: call.Layout.Databases,
		HashKey: call.Layout.HashKey, Spread: call.Layout.Spread,
	}
	out := resp.Reply{Proto: call.Proto}
	c := &cache.Call{
		Cmd: call.Cmd, Args: call.Args, Keys: []cache.Key{layout.Key([]byte(sweepAnchor))}, DB: call.DB, Reply: &out,
		Now: call.Micros / 1000, Tick: call.Micros, Seed: call.Seed, Level: uint8(call.Level),
		Bound: cache.Mebibytes(max(s.room>>20, 2)),
	}
	if s.store.Log != nil {
		e.store.Log = t.log
	}
	e.trial = t
	e.logged = true
	e.invocation = &t.invocation
	e.conditions = call.Conditions
	e.conditions.anchored = v.has != nil
	e.run(cache.NewKeyspace(layout).All(), c, call.Script, nil, call.Args[3:])

	reply, err := packedReply(&out)
	t.reply = reply
	t.exhausted = t.exhausted || err != nil
	s.trials++
	s.steps += e.steps()
	return t
}

// end is called when the script finishes, with its error or nil.
func (t *trial) end(err error) {
	if err == nil {
		return
	}
	// Overflowing unpack counts as exhaustion, because each shard's keys may fit even though all keys together don't.
	text := errorText(err.(*lua.Error))
	if strings.Contains(text, "script ended: ") || strings.Contains(text, "too many results to unpack") {
		t.exhausted = true
	}
}

var errTrialEnded = errors.New("the trial has ended")

// The first trial blocks the other clients on its thread, and no trial can be killed. So the step limit is low for the
// first trial, which has no keys yet, and grows with the size of the keys. The normal script budget applies as well.
const (
	minTrialSteps     = 2_000_000
	trialStepsPerByte = 16 // per byte of keys and their copies
)

// checkSteps returns an error if the trial has used up its steps.
func (t *trial) checkSteps() error {
	if t.sweep.engine.steps() <= t.maxSteps {
		return nil
	}
	t.exhausted = true
	return errTrialEnded
}

// stop aborts the script with a panic that redis.pcall cannot catch.
func (t *trial) stop() {
	e := t.sweep.engine
	e.growth.fault = errTrialEnded
	e.state.Check()
}

// retain accounts for memory that the trial keeps. It aborts the trial if that memory exceeds the sweep's limit, or if
// the keys that the trial has added to the sweep do. Keys from before the trial don't count, because the lists alone
// may use up the limit.
func (t *trial) retain(bytes int) {
	t.retained += int64(bytes)
	if s := t.sweep; t.retained > s.room || s.held-t.heldBefore > s.room {
		t.exhausted = true
		t.stop()
	}
}

func (t *trial) log(level int, text string) {
	const overhead = 32
	t.logs = append(t.logs, logLine{level, text})
	t.retain(overhead + len(text))
}

// incomplete reports whether the trial had to guess a reply, which makes its result invalid.
func (t *trial) incomplete() bool { return t.guessed || len(t.missing) > 0 }

// written returns the keys that have writes.
func (t *trial) written() []*sweptKey {
	return slices.DeleteFunc(slices.Clone(t.usedKeys), func(k *sweptKey) bool { return t.useOf(k).writes == nil })
}

// useOf returns the keyUse for any key of the sweep. The pointer is valid until the next call.
func (t *trial) useOf(k *sweptKey) *keyUse {
	if int(k.number) >= len(t.uses) {
		t.uses = append(t.uses, make([]keyUse, t.sweep.keys.count-len(t.uses))...)
	}
	return &t.uses[k.number]
}

// do replaces Engine.do during a trial.
func (t *trial) do(cmd *cache.Command, args [][]byte) (errText string) {
	e := t.sweep.engine
	if needsServerState(cmd) {
		t.asksServer = true
		return e.perform(cmd, args)
	}
	if cmd.Name == "object|idletime" || cmd.Name == "object|freq" {
		t.asksUsage = e.reads || e.script.reads
	}
	t.needsSlot = t.needsSlot || t.asksUsage || needsSlot(cmd, args)
	switch keys, _ := cmd.CountKeys(args); {
	case isScan(cmd):
		t.scan(cmd, args)
	case cmd.Has(cache.AllKeys):
		t.needsAll = true
		t.stop()
	case isPublish(cmd):
		e.reply.Int(0)
	case keys > 0:
		return t.doOnKeys(cmd, args, keys)
	case needsSlot(cmd, args): // only a real server can answer this command
		t.stop()
	default:
		return e.perform(cmd, args)
	}
	return ""
}

// needsServerState reports whether a command is answered from Conditions that only a real run has.
func needsServerState(cmd *cache.Command) bool {
	return cmd.Name == "info" || cmd.Name == "lastsave" || strings.HasPrefix(cmd.Name, "pubsub|")
}

// selfContained are the commands without keys that need no server.
var selfContained = []string{"ping", "echo", "time", "wait", "select", "cluster|keyslot"}

// needsSlot reports whether a sweep can run a command only if all of the sweep's keys are in one slot.
func needsSlot(cmd *cache.Command, args [][]byte) bool {
	switch keys, _ := cmd.CountKeys(args); {
	case keys == 0:
		return !isScan(cmd) && !slices.Contains(selfContained, cmd.Name)
	case cmd.Flags&cache.Write != 0:
		return !slices.Contains(repeatableWrites, cmd.Name)
	}
	return isPublish(cmd) || cmd.Scope == cache.ScopePatterns && cmd.Patterns(args) != ""
}

func (t *trial) doOnKeys(cmd *cache.Command, args [][]byte, keys int) (errText string) {
	e := t.sweep.engine
	needed, deletes := detailFor(cmd, args), cmd.Name == "del" || cmd.Name == "unlink"
	present, asked := t.present[:0], questionSet(0)
	for i := range keys {
		k := t.sweep.key(e.db, args[cmd.KeyAt(args, i)])
		if t.shard && !t.has(k) {
			return "ERR " + errNotLocal
		}
		if needed == wholeContent {
			asked, needed = t.questionsFor(k, cmd, args)
		}
		t.use(k, needed)
		if !deletes {
			t.copyIn(k)
		}
		if t.finds(k) {
			present = append(present, k)
		}
	}
	t.present = present
	if cmd.Name == "type" && len(present) == 1 && present[0].hasStandIn() {
		e.reply.Simple(present[0].kind)
		return ""
	}
	errText = e.perform(cmd, args)
	if errText == "" && asked != 0 && len(present) == 1 && present[0].hasStandIn() && present[0].known >= needed {
		t.answer(present[0], cmd, asked)
	}
	if errText != "" || cmd.Flags&cache.Write == 0 || e.reply.Failed(resp.Mark{}, e.reply.Mark()) {
		return errText
	}
	if deletes {
		t.deleteUncopied()
	}
	if !t.needsSlot {
		t.noteWrite(cmd, args[1+keys:])
	}
	return ""
}

// deleteUncopied runs after a DEL or UNLINK in the private keyspace. It corrects the reply to include the keys that
// were never copied in.
func (t *trial) deleteUncopied() {
	reply := &t.sweep.engine.reply
	deleted, _ := resp.ParseInt(bytes.TrimSpace(reply.Buf[1:]))
	for _, k := range t.present {
		if use := t.useOf(k); !use.local {
			use.local = true
			deleted++
		}
	}
	reply.Reset()
	reply.Int(deleted)
}

// noteWrite records the current command as a write to each of its keys that exists. Missing keys can be skipped,
// because no repeatable write creates a key.
func (t *trial) noteWrite(cmd *cache.Command, rest [][]byte) {
	t.command = resp.AppendCommand(t.command[:0], rest...)
	for _, k := range t.present {
		use := t.useOf(k)
		if w := t.lastWrite; w == nil || w.earlier != use.writes || w.cmd != cmd || w.rest != string(t.command) {
			t.lastWrite = &keyWrite{cmd: cmd, rest: string(t.command), earlier: use.writes}
		}
		use.writes = t.lastWrite
		t.retain(t.lastWrite.size())
	}
}

// use records that a command needs k in the given detail.
func (t *trial) use(k *sweptKey, needed detail) {
	use := t.useOf(k)
	if use.needs == noDetail {
		t.usedKeys, t.listed = append(slices.Grow(t.usedKeys, t.listed), k), 0
		t.retain(len(k.name))
	}
	use.needs = max(use.needs, needed)
	t.guessed = t.guessed || k.known < needed
	t.inspectsKeys = t.inspectsKeys || needed > existence || k.known > existence
}

// copyIn creates k in the private keyspace. If its DUMP is unknown, it gets a stand-in: a dummy string that works for
// most scripts.
func (t *trial) copyIn(k *sweptKey) {
	use := t.useOf(k)
	if use.local {
		return
	}
	use.local = true
	t.sweep.charge(k)
	if !k.exists || k.vanished {
		return
	}
	name, zero := []byte(k.name), []byte("0")
	if k.known < wholeContent {
		t.prepare(k, []byte("set"), name, zero)
	} else {
		t.prepare(k, []byte("restore"), name, zero, k.content)
	}
	// Keep the key alive even if this node's clock is ahead of the shard leader's.
	if k.keyContent != nil && k.deadline > 0 {
		t.prepare(k, []byte("pexpireat"), name, decimal(max(k.deadline, t.sweep.engine.call.Now+1)))
	}
}

// prepare runs a setup command on k in the private keyspace, without the script seeing the reply.
func (t *trial) prepare(k *sweptKey, args ...[]byte) {
	e := t.sweep.engine
	t.scratch.Reset()
	c := &e.inner
	*c = cache.Call{
		Cmd: e.store.Table.Lookup(args[0]), Args: args, Keys: []cache.Key{e.key(args[1])},
		DB: int(k.db), Now: e.call.Now, Marks: e.marks, Reply: &t.scratch,
	}
	e.space.Do(c)
	if t.scratch.Failed(c.From, c.To) {
		t.exhausted = true
		t.stop()
	}
}

// finds reports whether a key exists at this point of the script.
func (t *trial) finds(k *sweptKey) bool {
	if int(k.number) >= len(t.uses) || !t.uses[k.number].local {
		return k.exists && !k.vanished
	}
	t.deleteIfEmptied(k)
	e := t.sweep.engine
	key := e.key([]byte(k.name))
	return e.space.Exists(int(k.db), &key, e.call.Now)
}

const (
	// maxTrialPage limits the keys per SCAN reply, unless SingleSweep.onePage is set. Lua's unpack takes only 8,000
	// values, and a script with a huge COUNT may rely on matches being rare.
	maxTrialPage = 4000

	// A trial's cursors are list positions plus firstTrialCursor. They have 14 digits, which Lua prints exactly.
	firstTrialCursor = 73_915_280_000_000
)

// scan answers KEYS or SCAN from the lists.
func (t *trial) scan(cmd *cache.Command, args [][]byte) {
	e := t.sweep.engine
	if hasCursor(cmd) && !t.acceptsOptions(cmd, args) {
		return
	}
	keys := t.list(scanQuery(e.db, cmd, args))
	if hasCursor(cmd) {
		keys, t.cursor = t.page(keys, args)
		e.reply.Array(2)
		e.reply.BulkInt(t.cursor)
	}
	e.spend(stepWork * len(keys))
	if gone := func(k *sweptKey) bool { return !t.finds(k) }; slices.ContainsFunc(keys, gone) {
		t.present = append(t.present[:0], keys...)
		keys = slices.DeleteFunc(t.present, gone)
	}
	e.reply.Array(len(keys))
	t.unread = keys
}

// nextName returns the name of the next key that the current scan has found.
func (t *trial) nextName() string {
	name := t.unread[0].name
	t.unread = t.unread[1:]
	return name
}

// acceptsOptions reports whether a SCAN has valid options. Otherwise it appends the error.
func (t *trial) acceptsOptions(cmd *cache.Command, args [][]byte) bool {
	e := t.sweep.engine
	t.command = resp.AppendCommand(t.command[:0], args[2:]...)
	if bytes.Equal(t.command, t.options) {
		return true
	}
	c := &cache.Call{Cmd: cmd, Args: slices.Clone(args), Reply: &e.reply}
	c.Args[1] = []byte("0")
	walk := cmd.Walk(e.space.Layout(), c)
	if !walk.Done() {
		t.options = append(t.options[:0], t.command...)
		return true
	}
	walk.Finish()
	return false
}

// list returns the keys in the view that matched q when the shards were asked.
func (t *trial) list(q keyQuery) []*sweptKey {
	keys, known := t.lists[q]
	if known {
		return keys
	}
	keys, known = t.sweep.lists[q]
	switch l := t.sweep.call.Layout; {
	case !known:
		t.missing = append(t.missing, q)
		t.retain(sweptKeyBytes + len(q.pattern))
	case t.has != nil:
		keys = slices.DeleteFunc(slices.Clone(keys), func(k *sweptKey) bool { return !t.has(k) })
	case t.byShard:
		keys = slices.SortedStableFunc(slices.Values(keys), func(a, b *sweptKey) int {
			return l.FirstSlot(l.Shard(int(a.slot))) - l.FirstSlot(l.Shard(int(b.slot)))
		})
	}
	t.lists[q] = keys
	t.listed += len(keys)
	return keys
}

// page returns the keys and the cursor for the reply to a SCAN.
func (t *trial) page(all []*sweptKey, args [][]byte) (keys []*sweptKey, next int64) {
	from, ok := cache.ParseInt(args[1])
	begins := ok && from == 0
	if !begins {
		from -= firstTrialCursor
	}
	if !ok || from < 0 || from > int64(len(all)) {
		t.needsAll = true
		t.stop()
	}
	keys = all[from:]
	count, left := scanCount(args[2:]), int64(len(keys))
	size := min(count, left, maxTrialPage)
	if t.sweep.onePage {
		size = left
	}
	t.shortened = size < left && count >= left
	// A simulated shard never finishes in the first call, because a real one may have more non-matching keys to scan.
	if size == left && !(t.shard && begins) {
		return keys, 0
	}
	return keys[:size], firstTrialCursor + from + size
}

// returnsCursor reports whether the reply has the cursor of an unfinished SCAN.
func (t *trial) returnsCursor() bool { return t.cursor != 0 && t.showsCursor(t.reply) }

func (t *trial) showsCursor(v resp.Value) bool {
	return v.Int == t.cursor || bytes.Contains(v.Text, decimal(t.cursor)) || slices.ContainsFunc(v.List, t.showsCursor)
}

func decimal[N int | int64](n N) []byte { return strconv.AppendInt(nil, int64(n), 10) }

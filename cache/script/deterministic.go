package script

import (
	"bytes"
	"cmp"
	"hash/crc64"
	"math"
	"slices"
	"strconv"

	"duva/cache"
	"duva/resp"
)

// A logged script is replayed on other nodes and after a restart. Some commands would reply differently there, because
// they depend on the process's hash seed, its memory, its settings or the reads that it has served. Logged scripts get
// deterministic versions of those commands instead.

// deterministicCommand runs a call so that its reply is the same on all replicas.
type deterministicCommand func(e *Engine, c *cache.Call)

// deterministicCommands has the replacement for each cache command whose normal reply is nondeterministic.
var deterministicCommands = map[string]deterministicCommand{
	"keys":                  sortedKeys,
	"scan":                  paged(deterministicScan),
	"randomkey":             paged(deterministicRandomKey),
	"zscan":                 paged((*Engine).scanAll),
	"hscan":                 paged((*Engine).runOnKeys),
	"sscan":                 paged((*Engine).runOnKeys),
	"cluster|getkeysinslot": keysInSlot,
	"memory|usage":          deterministicUsage,
	"object|encoding":       fromPortrait(func(p cache.ValueSummary, out *resp.Reply) { out.BulkString(p.Encoding) }),
	"object|refcount":       constant(1),
	"object|idletime":       unknownUsage,
	"object|freq":           unknownUsage,
	"memory|survey":         func(e *Engine, _ *cache.Call) { e.reply.Error("ERR " + errNondeterministic) },
}

// pagedLevel is the first feature level at which package cache itself pages a script's scans identically on all
// replicas.
const pagedLevel = 5

// paged returns a command that relies on package cache to be deterministic. Below pagedLevel, it calls the given
// command instead.
func paged(fallback deterministicCommand) deterministicCommand {
	return func(e *Engine, c *cache.Call) {
		if c.Below(pagedLevel) {
			fallback(e, c)
			return
		}
		c.Level = max(c.Level, pagedLevel) // the cache recognizes a logged call by its nonzero level
		e.runOnKeys(c)
	}
}

const errNondeterministic = "The reply of this command differs between replicas and after a restart, so a script that may write cannot use it. " +
	"Give the script the flag no-writes"

// listWork is the work charged to decode and sort one element of a reply.
const listWork cache.Work = 400

// unlimitedCount is a COUNT so large that a scan finishes in one call.
var unlimitedCount = []byte(strconv.Itoa(math.MaxInt64))

// decoded runs a call, and decodes and consumes its reply. If the call fails, ok is false and the error stays in
// e.reply.
func (e *Engine) decoded(c *cache.Call) (v resp.Value, ok bool) {
	e.runOnKeys(c)
	if e.reply.Failed(c.From, c.To) {
		return v, false
	}
	e.spend(e.reply.Len())
	v, _, _ = resp.Decode(e.reply.AppendTo(nil))
	e.reply.Reset()
	return v, true
}

// sortedNames runs a call whose reply lists keys, and returns them in ascending order.
func (e *Engine) sortedNames(c *cache.Call) (names resp.Value, ok bool) {
	names, ok = e.decoded(c)
	e.spend(listWork * len(names.List))
	slices.SortFunc(names.List, func(a, b resp.Value) int { return bytes.Compare(a.Text, b.Text) })
	return names, ok
}

// sortedKeys implements KEYS pattern.
func sortedKeys(e *Engine, c *cache.Call) {
	if names, ok := e.sortedNames(c); ok {
		e.reply.Value(names)
	}
}

// keysInSlot implements CLUSTER GETKEYSINSLOT slot count.
func keysInSlot(e *Engine, c *cache.Call) {
	count, valid := cache.ParseInt(c.Args[3])
	if valid && count >= 0 { // let the command reject an invalid count
		c.Args = append(c.Args[:3:3], unlimitedCount)
	}
	if names, ok := e.sortedNames(c); ok {
		names.List = names.List[:min(count, int64(len(names.List)))]
		e.reply.Value(names)
	}
}

// deterministicRandomKey implements RANDOMKEY.
func deterministicRandomKey(e *Engine, c *cache.Call) {
	c.Args = [][]byte{[]byte("KEYS"), []byte("*")}
	c.Cmd = e.store.Table.Find(c.Args)
	names, ok := e.decoded(c)
	switch {
	case !ok:
	case len(names.List) == 0:
		e.reply.Null()
	default:
		e.spend(listWork / 2 * len(names.List))
		e.reply.Bulk(slices.MinFunc(positioned(names.List, c.Seed), byPosition).name)
	}
}

// scanned is a key with its position in the order used by deterministicScan.
type scanned struct {
	position uint64 // doubles as a cursor; see cache.FirstScriptCursor
	name     []byte
}

var positionTable = crc64.MakeTable(crc64.ECMA)

// positioned assigns each key a position by hashing its name. Each seed gives a different order.
func positioned(names []resp.Value, seed uint64) []scanned {
	const mixer = 0x9e3779b97f4a7c15
	keys := make([]scanned, len(names))
	for i, name := range names {
		mixed := (crc64.Checksum(name.Text, positionTable) ^ seed*mixer) * mixer
		keys[i] = scanned{cache.FirstScriptCursor + mixed/(math.MaxUint64/cache.ScriptCursors+1), name.Text}
	}
	return keys
}

func byPosition(a, b scanned) int {
	if a.position != b.position {
		return cmp.Compare(a.position, b.position)
	}
	return bytes.Compare(a.name, b.name)
}

// iteration caches the keys of the running script's last SCAN.
type iteration struct {
	options string    // the database and the arguments after the cursor
	keys    []scanned // all matching keys, sorted by position
}

// deterministicScan implements SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]. A script's first call collects
// all matching keys. Each call returns COUNT of them, and the cursor is the position of the next key, so it stays valid
// in later scripts. Given a cursor from a normal SCAN, it returns all keys, because it cannot tell which ones the
// client has already seen.
func deterministicScan(e *Engine, c *cache.Call) {
	cursor, err := strconv.ParseUint(string(c.Args[1]), 10, 64)
	if err != nil {
		e.reply.Error("ERR invalid cursor")
		return
	}
	options := c.Args[2:]
	if name := strconv.Itoa(c.DB) + string(resp.AppendCommand(nil, options...)); cursor == 0 || name != e.scan.options {
		if len(options)%2 == 0 { // let the command reject an option without a value
			c.Args = slices.Concat(c.Args[:1], [][]byte{[]byte("0")}, options,
				[][]byte{[]byte("COUNT"), unlimitedCount})
		}
		all, ok := e.decoded(c)
		if !ok {
			return
		}
		e.spend(listWork * len(all.List[1].List))
		e.scan = iteration{name, positioned(all.List[1].List, 0)}
		slices.SortFunc(e.scan.keys, byPosition)
	}
	count := scanCount(options)
	if cursor != 0 && cursor < cache.FirstScriptCursor {
		count = math.MaxInt64
	}
	page, next := e.scan.page(cursor, count)
	e.reply.Array(2)
	e.reply.BulkInt(int64(next))
	e.reply.Array(len(page))
	for _, key := range page {
		e.reply.Bulk(key.name)
	}
}

// scanCount returns the COUNT in SCAN's options, which must be valid.
func scanCount(options [][]byte) int64 {
	count := int64(10)
	for pair := range slices.Chunk(options, 2) {
		if cache.Is(pair[0], "count") {
			count, _ = cache.ParseInt(pair[1])
		}
	}
	return count
}

// page returns about count keys starting at cursor, and the next cursor, or 0 at the end. Keys with the same position
// always go on the same page.
func (it *iteration) page(cursor uint64, count int64) (keys []scanned, next uint64) {
	from, _ := slices.BinarySearchFunc(it.keys, cursor, func(key scanned, cursor uint64) int {
		return cmp.Compare(key.position, cursor)
	})
	keys = it.keys[from:]
	for n := count; n < int64(len(keys)); n++ {
		if keys[n].position != keys[n-1].position {
			return keys[:n], keys[n].position
		}
	}
	return keys, 0
}

// scanAll runs ZSCAN as a single step that returns all members in sorted order, as it does for a small set. Paging
// through a large set would differ between nodes.
func (e *Engine) scanAll(c *cache.Call) {
	options, width := slices.Clone(c.Args[3:]), 2
	for at := 0; at < len(options) && !e.legacy; at += 2 { // drop NOSCORES, because sorting needs the scores
		if cache.Is(options[at], "noscores") {
			options, width, at = slices.Delete(options, at, at+1), 1, at-2
		}
	}
	c.Args = slices.Concat(c.Args[:2], [][]byte{[]byte("0")}, options, [][]byte{[]byte("COUNT"), unlimitedCount})
	reply, ok := e.decoded(c)
	if !ok {
		return
	}
	e.spend(2 * listWork * len(reply.List[1].List))
	score := func(pair []resp.Value) float64 {
		f, _ := strconv.ParseFloat(string(pair[1].Text), 64)
		return f
	}
	pairs := slices.SortedFunc(slices.Chunk(reply.List[1].List, 2), func(a, b []resp.Value) int {
		return cmp.Or(cmp.Compare(score(a), score(b)), bytes.Compare(a[0].Text, b[0].Text))
	})
	for i := range pairs {
		pairs[i] = pairs[i][:width]
	}
	reply.List[1].List = slices.Concat(pairs...)
	e.reply.Value(reply)
}

// fromPortrait returns a command that builds its reply from the key's cache.ValueSummary, a description that is the
// same on all replicas. The normal command runs first, to check the arguments and to handle a missing key.
func fromPortrait(reply func(cache.ValueSummary, *resp.Reply)) deterministicCommand {
	return func(e *Engine, c *cache.Call) {
		e.runOnKeys(c)
		if e.reply.Failed(c.From, c.To) {
			return
		}
		if p, exists := e.space.SummarizeSample(c, samplesOf(c)); exists {
			e.spend(p.Work)
			e.reply.Reset()
			reply(p, &e.reply)
		}
	}
}

// deterministicUsage implements MEMORY USAGE key [SAMPLES count]. It runs only the checks of the normal command, which
// would needlessly visit every block of a container.
func deterministicUsage(e *Engine, c *cache.Call) {
	row := *c.Cmd
	row.Run, c.Cmd = cache.CheckMemoryUsage, &row
	fromPortrait(func(p cache.ValueSummary, out *resp.Reply) { out.Int(int64(p.Bytes)) })(e, c)
}

// sampledLevel is the first feature level at which MEMORY USAGE and OBJECT ENCODING in a logged script read only a
// sample of a large value.
const sampledLevel = 6

// minSamples is the sample size, unless the SAMPLES option asks for more.
const minSamples = 64

// samplesOf returns how many elements a valid MEMORY USAGE or OBJECT ENCODING call samples, or 0 for all.
func samplesOf(c *cache.Call) int {
	n := int64(minSamples)
	if len(c.Args) > 3 {
		n, _ = cache.ParseInt(c.Args[len(c.Args)-1])
	}
	if n == 0 || c.Below(sampledLevel) {
		return 0
	}
	return int(min(max(n, minSamples), math.MaxInt32))
}

// constant returns a command that replies with n if its key exists, and with null otherwise.
func constant(n int64) deterministicCommand {
	return func(e *Engine, c *cache.Call) {
		if e.space.Exists(c.DB, &c.Keys[0], c.Now) {
			e.reply.Int(n)
		} else {
			e.reply.Null()
		}
	}
}

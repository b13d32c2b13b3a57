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

// A log repeats a script on other nodes, and after a restart. Some replies would differ there, because they depend on the hash key of the
// process, on its memory, on its settings or on the reads that it has served. A script that a log repeats gets steady replies instead.

// steadyCommand runs a call so that its reply follows from the content of the keys alone.
type steadyCommand func(e *Engine, c *cache.Call)

// steadyCommands has the commands of the cache whose usual reply is not steady.
var steadyCommands = map[string]steadyCommand{
	"keys":                  sortedKeys,
	"scan":                  paged(steadyScan),
	"randomkey":             paged(steadyRandomKey),
	"zscan":                 paged((*Engine).scanAll),
	"hscan":                 paged((*Engine).runOnKeys),
	"sscan":                 paged((*Engine).runOnKeys),
	"cluster|getkeysinslot": keysInSlot,
	"memory|usage":          steadyUsage,
	"object|encoding":       portrayed(func(p cache.Portrait, out *resp.Reply) { out.BulkString(p.Encoding) }),
	"object|refcount":       constant(1),
	"object|idletime":       unknownUsage,
	"object|freq":           unknownUsage,
	"memory|survey":         func(e *Engine, _ *cache.Call) { e.reply.Error("ERR " + errNotSteady) },
}

// pagedLevel is the first level on which the cache itself pages the scans of a script alike on all replicas.
const pagedLevel = 5

// paged returns a command that the cache keeps steady. earlier runs the calls below pagedLevel.
func paged(earlier steadyCommand) steadyCommand {
	return func(e *Engine, c *cache.Call) {
		if c.Below(pagedLevel) {
			earlier(e, c)
			return
		}
		c.Level = max(c.Level, pagedLevel) // the cache knows a call from a log by its level
		e.runOnKeys(c)
	}
}

const errNotSteady = "The reply of this command differs between replicas and after a restart, so a script that may write cannot use it. " +
	"Give the script the flag no-writes"

// listWork is the work for an element of a reply that is decoded and sorted.
const listWork cache.Work = 400

// everything is a COUNT that ends no scan.
var everything = []byte(strconv.Itoa(math.MaxInt64))

// decoded runs a call and takes its reply. If the call fails, ok is false and the reply stays.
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

// sortedKeys: KEYS pattern
func sortedKeys(e *Engine, c *cache.Call) {
	if names, ok := e.sortedNames(c); ok {
		e.reply.Value(names)
	}
}

// keysInSlot: CLUSTER GETKEYSINSLOT slot count
func keysInSlot(e *Engine, c *cache.Call) {
	count, valid := cache.ParseInt(c.Args[3])
	if valid && count >= 0 { // otherwise the command fails
		c.Args = append(c.Args[:3:3], everything)
	}
	if names, ok := e.sortedNames(c); ok {
		names.List = names.List[:min(count, int64(len(names.List)))]
		e.reply.Value(names)
	}
}

// steadyRandomKey: RANDOMKEY
func steadyRandomKey(e *Engine, c *cache.Call) {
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

// scanned is a key with its position in the order of steadyScan.
type scanned struct {
	position uint64 // a cursor: see cache.FirstScriptCursor
	name     []byte
}

var positionTable = crc64.MakeTable(crc64.ECMA)

// positioned gives keys their positions. Each seed leads to another order.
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

// iteration is the last SCAN of the script that runs.
type iteration struct {
	options string    // the database and the arguments behind the cursor
	keys    []scanned // all that match, in their order
}

// steadyScan: SCAN cursor [MATCH pattern] [COUNT count] [TYPE type]. The first step of a script finds all keys that match. Each step
// returns COUNT of them, and its cursor is the position of the next one. So the cursor stays valid in later scripts. For a cursor of the
// usual SCAN, the step returns all keys, because it cannot tell which of them the client has seen.
func steadyScan(e *Engine, c *cache.Call) {
	cursor, err := strconv.ParseUint(string(c.Args[1]), 10, 64)
	if err != nil {
		e.reply.Error("ERR invalid cursor")
		return
	}
	options := c.Args[2:]
	if name := strconv.Itoa(c.DB) + string(resp.AppendCommand(nil, options...)); cursor == 0 || name != e.scan.options {
		if len(options)%2 == 0 { // otherwise the command fails
			c.Args = slices.Concat(c.Args[:1], [][]byte{[]byte("0")}, options, [][]byte{[]byte("COUNT"), everything})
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

// scanCount returns the COUNT among the valid options of SCAN.
func scanCount(options [][]byte) int64 {
	count := int64(10)
	for pair := range slices.Chunk(options, 2) {
		if cache.Is(pair[0], "count") {
			count, _ = cache.ParseInt(pair[1])
		}
	}
	return count
}

// page returns the keys from a position on, and the position of the next one, or 0 at the end. It never separates equal positions.
func (it *iteration) page(cursor uint64, count int64) (keys []scanned, next uint64) {
	from, _ := slices.BinarySearchFunc(it.keys, cursor, func(key scanned, cursor uint64) int { return cmp.Compare(key.position, cursor) })
	keys = it.keys[from:]
	for n := count; n < int64(len(keys)); n++ {
		if keys[n].position != keys[n-1].position {
			return keys[:n], keys[n].position
		}
	}
	return keys, 0
}

// scanAll runs ZSCAN as a single step that returns all members in their order, as it does for a small set. The steps through a large
// set differ between nodes.
func (e *Engine) scanAll(c *cache.Call) {
	options, width := slices.Clone(c.Args[3:]), 2
	for at := 0; at < len(options) && !e.legacy; at += 2 { // the order needs the scores
		if cache.Is(options[at], "noscores") {
			options, width, at = slices.Delete(options, at, at+1), 1, at-2
		}
	}
	c.Args = slices.Concat(c.Args[:2], [][]byte{[]byte("0")}, options, [][]byte{[]byte("COUNT"), everything})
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

// portrayed returns a command that describes its key. The usual command checks the arguments, and answers if there is no key.
func portrayed(reply func(cache.Portrait, *resp.Reply)) steadyCommand {
	return func(e *Engine, c *cache.Call) {
		e.runOnKeys(c)
		if e.reply.Failed(c.From, c.To) {
			return
		}
		if p, exists := e.space.PortraySample(c, samplesOf(c)); exists {
			e.spend(p.Work)
			e.reply.Reset()
			reply(p, &e.reply)
		}
	}
}

// steadyUsage: MEMORY USAGE key [SAMPLES count]. The usual command would visit each block of a container in vain.
func steadyUsage(e *Engine, c *cache.Call) {
	row := *c.Cmd
	row.Run, c.Cmd = cache.CheckMemoryUsage, &row
	portrayed(func(p cache.Portrait, out *resp.Reply) { out.Int(int64(p.Bytes)) })(e, c)
}

// sampledLevel is the first level on which MEMORY USAGE and OBJECT ENCODING read only a sample of a large value.
const sampledLevel = 6

// leastSamples is the size of that sample, unless the option SAMPLES asks for more.
const leastSamples = 64

// samplesOf returns the number of elements that a valid call of one of these commands reads; 0: all.
func samplesOf(c *cache.Call) int {
	n := int64(leastSamples)
	if len(c.Args) > 3 {
		n, _ = cache.ParseInt(c.Args[len(c.Args)-1])
	}
	if n == 0 || c.Below(sampledLevel) {
		return 0
	}
	return int(min(max(n, leastSamples), math.MaxInt32))
}

// constant returns a command that replies with the same number for each key that exists.
func constant(n int64) steadyCommand {
	return func(e *Engine, c *cache.Call) {
		if e.space.Exists(c.DB, &c.Keys[0], c.Now) {
			e.reply.Int(n)
		} else {
			e.reply.Null()
		}
	}
}

package script

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"

	"duva/resp"
)

// A SingleSweep lists, reads and writes keys by sending scripts to the shards, each with an anchor key that routes it;
// see anchor.go. That way these requests wait for a leader, are forwarded and are logged like any other script, and
// they can select a database. Each of them copes with a shard that has split since the request was planned.

// Estimates of a sweep's memory use.
const (
	sweptKeyBytes  = 112 // per key, in the tables of the sweep and its trial
	copiedKeyBytes = 208 // extra, per key that is read or copied into a trial
	sweptCopies    = 4   // per byte of a name or value
)

// Limits on requests. Whatever doesn't fit goes into later requests.
const (
	maxSweepWave     = 16 // concurrent requests
	maxRequestKeys   = 2048
	maxRequestGroups = 256 // see writeScript; each key of readScript counts as one
	maxRequestBytes  = 128 << 10
)

// listScript lists keys. Its arguments are a memory budget (room) and the three fields of each keyQuery. It returns
// whether all keys fit in the budget, and a list of pages for each query that it started. A page is two strings: the
// concatenated names, and their space-separated lengths. One reply element per name would use many times more memory.
var listScript = fmt.Appendf(nil, `local room, lists = tonumber(ARGV[1]), {}
for i = 2, #ARGV, 3 do
	local pages, sizes, cursor, kind = {}, {}, '0', {}
	if ARGV[i + 2] ~= '' then kind = {'type', string.sub(ARGV[i + 2], 2)} end
	lists[#lists + 1] = pages
	redis.call('select', ARGV[i])
	repeat
		local page = redis.call('scan', cursor, 'match', ARGV[i + 1], 'count', 1000, unpack(kind))
		local keys, n = page[2], 0
		while n < #keys and (n == 0 or room >= 0) do
			n = n + 1
			sizes[n] = #keys[n]
			room = room - %d - %d * sizes[n]
		end
		if n > 0 then
			pages[#pages + 1] = {table.concat(keys, '', 1, n), table.concat(sizes, ' ', 1, n)}
			if room < 0 then return {0, lists} end
		end
		cursor = page[1]
	until cursor == '0'
end
return {1, lists}`, sweptKeyBytes, sweptCopies)

// keyFunctions is the Lua prelude shared by readScript and writeScript.
const keyFunctions = `local selected
local function choose(db)
	if db ~= selected then redis.call('select', db) end
	selected = db
end
local function failed(reply) return type(reply) == 'table' and reply.err end
local function moved(reply) return failed(reply) == 'ERR ` + errNotLocal + `' end
`

// readScript reads keys. Its arguments are the questions, a memory budget (room), and each key's database, name and
// wantedWord. It returns one row per key until the budget runs out: the type, the expiration time, and optionally the
// memory cost, the content and whether the content is a DUMP. The row is empty if the key has moved to another shard.
// TYPE needs pcall because it fails for a missing key that has an origin.
var readScript = fmt.Appendf(nil, `%slocal room, rows = tonumber(ARGV[at]), {}
for i = at + 1, #ARGV, 3 do
	choose(ARGV[i])
	local key, wanted, row = ARGV[i + 1], ARGV[i + 2], {'none', -2}
	local kind = redis.pcall('type', key)
	if moved(kind) then
		row = {}
	elseif kind.ok and kind.ok ~= 'none' then
		row = {kind.ok, redis.call('pexpiretime', key)}
		if wanted ~= 'type' then
			local answered = wanted == 'answers' and large(key, kind.ok) and answers(key, kind.ok, #questions)
			row[3] = %d * (answered and #answered or bytes(key, kind.ok))
			room = room - row[3]
			if room < 0 then break end
			row[4] = answered or redis.call('dump', key)
			row[5] = answered and 0 or 1
		end
	end
	rows[#rows + 1] = row
end
return rows`, keyFunctions+questionFunctions()+sizeFunctions(), sweptCopies)

// wantedWord encodes a detail for readScript.
func wantedWord(wanted detail) string {
	switch {
	case wanted == wholeContent:
		return "dump"
	case wanted > typeAndTTL:
		return "answers"
	}
	return "type"
}

// writeScript applies writes to keys that are still in their expected state. Its arguments are the questions, followed
// by groups of keys that get the same writes. A group consists of the database, the expected state, the number of
// answers in that state (or 0), the key count, the write count, the key names, and the writes, each preceded by its
// word count. The script returns one status letter per key; see keyWritten. If a write fails, it returns an array with
// the error instead.
var writeScript = []byte(keyFunctions + questionFunctions() + writeFunctions() + `
local function check(key, expected, asked)
	local kind = redis.pcall('type', key)
	if moved(kind) then return 'm' end
	if failed(kind) or kind.ok == 'none' then return 'v' end
	local state = string.format('%s %.0f ', kind.ok, redis.call('pexpiretime', key))
	if #expected > #state then
		state = state .. redis.sha1hex(asked == '0' and redis.call('dump', key) or answers(key, kind.ok, asked) or '')
	end
	return state == expected and 'w' or 'c'
end
local args, letters, done = ARGV, {}, 0
while at <= #args do
	choose(args[at])
	local expected, asked = args[at + 1], args[at + 2]
	local keys, count, names = tonumber(args[at + 3]), tonumber(args[at + 4]), at + 4
	for i = 1, keys do letters[done + i] = expected == '' and 'w' or check(args[names + i], expected, asked) end
	at = names + keys + 1
	for n = 1, count do
		local write, last = writes[args[at + 1]], at + args[at]
		for i = 1, keys do
			if letters[done + i] == 'w' then
				local reply = write(args[names + i], unpack(args, at + 2, last))
				if reply == 0 then
					if n == 1 and expected == '' then letters[done + i] = 'v' end
				elseif reply ~= 1 and failed(reply) then
					if not moved(reply) then return {reply} end
					letters[done + i] = 'm'
				end
			end
		end
		at = last + 1
	end
	done = done + keys
end
return table.concat(letters)`)

// The status letters that writeScript returns.
const (
	keyWritten  = 'w'
	keyVanished = 'v'
	keyChanged  = 'c'
	keyMoved    = 'm' // to another shard
)

// writeFunctions returns Lua code for a table with one function per write. If the script computed command names
// instead, the node might have to collect server state for it; see Needs.
func writeFunctions() string {
	var text strings.Builder
	text.WriteString("local writes = {}\n")
	for _, name := range repeatableWrites {
		fmt.Fprintf(&text, "writes.%s = function(...) return redis.pcall('%[1]s', ...) end\n", name)
	}
	return text.String()
}

type requestKind uint8

const (
	listKeys requestKind = iota
	readKeys
	writeKeys
	runCall // the client's own script
)

// request is one script call that a SingleSweep sends to a shard.
type request struct {
	kind  requestKind
	alone bool // its share of the memory budget was too small, so it runs alone with all of it

	from, end int         // slot range, for listKeys
	queries   []keyQuery  // for listKeys
	keys      []*sweptKey // for readKeys and writeKeys
	args      [][]byte    // for runCall
}

func (s *SingleSweep) requestLists(queries []keyQuery) {
	s.queries = append(s.queries, queries...)
	for _, q := range queries {
		s.lists[q] = nil
	}
	for _, shard := range s.shards {
		s.requests = append(s.requests, request{kind: listKeys, from: shard.from, end: shard.end, queries: queries})
	}
}

// requestKeys fetches the key details that trial t was missing. A wrong guess can end a trial at its first unknown key,
// which would take one trial per key. So from the second fetch on, the same detail is fetched for all listed keys. That
// excludes answers to new questions, which may concern only one key.
func (s *SingleSweep) requestKeys(t *trial) {
	var keys []*sweptKey
	want := func(k *sweptKey, d detail) {
		if k.known >= d {
			return
		}
		if k.wanted <= k.known {
			keys = append(keys, k)
			s.charge(k)
		}
		k.wanted = max(k.wanted, d)
	}
	maxDetail := noDetail
	for _, k := range t.usedKeys {
		needs := t.useOf(k).needs
		want(k, needs)
		if k.exists && k.known < needs && (needs <= s.asked || needs == wholeContent) {
			maxDetail = max(maxDetail, needs)
		}
	}
	if s.asked != noDetail {
		for k := range s.withListed(nil) {
			want(k, maxDetail)
		}
	}
	s.asked = s.allAnswers()
	s.exceeded = s.exceeded || s.held > s.room
	if s.exceeded {
		return
	}
	s.requestFor(readKeys, keys)
}

// requestFor queues requests for keys, batched by shard.
func (s *SingleSweep) requestFor(kind requestKind, keys []*sweptKey) {
	type filling struct{ place, groups, bytes int }
	open := map[int]*filling{}
	for _, k := range keys {
		shard := s.call.Layout.Shard(int(k.slot))
		f := open[shard]
		if f == nil || f.bytes > maxRequestBytes || f.groups == maxRequestGroups ||
			len(s.requests[f.place].keys) == maxRequestKeys {
			f = &filling{place: len(s.requests)}
			open[shard] = f
			s.requests = append(s.requests, request{kind: kind})
		}
		r := &s.requests[f.place]
		if kind == readKeys || len(r.keys) == 0 || !s.chosen.sameGroup(r.keys[len(r.keys)-1], k) {
			f.groups++
		}
		r.keys = append(r.keys, k)
		f.bytes += len(k.name)
		// Count the writes for every key, because the shard runs them once per key, even within a group.
		if kind == writeKeys {
			for w := s.chosen.useOf(k).writes; w != nil; w = w.earlier {
				f.bytes += w.size()
			}
		}
	}
}

// sameGroup reports whether two keys can share a group of writeScript.
func (t *trial) sameGroup(a, b *sweptKey) bool {
	first, second := *t.useOf(a), *t.useOf(b)
	return a.db == b.db && max(first.needs, second.needs) == existence && first.writes.equal(second.writes)
}

// Privileged reports whether the pending requests run with all permissions. That is safe because the trial checks the
// user's permissions.
func (s *SingleSweep) Privileged() bool { return len(s.requests) > 0 && s.requests[0].kind != runCall }

// Part returns the i-th pending command, or nil if there is none that can run concurrently with those before it.
func (s *SingleSweep) Part(i int) [][]byte {
	if i >= min(len(s.requests), maxSweepWave) {
		return nil
	}
	if i > 0 && (s.requests[0].alone || s.requests[i].alone || s.overloads(i)) {
		return nil
	}
	r, room := s.requests[i], min(s.room, cmp.Or(s.Allowance, s.room))-s.held
	if r.kind == listKeys {
		room = min(room, s.listRoom-s.listed)
	}
	if !r.alone {
		room /= int64(min(len(s.requests), maxSweepWave))
	}
	eval := func(text []byte, anchor string, slot int) [][]byte {
		return WithAnchor([][]byte{[]byte("eval"), text, nil}, []byte(anchor+s.call.Layout.TagFor(slot)))
	}
	args := r.args
	switch r.kind {
	case listKeys:
		if s.purge {
			room = min(room, maxPurgeRoom)
		}
		args = append(eval(listScript, askAnchor, r.from), decimal(room))
		for _, q := range r.queries {
			args = append(args, decimal(q.db), []byte(q.pattern), []byte(q.kind))
		}
	case readKeys:
		args = append(s.appendQuestions(eval(readScript, askAnchor, int(r.keys[0].slot))), decimal(room))
		for _, k := range r.keys {
			args = append(args, decimal(int(k.db)), []byte(k.name), []byte(wantedWord(k.wanted)))
		}
	case writeKeys:
		args = s.appendQuestions(eval(writeScript, writeAnchor, int(r.keys[0].slot)))
		for keys := r.keys; len(keys) > 0; {
			n := 1
			for n < len(keys) && s.chosen.sameGroup(keys[0], keys[n]) {
				n++
			}
			args = s.chosen.appendWrites(args, keys[:n])
			keys = keys[n:]
		}
	}
	return args
}

// overloads reports whether adding request i would make the concurrent requests write more than maxRequestKeys keys.
// Shards share CPU cores, so larger waves would delay other clients, as well as the sweep's own writes, which fail if
// they wait too long for their log.
func (s *SingleSweep) overloads(i int) bool {
	if s.requests[i].kind != writeKeys {
		return false
	}
	keys := 0
	for _, r := range s.requests[:i+1] {
		keys += len(r.keys)
	}
	return keys > maxRequestKeys
}

// appendWrites appends the arguments of writeScript for a group.
func (t *trial) appendWrites(args [][]byte, group []*sweptKey) [][]byte {
	k, expected, asked := group[0], []byte{}, 0
	if t.useOf(k).needs >= typeAndTTL {
		expected = fmt.Appendf(expected, "%s %d ", k.kind, k.deadline)
	}
	if t.useOf(k).needs > typeAndTTL {
		expected = append(expected, Digest(k.content)...)
	}
	if k.hasStandIn() {
		asked = int(k.known - typeAndTTL)
	}
	var writes [][][]byte
	for w := t.useOf(k).writes; w != nil; w = w.earlier {
		writes = append(writes, w.words())
	}
	args = append(args, decimal(int(k.db)), expected, decimal(asked), decimal(len(group)), decimal(len(writes)))
	args = slices.Grow(args, len(group)+1+len(writes[0]))
	for _, k := range group {
		args = append(args, []byte(k.name))
	}
	for _, words := range slices.Backward(writes) {
		args = append(append(args, decimal(len(words))), words...)
	}
	return args
}

// Skip is called instead of Add for a part that did not run. It requeues the part.
func (s *SingleSweep) Skip() { s.requests = append(s.requests[1:], s.requests[0]) }

// Add records the reply to the next part. If it returns false, the caller must not send any more parts.
func (s *SingleSweep) Add(reply resp.Value) bool {
	r := s.requests[0]
	s.requests = s.requests[1:]
	switch {
	case strings.HasPrefix(reply.Err(), "ERR "+errSomeKeys) && s.call.Plan.Sweep != nil:
		// A leader that has not reached singleSweepLevel yet refuses the first scan, before the script has used a key.
		s.end(inEachShard, nil)
		return false
	case r.kind == runCall:
		s.Outcome.reply = reply
	case reply.Err() != "":
		s.Outcome.Fault = reply.Err()
		s.Outcome.Wrote = s.Outcome.Wrote || r.kind == writeKeys && mayHaveRun(reply.Err())
		return false
	case r.kind == writeKeys:
		s.addWriteStatuses(r, reply)
	case len(reply.List) != 2 || reply.List[0].Kind != resp.KindInt || reply.List[1].Err() != "":
		s.exceeded = true // the request has run out of steps or memory
		s.listFailed = s.listFailed || r.kind == listKeys
	case r.kind == listKeys && s.purge && reply.List[1].List[0].Int == 0: // the keys exceed maxPurgeRoom
		s.end(inEachShard, nil)
		return false
	case r.kind == listKeys:
		s.addLists(r, int(reply.List[0].Int), reply.List[1].List)
	default:
		s.addRows(r, reply.List[1].List)
	}
	return true
}

// mayHaveRun reports whether a script that failed with errText may have started running.
func mayHaveRun(errText string) bool {
	return strings.HasPrefix(errText, "UNKNOWN") || strings.HasPrefix(errText, "ERR")
}

// addLists records the result of listScript from a shard whose slots stop before end.
func (s *SingleSweep) addLists(r request, end int, result []resp.Value) {
	// If the shard has split, list its other half before any retries, so that every shard is asked before memory runs
	// out.
	if end < r.end {
		at := slices.IndexFunc(s.requests, func(r request) bool { return r.alone })
		if at < 0 {
			at = len(s.requests)
		}
		s.requests = slices.Insert(s.requests, at, request{kind: listKeys, from: end, end: r.end, queries: r.queries})
		r.end = end
	}
	for i, pages := range result[1].List {
		for _, page := range pages.List {
			s.addPage(r.queries[i], page.List[0].Text, page.List[1].Text)
		}
	}
	if result[0].Int == 0 {
		s.repeatAlone(r)
	}
}

// addPage records one page from listScript.
func (s *SingleSweep) addPage(q keyQuery, names, sizes []byte) {
	list, before := s.lists[q], s.held
	for digits := range bytes.SplitSeq(sizes, []byte(" ")) {
		size, _ := resp.ParseInt(digits)
		k := s.key(q.db, names[:size])
		names = names[size:]
		if !k.exists {
			k.keyContent = nil
			k.known, k.wanted = existence, noDetail
			k.exists = true
		}
		k.listed = true
		list = append(list, k)
		s.held += 8 // a pointer
	}
	s.lists[q] = list
	s.listed += s.held - before
}

// repeatAlone retries a request that ran out of memory, with the whole budget. If it already had that, the sweep has
// exceeded its limits.
func (s *SingleSweep) repeatAlone(r request) {
	s.exceeded = s.exceeded || r.alone
	r.alone = true
	s.requests = append(s.requests, r)
}

// addRows records the result of readScript.
func (s *SingleSweep) addRows(r request, rows []resp.Value) {
	var moved []*sweptKey
	for i, row := range rows {
		k, fields := r.keys[i], row.List
		if len(fields) == 0 {
			moved = append(moved, k)
			continue
		}
		if k.keyContent != nil {
			s.held -= k.bytes
		}
		k.keyContent = &keyContent{kind: string(fields[0].Text), deadline: fields[1].Int}
		k.exists = k.kind != "none"
		k.known = wholeContent
		if len(fields) > 2 {
			k.bytes, k.content = fields[2].Int, fields[3].Text
			s.held += k.bytes
			if fields[4].Int == 0 {
				k.known = s.allAnswers()
			}
		} else if k.exists {
			k.known = typeAndTTL
		}
	}
	s.requestFor(readKeys, moved)
	r.keys = r.keys[len(rows):]
	if len(r.keys) > 0 {
		s.repeatAlone(r)
	}
}

// addWriteStatuses records the result of writeScript. The first key is in the anchor's slot and cannot have moved, so
// every request makes progress.
func (s *SingleSweep) addWriteStatuses(r request, reply resp.Value) {
	if len(reply.List) > 0 { // a write has failed
		s.Outcome.Fault = reply.List[0].Err()
		s.Outcome.Wrote = true
		return
	}
	var moved []*sweptKey
	for i, letter := range reply.Text {
		switch letter {
		case keyWritten:
			s.Outcome.Wrote = true
		case keyVanished:
			r.keys[i].vanished = true
			s.vanished = true
		case keyChanged:
			s.Outcome.Fault = cmp.Or(s.Outcome.Fault, errSweepChanged)
		case keyMoved:
			moved = append(moved, r.keys[i])
		}
	}
	s.requestFor(writeKeys, moved)
}

package script

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"

	"duva/cache"
	"duva/resp"
)

// A trial (a dry run of a SingleSweep) avoids copying a large value for a command that needs only a small part of it.
// Instead, it puts a dummy value (a stand-in) in the key's place, and sends the shard a question: a read from which the
// command's reply can be derived.
//
//	HGET k f     ->   HGET k f
//	SREM k a b   ->   SISMEMBER k a, SISMEMBER k b
//
// A script usually treats all its keys alike, so a sweep has one list of questions, and each key holds the answers to a
// prefix of that list. Like a DUMP, a key's answers describe a single instant. If they cannot determine a reply
// exactly, the whole value is copied.

// Limits on questions. If one of the first four is exceeded, the whole value is copied instead. The last two define a
// small value, which is always copied, because questions about it would cost more than the copy.
const (
	maxQuestions      = 32 // the bits of a questionSet
	maxQuestionBytes  = 1024
	maxQuestionTrials = 10 // each new question may take another round trip
	maxAnswerElements = 128

	smallValueElements = 32
	smallValueBytes    = 1024
)

// kindOfReads maps each read that can be a question to the key type that it applies to. All of them are deterministic.
var kindOfReads = map[string]string{
	"strlen": "string", "xlen": "stream",
	"llen": "list", "lindex": "list", "lrange": "list",
	"scard": "set", "sismember": "set", "smismember": "set",
	"hlen": "hash", "hexists": "hash", "hget": "hash", "hmget": "hash",
	"zcard": "zset", "zscore": "zset", "zcount": "zset", "zlexcount": "zset",
	"zrange": "zset", "zrevrange": "zset", "zrangebyscore": "zset",
}

// sizeReads maps each collection type to the command that counts its elements.
var sizeReads = map[string]string{"list": "llen", "set": "scard", "hash": "hlen", "zset": "zcard", "stream": "xlen"}

// removals maps a write to the read from which its reply can be derived.
var removals = map[string]struct {
	read   string
	byName bool // each argument names an element, and is a question of its own
}{
	"srem": {"sismember", true}, "hdel": {"hexists", true}, "zrem": {"zscore", true},
	"zremrangebyscore": {"zcount", false}, "zremrangebylex": {"zlexcount", false},
}

// question is a read without its key.
type question struct {
	read      string
	arguments [][]byte
}

// questionSet is a bitmask of indexes into SingleSweep.questions.
type questionSet uint32

func (set questionSet) has(place int) bool { return set&(1<<place) != 0 }

// questionFunctions returns Lua code that parses the output of appendQuestions from ARGV, and leaves "at" pointing past
// it. It defines "answers", which returns a key's answers to the first count questions in RESP, or nil if one is too
// long or an error.
func questionFunctions() string {
	var text strings.Builder
	text.WriteString("local reads = {}\n")
	// With a computed command name, the script would count as one that writes.
	for _, name := range slices.Sorted(maps.Keys(kindOfReads)) {
		fmt.Fprintf(&text, "function reads.%s(...) return redis.pcall('%[1]s', ...) end\n", name)
	}
	return text.String() + fmt.Sprintf(`local questions, at = {}, 2
for i = 1, ARGV[1] do
	questions[i] = {unpack(ARGV, at + 1, at + ARGV[at])}
	at = at + ARGV[at] + 1
end
local function encode(v)
	if not v then return '$-1\r\n' end
	if type(v) == 'number' then return ':' .. v .. '\r\n' end
	if type(v) == 'string' then return '$' .. #v .. '\r\n' .. v .. '\r\n' end
	if v.err or #v > %d then return nil end
	for i = 1, #v do v[i] = encode(v[i]) end
	return '*' .. #v .. '\r\n' .. table.concat(v)
end
local function answers(key, kind, count)
	local all = {}
	for i = 1, count do
		local q = questions[i]
		all[i] = encode(q[1] == kind and reads[q[2]](key, unpack(q, 3)))
		if not all[i] then return nil end
	end
	return table.concat(all)
end
`, maxAnswerElements)
}

// sizeFunctions returns Lua code that defines "large", which reports whether a key is big enough for questions to pay
// off. It counts elements first, because MEMORY USAGE is slower on large values.
func sizeFunctions() string {
	var text strings.Builder
	text.WriteString("local sizes = {}\n")
	for _, kind := range slices.Sorted(maps.Keys(sizeReads)) {
		fmt.Fprintf(&text, "sizes.%s = reads.%s\n", kind, sizeReads[kind])
	}
	return text.String() + fmt.Sprintf(`local function bytes(key, kind)
	return kind == 'string' and redis.call('strlen', key) or redis.call('memory', 'usage', key)
end
local function large(key, kind) return sizes[kind] and sizes[kind](key) > %d or bytes(key, kind) > %d end
`, smallValueElements, smallValueBytes)
}

// appendQuestions appends the number of questions, then each one's word count, key type, command and arguments.
func (s *SingleSweep) appendQuestions(args [][]byte) [][]byte {
	args = append(args, decimal(len(s.questions)))
	for _, q := range s.questions {
		args = append(args, decimal(2+len(q.arguments)), []byte(kindOfReads[q.read]), []byte(q.read))
		args = append(args, q.arguments...)
	}
	return args
}

// allAnswers returns the level of detail at which a key has answers to all current questions.
func (s *SingleSweep) allAnswers() detail { return typeAndTTL + detail(len(s.questions)) }

// ask finds or adds a question. It returns a set with just that question, and the level of detail that includes its
// answer. If adding it would exceed a limit, ask returns wholeContent.
func (s *SingleSweep) ask(read string, arguments ...[]byte) (questionSet, detail) {
	place := slices.IndexFunc(s.questions, func(q question) bool {
		return q.read == read && slices.EqualFunc(q.arguments, arguments, bytes.Equal)
	})
	if place < 0 {
		place = len(s.questions)
		if place == maxQuestions || s.trials >= maxQuestionTrials ||
			len(resp.AppendCommand(nil, arguments...)) > maxQuestionBytes {
			return 0, wholeContent
		}
		q := question{read: read}
		for _, argument := range arguments {
			q.arguments = append(q.arguments, bytes.Clone(argument))
		}
		s.questions = append(s.questions, q)
	}
	return 1 << place, typeAndTTL + detail(place+1)
}

// questionsFor returns the questions, if any, that determine the reply to cmd on k, and the detail that cmd needs.
func (t *trial) questionsFor(k *sweptKey, cmd *cache.Command, args [][]byte) (asked questionSet, needed detail) {
	s, read := t.sweep, cmd.Name
	removal, removes := removals[cmd.Name]
	if removes {
		read = removal.read
	}
	switch kind := kindOfReads[read]; {
	case kind == "", s.engine.reply.Proto == 3:
		return 0, wholeContent
	// A key that no scan returned is probably an index of the scanned keys, and would need a question for each.
	case !k.listed:
		return 0, wholeContent
	case k.hasStandIn() && k.kind != kind && kind == "string":
		return 0, wholeContent
	case k.hasStandIn() && k.kind != kind: // the stand-in gives the same WRONGTYPE error
		return 0, typeAndTTL
	case read == sizeReads[kind]:
		return s.ask(read)
	}
	for place, q := range s.questions {
		// An earlier removal from this key may have changed the answer.
		if t.useOf(k).removed.has(place) && !(removal.byName && q.read == read) {
			return 0, wholeContent
		}
	}
	if !removal.byName {
		return s.ask(read, args[2:]...)
	}
	for _, name := range args[2:] {
		one, answered := s.ask(read, name)
		asked |= one
		needed = max(needed, answered)
	}
	return asked, needed
}

// answer replaces the reply that cmd got from k's stand-in with the one derived from k's answers.
func (t *trial) answer(k *sweptKey, cmd *cache.Command, asked questionSet) {
	reply, use := &t.sweep.engine.reply, t.useOf(k)
	reply.Reset()
	switch {
	case cmd.Flags&cache.Write != 0:
		count := k.elements(asked &^ use.removed)
		if count > 0 {
			use.removed |= asked
		}
		reply.Int(count)
	case cmd.Name == sizeReads[k.kind]:
		reply.Int(k.elements(asked) - k.elements(use.removed))
	default:
		reply.Value(k.answers(asked)[0])
	}
}

// deleteIfEmptied deletes k's stand-in if the script has removed its last element. This is deferred until the key's
// next use, so that a removal alone does not depend on the size of a frequently changing key.
func (t *trial) deleteIfEmptied(k *sweptKey) {
	removed := t.useOf(k).removed
	if removed == 0 {
		return
	}
	size, needed := t.sweep.ask(sizeReads[k.kind])
	t.use(k, needed)
	if k.known >= needed && k.elements(size) == k.elements(removed) {
		t.prepare(k, []byte("del"), []byte(k.name))
	}
}

// answers returns k's answers to the questions in asked, which it must have.
func (k *sweptKey) answers(asked questionSet) (replies []resp.Value) {
	for rest := k.content; asked != 0; asked >>= 1 {
		reply, length, _ := resp.Decode(rest)
		rest = rest[length:]
		if asked.has(0) {
			replies = append(replies, reply)
		}
	}
	return replies
}

// elements returns the total number of elements that the questions in asked found.
func (k *sweptKey) elements(asked questionSet) (count int64) {
	for _, reply := range k.answers(asked) {
		if reply.Kind == resp.KindInt {
			count += reply.Int
		} else if !reply.Null { // a score
			count++
		}
	}
	return count
}

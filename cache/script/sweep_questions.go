package script

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"duva/cache"
	"duva/resp"
)

// A trial does not copy a large value for a command that needs only a little of it. It asks the shard a question
// instead, which is a read that tells the reply:
//
//	HGET k f     ->   HGET k f
//	SREM k a b   ->   SISMEMBER k a, SISMEMBER k b
//
// A script usually treats its keys alike, so a sweep has one list of questions, and a key has the answers to its
// beginning. They describe one moment, like a DUMP. Whatever they cannot tell exactly needs wholeContent.

// A value is copied beyond these limits, and below the last two, because questions would then cost more.
const (
	maxQuestions      = 32 // the bits of a questionSet
	maxQuestionBytes  = 1024
	maxQuestionTrials = 10 // each new question may take another round trip
	maxAnswerElements = 128

	smallValueElements = 32
	smallValueBytes    = 1024
)

// kindOfReads has the reads that can be questions, with the type of their keys. All replicas reply alike.
var kindOfReads = map[string]string{
	"strlen": "string", "xlen": "stream",
	"llen": "list", "lindex": "list", "lrange": "list",
	"scard": "set", "sismember": "set", "smismember": "set",
	"hlen": "hash", "hexists": "hash", "hget": "hash", "hmget": "hash",
	"zcard": "zset", "zscore": "zset", "zcount": "zset", "zlexcount": "zset",
	"zrange": "zset", "zrevrange": "zset", "zrangebyscore": "zset",
}

// sizeReads has the read that counts the elements of each type.
var sizeReads = map[string]string{"list": "llen", "set": "scard", "hash": "hlen", "zset": "zcard", "stream": "xlen"}

// removals has the writes whose replies follow from a read.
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

// questionSet has a bit for each place in SingleSweep.questions.
type questionSet uint32

func (set questionSet) has(place int) bool { return set&(1<<place) != 0 }

// questionFunctions returns Lua that takes the result of appendQuestions from ARGV, and sets "at" behind it. Its
// function "answers" returns the replies of a key to the first questions in RESP, or nil if one is long or an error.
func questionFunctions() string {
	text := "local reads = {}\n"
	for _, name := range slices.Sorted(maps.Keys(kindOfReads)) { // a computed name would count as a write
		text += fmt.Sprintf("function reads.%s(...) return redis.pcall('%[1]s', ...) end\n", name)
	}
	return text + fmt.Sprintf(`local questions, at = {}, 2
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

// sizeFunctions returns Lua with a function that reports whether a key is worth questions. It counts the elements
// first, because MEMORY USAGE takes longer for a larger value.
func sizeFunctions() string {
	text := "local sizes = {}\n"
	for _, kind := range slices.Sorted(maps.Keys(sizeReads)) {
		text += fmt.Sprintf("sizes.%s = reads.%s\n", kind, sizeReads[kind])
	}
	return text + fmt.Sprintf(`local function bytes(key, kind)
	return kind == 'string' and redis.call('strlen', key) or redis.call('memory', 'usage', key)
end
local function large(key, kind) return sizes[kind] and sizes[kind](key) > %d or bytes(key, kind) > %d end
`, smallValueElements, smallValueBytes)
}

// appendQuestions appends the number of questions. Each follows as its number of words, its type and its command.
func (s *SingleSweep) appendQuestions(args [][]byte) [][]byte {
	args = append(args, decimal(len(s.questions)))
	for _, q := range s.questions {
		args = append(args, decimal(2+len(q.arguments)), []byte(kindOfReads[q.read]), []byte(q.read))
		args = append(args, q.arguments...)
	}
	return args
}

// allAnswers returns the detail of a key that has answered all present questions.
func (s *SingleSweep) allAnswers() detail { return typeAndTTL + detail(len(s.questions)) }

// ask returns a question, which it adds if the limits allow that, and the detail that has its answer.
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

// questionsFor returns the questions that tell the reply to a command on a key, if there are any, and the detail that
// the command needs.
func (t *trial) questionsFor(k *sweptKey, cmd *cache.Command, args [][]byte) (asked questionSet, needed detail) {
	s, read := t.sweep, cmd.Name
	removal, removes := removals[cmd.Name]
	if removes {
		read = removal.read
	}
	switch kind := kindOfReads[read]; {
	case kind == "", s.engine.reply.Proto == 3:
		return 0, wholeContent
	case !k.listed: // it is probably an index, which would get a question for each listed key
		return 0, wholeContent
	case k.hasStandIn() && k.kind != kind && kind == "string":
		return 0, wholeContent
	case k.hasStandIn() && k.kind != kind: // the stand-in gives the same error
		return 0, typeAndTTL
	case read == sizeReads[kind]:
		return s.ask(read)
	}
	for place, q := range s.questions {
		if t.useOf(k).removed.has(place) && !(removal.byName && q.read == read) { // the answer may be outdated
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

// answer replaces the reply that a command has got from the stand-in of a key.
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

// deleteIfEmptied deletes the stand-in of a key whose last element the script has removed. Only the next use of the key
// calls it, so that a mere removal does not depend on the size of a busy key.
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

// answers returns the replies to some questions that the key has answered.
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

// elements returns the number of elements that some questions have found.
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

//go:build interop

package interop

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/resp"
)

// commonWrites has patterns for each command that changes keys. a|b is a choice, in which a comma separates arguments.
// writeDraw.word explains the words with %.
const commonWrites = `
	SET %s %v; SET %s %v |NX|XX|IFEQ,%v |GET %life|KEEPTTL; SETNX %s %v; SETEX %s 5000 %v; PSETEX %s %ms %v
	GETSET %s %v; GETDEL %s; GETEX %s %life|PERSIST; APPEND %s %v; SETRANGE %s %n %v; MSET %s %v %s %v
	MSETNX %s %v %s %v; MSETEX 2 %s %v %s %v |NX|XX %life|KEEPTTL; DELEX %s IFNE %v; DELIFEQ %s %v
	INCR|DECR %s; INCRBY|DECRBY %s %n; INCRBYFLOAT %s 0.1; INCREX %s |BYINT,%n|BYFLOAT,0.3 |%life
	SETBIT %s %n 0|1; BITFIELD %s OVERFLOW SAT|FAIL INCRBY u4 %n 9; BITOP AND|XOR|DIFF|ONE %s %s %s
	PFADD %p %v %n; PFMERGE %p %p; PFCOUNT %p; PFDEBUG TODENSE %p

	DEL|UNLINK %k %k; RENAME|RENAMENX %k %k; COPY %k %k |DB,1 |REPLACE; MOVE %k 0|1; PERSIST %k
	PEXPIRE %k %ms |NX|GT|LT; PEXPIRE %k %ms; PEXPIREAT %k %at; EXPIRE %k 5000|-1; EXPIREAT %k 1|4000000000
	RESTORE %k 0|%ms %dump REPLACE; SORT %l|%e|%z ALPHA |BY,nosort|GET,s* STORE %l

	LPUSH|RPUSH %l %v %v %v; LPUSH|RPUSH %l %v %v %v; LPUSHX|RPUSHX %l %v; LPOP|RPOP %l |2; LSET %l 0 %v
	LINSERT %l BEFORE|AFTER %v %v; LREM %l 1|-1|0 %v; LTRIM %l 1 -1; LMOVE %l %l LEFT|RIGHT LEFT|RIGHT
	RPOPLPUSH %l %l; BLPOP|BRPOP %l %l 0.001; BLMOVE %l %l LEFT|RIGHT LEFT|RIGHT 0.001; BRPOPLPUSH %l %l 0.001
	LMPOP|BLMPOP,0.001 2 %l %l LEFT|RIGHT |COUNT,2

	SADD %e %v %v %n %n; SADD %e %v %v %n %n; SREM %e %v; SPOP %e |2|9; SMOVE %e %e %v
	SUNIONSTORE|SINTERSTORE|SDIFFSTORE %e %e %e

	ZADD %z %n %v %n %v 0.1 %n; ZADD %z NX|XX|GT |INCR %n %v; ZINCRBY %z 0.1 %v; ZREM %z %v; ZPOPMIN|ZPOPMAX %z |2
	BZPOPMIN|BZPOPMAX %z %z 0.001; ZMPOP|BZMPOP,0.001 2 %z %z MIN|MAX |COUNT,2; ZREMRANGEBYRANK %z 1 2
	ZREMRANGEBYSCORE %z (2 %n; ZREMRANGEBYLEX %z [2 [b; ZUNIONSTORE|ZINTERSTORE|ZDIFFSTORE %z 2 %z %z|%e
	ZRANGESTORE %z %z 0 %n; GEOADD %z %n %n %v; GEORADIUS %z 3 3 500 km STORE|STOREDIST %z
	GEORADIUSBYMEMBER %z %v 500 km STORE %z; GEOSEARCHSTORE %z %z FROMLONLAT 3 3 BYRADIUS 500 km

	HSET|HMSET %h %v %v %v %v; HSET %h %v %n %v %n; HSETNX %h %v %v; HDEL %h %v %v; HINCRBY %h %v %n
	HINCRBYFLOAT %h %v 0.1; HPEXPIRE %h %ms |NX|GT FIELDS 2 %v %v; HPEXPIREAT %h %at FIELDS 2 %v %v
	HEXPIRE,%h,5000|HEXPIREAT,%h,1 FIELDS 1 %v; HPERSIST|HGETDEL %h FIELDS 2 %v %v
	HGETEX %h %life|PERSIST FIELDS 2 %v %v; HSETEX %h |FNX|FXX |%life|%life|KEEPTTL FIELDS 2 %v %v %v %v

	XADD %x 1-* f %v; XADD %x 1-* f %v; XADD %x 1-* f %v; XADD %x 1-* f %v; XADD %x |%trim 1-*|1-*|* f %v
	XTRIM %x %trim; XDEL %x %id; XSETID %x 1-9 |ENTRIESADDED,50; XACK %x %g %id
	XDELEX,%x|XACKDEL,%x,%g |DELREF|ACKED IDS 2 %id %id; XGROUP CREATE %x %g 0|$ MKSTREAM; XGROUP CREATE %x %g 0
	XGROUP SETID %x %g 0|$|%id |ENTRIESREAD,1; XGROUP DESTROY,%x,%g|CREATECONSUMER,%x,%g,%v|DELCONSUMER,%x,%g,%v
	XREADGROUP GROUP %g %v COUNT 2 |NOACK|CLAIM,0|BLOCK,1 STREAMS %x >; XREADGROUP GROUP %g %v STREAMS %x %x >|0 >|0
	XCLAIM %x %g %v 0 %id %id |FORCE |JUSTID|IDLE,99|RETRYCOUNT,7|LASTID,%id; XAUTOCLAIM %x %g %v 0 0 COUNT 2`

// rareWrites would leave few keys if they were as frequent as the others.
const rareWrites = `FLUSHALL; FLUSHDB |ASYNC; SWAPDB 0 1; SELECT 0|1; SELECT 0; HELLO 2|3`

// redisWrites are those that Valkey cannot take.
const redisWrites = `XNACK %x %g SILENT|FAIL|FATAL IDS 2 %id %id |FORCE; XADD %x IDMP p %unique * f %v
	XCFGSET %x IDMP-MAXSIZE 50|60; XIDMPRECORD %x p %unique %id`

func writePatterns(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == ';' || r == '\n' })
}

// writeDraw draws writes for a few keys of each type.
type writeDraw struct {
	*rand.Rand
	patterns []string
	dump     string // a payload for RESTORE
}

func (d *writeDraw) one(of ...string) string { return of[d.IntN(len(of))] }

func (d *writeDraw) expand(pattern string) (args []string) {
	for choices := range strings.FieldsSeq(pattern) {
		for word := range strings.SplitSeq(d.one(strings.Split(choices, "|")...), ",") {
			args = append(args, d.word(word)...)
		}
	}
	return args
}

func (d *writeDraw) word(word string) []string {
	switch word {
	case "":
		return nil
	case "%s", "%p", "%l", "%e", "%z", "%h", "%x", "%g": // a key of some type, or a group
		word = word[1:] + d.one("1", "2")
	case "%k":
		return d.expand("%s|%p|%l|%e|%z|%h|%x|t1|t2")
	case "%v":
		word = d.one("1", "2", "a", "b", "fields")
	case "%n":
		word = strconv.Itoa(d.IntN(9))
	case "%id":
		word = "1-" + strconv.Itoa(d.IntN(8))
	case "%unique":
		word = decimal(d.Int64())
	case "%ms":
		word = d.one("1", "3", "9000000", "8000000")
	case "%at":
		word = decimal(time.Now().UnixMilli() + []int64{-5, 2, 7e6}[d.IntN(3)])
	case "%life":
		return d.expand("PX,%ms|PXAT,%at|EX,6000")
	case "%trim":
		return d.expand("|DELREF|ACKED MAXLEN,%n|MAXLEN,~,%n|MINID,%id")
	case "%dump":
		word = d.dump
	}
	return []string{word}
}

// next returns a write, a script or a transaction. Its commands are drawn from some patterns.
func (d *writeDraw) next(patterns []string) [][]string {
	const script = `redis.pcall(unpack(ARGV))
		redis.call('SET', 'stamp', redis.call('TIME')[2] .. math.random())
		return redis.call(unpack(ARGV))`
	write := func() []string { return d.expand(d.one(patterns...)) }
	switch n := d.IntN(300); {
	case n == 0:
		return [][]string{d.expand(d.one(writePatterns(rareWrites)...))}
	case n < 20:
		return [][]string{append([]string{"EVAL", script, "0"}, write()...)}
	case n < 40:
		return [][]string{{"MULTI"}, write(), write(), write(), {"EXEC"}}
	case n < 46:
		return [][]string{d.expand("PEXPIRE %k 1")}
	}
	return [][]string{write()}
}

// round sends some pipelines. Most rounds keep to one type, so that its values grow.
func (d *writeDraw) round(c *testClient) (sent [][]string) {
	kind := d.one("%", "%", "%s", "%l", "%e", "%z", "%h", "%h", "%x", "%x")
	patterns := slices.DeleteFunc(slices.Clone(d.patterns), func(p string) bool { return !strings.Contains(p, kind) })
	d.dump = string(decoded(c.do(d.expand("DUMP %k|%h|%x")...)).Text)
	sent = append(sent, d.expand("DEL %k %k %x"))
	c.do(sent[0]...)
	for range 8 {
		var commands [][]string
		for range 10 {
			commands = append(commands, d.next(patterns)...)
		}
		c.doAll(commands)
		sent = append(sent, commands...)
	}
	return sent
}

func (p *testClient) doAll(commands [][]string) {
	var all []byte
	for _, args := range commands {
		all = resp.AppendCommandString(all, args...)
	}
	p.send(string(all))
	for range commands {
		p.read()
	}
}

// mirroredScript returns a line for each key of three databases, with its value and all deadlines. It leaves out what
// a replica cannot know of a stream: its nodes, the idle times of consumers, and counters.
const mirroredScript = `
	local call, lines = redis.call, {}
	local function named(list) local t = {} for i = 1, #list, 2 do t[list[i]] = list[i + 1] end return t end
	local function sorted(list) table.sort(list) return list end
	local read = {
		none = function() end,
		string = function(k) local v = call('GET', k) return #v > 99 and redis.sha1hex(v) or v end,
		list = function(k) return call('LRANGE', k, 0, -1) end,
		set = function(k) return sorted(call('SMEMBERS', k)) end,
		zset = function(k)
			local all = call('ZRANGE', k, 0, -1, 'WITHSCORES')
			for i = 2, #all, 2 do all[i] = string.format('%.17g', all[i]) end
			return all
		end,
		hash = function(k)
			local all = sorted(call('HKEYS', k))
			for i, f in ipairs(all) do all[i] = {f, call('HGET', k, f), call('HPEXPIRETIME', k, 'FIELDS', 1, f)} end
			return all
		end,
		stream = function(k)
			local s = named(call('XINFO', 'STREAM', k, 'FULL', 'COUNT', 0))
			local all = {s['last-generated-id'], s['entries-added'], s.entries}
			for _, g in ipairs(s.groups) do
				g = named(g)
				for i, c in ipairs(g.consumers) do g.consumers[i] = c[2] end
				table.insert(all, {g.name, g['last-delivered-id'], g['entries-read'], g.pending, g.consumers})
			end
			return all
		end,
	}
	for db = 0, 2 do
		call('SELECT', db)
		for _, k in ipairs(sorted(call('KEYS', '*'))) do
			table.insert(lines, {db, k, call('PEXPIRETIME', k), (read[call('TYPE', k).ok](k))})
		end
	end
	return lines`

func mirroredKeys(c *testClient) (lines []string) {
	reply := decoded(c.do("EVAL_RO", mirroredScript, "0"))
	if reply.Err() != "" {
		return []string{fmt.Sprint(c.RemoteAddr(), reply.Err())}
	}
	for _, line := range reply.List {
		lines = append(lines, line.String())
	}
	return lines
}

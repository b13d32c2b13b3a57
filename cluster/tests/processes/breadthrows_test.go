//go:build processes

package processes

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"duva/cache/script"
	"duva/resp"
)

const tokenBucket = `local b = redis.call('HMGET', KEYS[1], 'tokens', 'at')
	local t = redis.call('TIME')
	local now = t[1] * 1000 + math.floor(t[2] / 1000)
	local tokens = math.min(tonumber(ARGV[1]), (tonumber(b[1]) or 100) + (now - (tonumber(b[2]) or now)) * 0.01)
	local allowed = tokens >= 1
	redis.call('HSET', KEYS[1], 'tokens', allowed and tokens - 1 or tokens, 'at', now)
	redis.call('PEXPIRE', KEYS[1], 60000)
	return {allowed and 1 or 0, math.floor(tokens)}`

var usageScripts = map[string]string{
	"limiter": tokenBucket,
	"long":    strings.Repeat("-- The scripts of job queues have up to 40 KB of text.\n", 700) + tokenBucket,
	"unlock":  `if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0`,
	"read":    `return redis.call('HGET', KEYS[1], ARGV[1])`,
	"cjson": `local d = cjson.decode(redis.call('GET', KEYS[1]))
		d.attempts = d.attempts + 1
		return redis.call('SET', KEYS[1], cjson.encode(d))`,
	"cmsgpack": `local d = {}
		for i = 1, 20 do d[i] = {id = i, name = 'item:' .. i, tags = {'a', 'b'}} end
		redis.call('SET', KEYS[1], cmsgpack.pack(d))
		return #cmsgpack.unpack(redis.call('GET', KEYS[1]))`,
	"tables": `local flat, h, rows = redis.call('HGETALL', KEYS[1]), {}, {}
		for i = 1, #flat, 2 do h[flat[i]] = flat[i + 1] end
		for k, v in pairs(h) do table.insert(rows, string.format('%s=%s', string.match(k, '%d+'), v)) end
		table.sort(rows)
		return #table.concat(rows, '&')`,
}

// usages returns the rows of BenchmarkBreadth.
func usages() []usage {
	return slices.Concat(connectionUsages(), stringUsages(), containerUsages(), messageUsages(), scriptUsages())
}

func connectionUsages() []usage {
	keys := forKeys(10_000, "SET k:#"+filler(100))
	return []usage{
		{"cache-aside", 10_000, keys,
			talking(50, "GET k:#", "GET k:#", "GET k:#", "GET k:#", "SET k:#"+filler(100)+" EX 600")},
		{"connect", 10_000, keys, []cast{{clients: 10, steps: []string{"GET k:#"}, reconnects: true}}},
	}
}

func stringUsages() []usage {
	keys, bitmaps := forKeys(10_000, "SET k:#"+filler(100)), forKeys(3, "SET b:#"+filler(1<<20))
	sketches := forKeys(3, adding("PFADD p:#", 20_000, memberName)...)
	return []usage{
		{"mget-20", 10_000, keys, talking(50, "MGET"+strings.Repeat(" k:#", 20))},
		{"mset-10", 10_000, keys, talking(50, "MSET"+strings.Repeat(" k:#"+filler(100), 10))},
		{"scan", 1, keys, talking(50, "SCAN 0 MATCH k:*7 COUNT 500")},
		{"expiry", 1e8, nil, tenAtOnce("SET k:#" + filler(100) + " PX 50")},
		{"eviction", 1e8, []string{"CONFIG SET maxmemory-policy allkeys-lru maxmemory 32mb"},
			tenAtOnce("SET k:#" + filler(1000))},
		{"set-100k", 300, nil, talking(10, "SET k:#"+filler(100_000))},
		{"set-1m", 30, nil, talking(4, "SET k:#"+filler(1<<20))},
		{"get-100k", 100, forKeys(100, "SET k:#"+filler(100_000)), talking(10, "GET k:#")},
		{"get-1m", 3, bitmaps, talking(4, "GET b:#")},
		{"bit-set", 3, bitmaps, tenAtOnce("SETBIT b:# 4000000 1")},
		{"bit-count-1m", 3, bitmaps, talking(10, "BITCOUNT b:#")},
		{"bit-op-1m", 3, bitmaps, talking(10, "BITOP AND out b:# b:#")},
		{"hll-add", 1000, nil, tenAtOnce("PFADD p:# #")},
		{"hll-count-3", 1, sketches, talking(50, "PFCOUNT"+strings.Join(forKeys(3, " p:#"), ""))},
		{"multi-watch", 10_000, nil, talking(50, "WATCH n:@", "GET n:@", "MULTI / SET n:@ # / EXEC")},
	}
}

func containerUsages() []usage {
	random := rand.New(rand.NewPCG(1, 1))
	scored := func(i int) string { return fmt.Sprintf(" %d%s", random.IntN(1e6), memberName(i)) }
	placed := func(i int) string { return fmt.Sprintf(" %f %f %d", 10+random.Float64(), 50+random.Float64(), i) }
	field := func(i int) string { return memberName(i) + filler(100) }
	hashes, lists := smallHashes(), forKeys(100, "RPUSH l:#"+strings.Repeat(filler(100), 100))
	sets := slices.Concat(adding("SADD a", 1000, memberName),
		adding("SADD b", 1000, func(i int) string { return memberName(i + 900) }))
	integers := forKeys(200, adding("SADD s:#", 500, func(i int) string { return fmt.Sprint(" ", 7*i) })...)
	board, boards := adding("ZADD z", 300_000, scored), forKeys(100, adding("ZADD z:#", 100, scored)...)
	return []usage{
		{"hash-load-50", 5000, nil, talking(50, adding("HSET h:#", 50, field)...)},
		{"hash-getall-50", 5000, hashes, tenAtOnce("HGETALL h:#")},
		{"hash-incr", 5000, hashes, tenAtOnce("HINCRBY h:# count 1")},
		{"hash-session", 10_000, hashes,
			talking(50, pipelineOf(3, "HGET h:@ field:1 / HSET h:@ seen # / EXPIRE h:@ 600 / GET k:#"))},
		{"hash-huge", 100_000, adding("HSET h", 100_000, field), tenAtOnce("HSET h m:#" + filler(100))},
		{"hash-field-ttl", 100, nil, tenAtOnce("HSETEX h:# EX 600 FIELDS 1 f:#" + filler(10))},
		{"list-range-100", 100, lists, talking(50, "LRANGE l:# 0 -1")},
		{"list-capped", 100, lists, talking(50, pipelineOf(5, "LPUSH l:#"+filler(100)+" / LTRIM l:# 0 99"))},
		{"list-rem-10k", 1, adding("RPUSH l", 10_000, memberName), talking(50, "LREM l 1 absent:0000000")},
		{"set-ints", 200, integers, tenAtOnce("SMISMEMBER s:# 7 1001 2100 3493 9999")},
		{"set-members-1k", 1, sets, talking(50, "SMEMBERS a")},
		{"set-inter-1k", 1, sets, talking(50, "SINTER a b")},
		{"set-unionstore-1k", 1, sets, talking(10, "SUNIONSTORE c a b")},
		{"zset-small-incr", 100, boards, tenAtOnce("ZINCRBY z:# 1.5 m:#")},
		{"zset-small-range", 100, boards, talking(50, "ZRANGE z:# 0 -1 WITHSCORES")},
		{"zset-unionstore", 100, boards, talking(50, "ZUNIONSTORE out 2 z:# z:#")},
		{"zset-huge-add", 300_000, board, tenAtOnce("ZADD z # m:#")},
		{"zset-huge-rank", 300_000, board, tenAtOnce("ZREVRANK z m:#")},
		{"zset-huge-page", 300_000, board, tenAtOnce("ZRANGEBYSCORE z # +inf WITHSCORES LIMIT 0 10")},
		{"geo-search", 1, adding("GEOADD g", 50_000, placed),
			talking(50, "GEOSEARCH g FROMLONLAT 10.5 50.5 BYRADIUS 3 km ASC COUNT 20 WITHDIST")},
		{"multi-window", 10_000, nil,
			talking(50, "MULTI / ZREMRANGEBYSCORE z:@ 0 # / ZADD z:@ # # / ZCARD z:@ / EXPIRE z:@ 60 / EXEC")},
	}
}

func messageUsages() []usage {
	subscribers := func(n int) cast { return cast{clients: n, steps: []string{"SUBSCRIBE news"}, listens: true} }
	consumers := cast{clients: 40, steps: []string{"XREADGROUP GROUP g c# COUNT 10 BLOCK 0 STREAMS x >"},
		answer: func(read resp.Value) []string {
			ack := []string{"XACK", "x", "g"}
			for _, entry := range read.List[0].List[1].List {
				ack = append(ack, string(entry.List[0].Text))
			}
			return ack
		}}
	return []usage{
		{"list-100k-jobs", 1, nil, talking(5, "RPUSH jobs"+filler(100_000)+" / LPOP jobs")},
		{"list-hand-off", 1, nil, slices.Concat(talking(10, "LPUSH default job / BLPOP answers 5"),
			talking(40, "BRPOP critical high default low 0", "LPUSH answers"+filler(100)))},
		{"stream-add", 10, nil, tenAtOnce("XADD x:# MAXLEN ~ 1000 * kind click user # body" + filler(100))},
		{"stream-range-100", 1, forKeys(2000, "XADD x * kind click user #"), talking(50, "XREVRANGE x + - COUNT 100")},
		{"stream-group", 40, []string{"XGROUP CREATE x g $ MKSTREAM"},
			append(talking(10, "XADD x MAXLEN ~ 10000 * body"+filler(100)), consumers)},
		{"publish-to-1", 1, nil, append(talking(20, "PUBLISH news"+filler(100)), subscribers(1))},
		{"publish-to-100", 1, nil, append(talking(5, "PUBLISH news"+filler(100)), subscribers(100))},
	}
}

func scriptUsages() []usage {
	call := func(name, args string) string {
		return "EVALSHA " + script.Digest([]byte(usageScripts[name])) + " 1 " + args
	}
	const item = `{"sku":"A-00001","count":3,"price":3.75,"note":"leave_it_at_the_door","gift":false}`
	documents := forKeys(1000, `SET d:# {"id":1234,"attempts":0,"items":[`+strings.Repeat(item+",", 9)+item+`]}`)
	return []usage{
		{"lua-limiter", 10_000, nil, talking(50, call("limiter", "r:# 100"))},
		{"lua-long-text", 10_000, nil, talking(10, call("long", "r:# 100"))},
		{"lua-lock", 10_000, nil, talking(50, "SET lock:@ owner NX PX 30000", call("unlock", "lock:@ owner"))},
		{"lua-read", 5000, smallHashes(), tenAtOnce(call("read", "h:# field:1"))},
		{"lua-tables", 5000, smallHashes(), talking(50, call("tables", "h:#"))},
		{"lua-cjson", 1000, documents, talking(50, call("cjson", "d:#"))},
		{"lua-cmsgpack", 1000, nil, talking(50, call("cmsgpack", "d:#"))},
	}
}

func talking(clients int, steps ...string) []cast { return []cast{{clients: clients, steps: steps}} }

// tenAtOnce returns 50 clients that send a command in pipelines of ten.
func tenAtOnce(command string) []cast { return talking(50, pipelineOf(10, command)) }

func pipelineOf(times int, commands string) string {
	return strings.Repeat(commands+" / ", times-1) + commands
}

// filler and memberName return an argument behind a blank.
func filler(bytes int) string { return " " + strings.Repeat("v", bytes) }
func memberName(i int) string { return fmt.Sprintf(" m:%0*d", stencilDigits, i) }

func smallHashes() []string {
	return forKeys(5000, adding("HSET h:#", 50, func(i int) string { return fmt.Sprint(" field:", i, filler(10)) })...)
}

// forKeys repeats commands with each number below n in the place of #.
func forKeys(n int, commands ...string) (all []string) {
	for i := range n {
		for _, command := range commands {
			all = append(all, strings.ReplaceAll(command, "#", fmt.Sprintf("%0*d", stencilDigits, i)))
		}
	}
	return all
}

// adding returns the commands that add n elements to a container.
func adding(head string, n int, element func(i int) string) (commands []string) {
	elements := make([]string, n)
	for i := range elements {
		elements[i] = element(i)
	}
	for some := range slices.Chunk(elements, 500) {
		commands = append(commands, head+strings.Join(some, ""))
	}
	return commands
}

package perfcliffs

// rows has the rows for a type, in the order in which they run. Semicolons part the commands of a row, which leave the
// size of a value about as it was. For the words of one capital letter see server.expand. The key "few" is a small set.
type rows struct {
	direct []string // their cost must not depend on the size of the value
	scans  []string // they may pass over the whole value
}

var anyRows = rows{
	direct: []string{
		"EXISTS K", "TYPE K", "TOUCH K", "TTL K", "PTTL K", "EXPIRETIME K", "PEXPIRETIME K",
		"EXPIRE K 9999; PERSIST K", "PEXPIRE K 9999999; PERSIST K", "EXPIREAT K 9999999999; PERSIST K",
		"PEXPIREAT K 9999999999999; PERSIST K", "OBJECT ENCODING K", "OBJECT REFCOUNT K", "OBJECT IDLETIME K",
		"SET K x NX", "SETNX K x", "MSETNX K x", "RENAMENX K few", "COPY K few", "SCAN 0", "RANDOMKEY", "DBSIZE",
	},
}

var counterRows = rows{
	direct: []string{
		"INCR K; DECR K", "INCRBY K 5; DECRBY K 5", "INCRBYFLOAT K 1", "INCREX K",
	},
}

var stringRows = rows{
	direct: []string{
		"STRLEN K", "GET K", "MGET K absent", "GETEX K PERSIST", "GETRANGE K 0 31", "SUBSTR K -32 -1", "GETBIT K P",
		"BITCOUNT K 0 31", "BITPOS K 1", "BITFIELD_RO K GET u8 P", "BITFIELD K INCRBY u8 P 1", "SETBIT K P 1",
		"SETRANGE K P x", "APPEND K x", "SET K T", "SETEX K 9999999 T", "PSETEX K 9999999999 T", "MSET K T",
		"MSETEX 1 K T", "GETSET K T", "GETDEL K; SET K T", "DEL K; SET K T", "UNLINK K; SET K T",
		"SET K x IFEQ other", "DELEX K IFEQ other", "DELIFEQ K other",
	},
}

var hashRows = rows{
	direct: []string{
		"HLEN K", "HGET K hits", "HGET K absent", "HGET K E", "HMGET K hits absent", "HEXISTS K E", "HSTRLEN K E",
		"HKEYS K", "HVALS K", "HGETALL K", "HSCAN K 0 NOVALUES", "HRANDFIELD K", "HRANDFIELD K 5",
		"HTTL K FIELDS 1 E", "HPTTL K FIELDS 1 E", "HEXPIRETIME K FIELDS 1 E", "HPEXPIRETIME K FIELDS 1 E",
		"HINCRBY K hits 1", "HINCRBYFLOAT K hits 1", "HSETNX K E x", "HSET K state done; HDEL K state",
		"HMSET K state done; HGETDEL K FIELDS 1 state",
		"HSETEX K EX 9999 FIELDS 1 hits 1; HGETEX K PERSIST FIELDS 1 hits",
		"HEXPIRE K 9999 FIELDS 1 hits; HPERSIST K FIELDS 1 hits", "HPEXPIRE K 9999999999 FIELDS 1 E",
		"HEXPIREAT K 9999999999 FIELDS 1 hits", "HPEXPIREAT K 9999999999999 FIELDS 1 hits",
	},
}

var listRows = rows{
	direct: []string{
		"LLEN K", "LINDEX K -1", "LINDEX K N", "LRANGE K 0 9", "LTRIM K 0 -1", "LPUSH K x; LPOP K",
		"RPUSH K x; RPOP K", "LPUSHX K x; BLPOP K 0", "RPUSHX K x; BRPOP K 0", "LPUSH K x; LMPOP 1 K LEFT",
		"RPUSH K x; BLMPOP 0 1 K RIGHT", "LPUSH K x; LSET K 0 y; LTRIM K 1 -1", "RPUSH K x; LREM K -1 x",
		"LMOVE K K RIGHT LEFT", "BLMOVE K K LEFT RIGHT 0", "RPOPLPUSH K K", "BRPOPLPUSH K K 0",
	},
	scans: []string{
		"LPOS K E", "LREM K 1 absent", "LREM K 1 T", "LINSERT K BEFORE absent x",
	},
}

var setRows = rows{
	direct: []string{
		"SCARD K", "SISMEMBER K E", "SMISMEMBER K E N", "SRANDMEMBER K 5", "SSCAN K 0", "SMEMBERS K", "SUNION K few",
		"SINTER K few", "SINTERSTORE result K few", "SINTERCARD 2 K K LIMIT 5", "SDIFF few K",
		"SDIFFSTORE result few K", "SADD K -1; SREM K -1", "SADD K -1; SMOVE K other -1", "SPOP K; SADD K E N",
	},
}

var sortedSetRows = rows{
	direct: []string{
		"ZCARD K", "ZSCORE K E", "ZMSCORE K E absent", "ZRANK K E", "ZREVRANK K E", "ZCOUNT K 0 N", "ZRANGE K N N",
		"ZREVRANGE K N N", "ZRANGEBYSCORE K -inf +inf LIMIT N 1", "ZREVRANGEBYSCORE K N -inf LIMIT 0 1",
		"ZRANGESTORE result K N N", "ZRANDMEMBER K 5", "ZSCAN K 0", "ZUNION 2 K few", "ZINTER 2 K few",
		"ZINTERSTORE result 2 K few", "ZINTERCARD 2 K K LIMIT 5", "ZDIFF 2 few K", "ZDIFFSTORE result 2 few K",
		"ZADD K N x; ZREM K x", "ZADD K -1 x; ZPOPMIN K", "ZADD K inf x; ZPOPMAX K", "ZADD K -1 x; BZPOPMIN K 0",
		"ZADD K inf x; BZPOPMAX K 0", "ZADD K -1 x; ZMPOP 1 K MIN", "ZADD K inf x; BZMPOP 0 1 K MAX",
		"ZADD K -1 x; ZREMRANGEBYSCORE K -9 -1", "ZADD K -1 x; ZREMRANGEBYRANK K 0 0", "ZINCRBY K 1 E",
	},
}

var lexicalRows = rows{
	direct: []string{
		"ZLEXCOUNT K - [E", "ZRANGEBYLEX K [E + LIMIT 0 5", "ZREVRANGEBYLEX K [E - LIMIT 0 5",
		"ZREMRANGEBYLEX K [E [E; ZADD K 0 E",
	},
}

var geoRows = rows{
	direct: []string{
		"GEOADD K X Y E", "GEOPOS K E", "GEOHASH K E", "GEODIST K E E", "GEORADIUS K X Y 1 km",
		"GEORADIUS_RO K X Y 1 km", "GEORADIUSBYMEMBER K E 1 km", "GEORADIUSBYMEMBER_RO K E 1 km",
		"GEOSEARCH K FROMMEMBER E BYBOX 1 1 km", "GEOSEARCH K FROMMEMBER E BYRADIUS 9000 km COUNT 1 ANY",
		"GEOSEARCHSTORE result K FROMMEMBER E BYRADIUS 1 km",
	},
}

var streamRows = rows{
	direct: []string{
		"XLEN K", "XRANGE K I + COUNT 1", "XREVRANGE K + - COUNT 1", "XREAD COUNT 1 STREAMS K I", "XINFO STREAM K",
		"XINFO STREAM K FULL COUNT 1", "XINFO GROUPS K", "XINFO CONSUMERS K workers", "XPENDING K workers",
		"XPENDING K workers I + 1 ann", "XREADGROUP GROUP workers ann COUNT 1 STREAMS K I",
		"XCLAIM K workers bob 0 I JUSTID", "XAUTOCLAIM K workers bob 0 I COUNT 1", "XNACK K workers FAIL IDS 1 I",
		"XGROUP CREATE K other I; XINFO GROUPS K; XGROUP DESTROY K other", "XGROUP SETID K workers $",
		"XGROUP CREATECONSUMER K workers eve; XGROUP DELCONSUMER K workers eve", "XSETID K 999999",
		"XCFGSET K IDMP-MAXSIZE 100", "XIDMPRECORD K producer E I", "XACK K workers I", "XDEL K I",
		"XDELEX K DELREF IDS 1 I", "XACKDEL K workers IDS 1 I", "XTRIM K MINID 1",
		"XADD K MAXLEN 10000 * job x; XREADGROUP GROUP workers ann STREAMS K >",
	},
}

var jsonRows = rows{
	direct: []string{
		"JSON.GET K",
	},
	scans: []string{
		"JSON.GET K $.hits", "JSON.MGET K absent $.hits", "JSON.TYPE K", "JSON.RESP K $.tags", "JSON.OBJLEN K",
		"JSON.OBJKEYS K", "JSON.STRLEN K $.state", "JSON.ARRLEN K $.tags", "JSON.ARRINDEX K $.tags 1",
		"JSON.DEBUG MEMORY K $.hits", "JSON.NUMINCRBY K $.hits 1", "JSON.NUMMULTBY K $.hits 1",
		"JSON.NUMPOWBY K $.hits 1", "JSON.TOGGLE K $.done", `JSON.STRAPPEND K $.state "x"`,
		"JSON.SET K $.new 1; JSON.DEL K $.new", "JSON.MSET K $.new 1; JSON.FORGET K $.new",
		`JSON.MERGE K $.extra {"a":1}; JSON.CLEAR K $.extra`, "JSON.ARRAPPEND K $.tags 2; JSON.ARRPOP K $.tags",
		"JSON.ARRINSERT K $.tags 0 1; JSON.ARRTRIM K $.tags 0 0",
	},
}

var hyperLogLogRows = rows{
	direct: []string{
		"PFADD K N", "PFCOUNT K",
	},
	scans: []string{
		"PFMERGE result K",
	},
}

var bloomRows = rows{
	direct: []string{
		"BF.EXISTS K E", "BF.MEXISTS K E N", "BF.CARD K", "BF.INFO K", "BF.ADD K N", "BF.MADD K E N",
		"BF.INSERT K ITEMS N", "BF.DEBUG K",
	},
}

// knownCliffs has the types whose scans exceed their limit, with the reason. They still fail if they take several times
// as long as the codec needs for the whole value.
var knownCliffs = map[*rows]string{
	&jsonRows: "a document is compressed as a whole, so a command on one path decodes all of it",
}

// excuses has the commands without a row, by their reason. Subcommands that only print a help text need none.
var excuses = map[string]string{
	"it computes with whole values":    "bitop digest lcs sort sort_ro sunionstore zunionstore",
	"it converts a whole value":        "dump restore bf.scandump bf.loadchunk",
	"it may copy a whole value":        "rename move",
	"it concerns whole databases":      "keys flushall flushdb swapdb memory|survey",
	"it fails for an existing key":     "bf.reserve",
	"it needs the policy LFU":          "object|freq",
	"it counts the whole value":        "memory|usage",
	"it runs other commands":           "eval eval_ro evalsha evalsha_ro fcall fcall_ro restore-parts",
	"it uses no value":                 "watch spublish ssubscribe sunsubscribe origin|sync",
	"it only visits the keys of slots": "clusterscan cluster|countkeysinslot cluster|getkeysinslot cluster|slot-stats",
	"only tests need it":               "pfdebug pfselftest",
}

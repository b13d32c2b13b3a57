package clustertest

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"

	"duva/cache"
)

// This file makes a call for each row of the command table. KEY stands for the next key, and ~ for a blank.

const (
	exampleScript  = "return~redis.call('exists',KEYS[1],KEYS[2])"
	exampleDigest  = "70621323a7d963d6f9c6b2eda99fce35aef3150f"
	loadedDigest   = "7f923f79fe76194c868d7e1d0820de36700eb649" // of the example of SCRIPT LOAD
	exampleLibrary = "#!lua~name=lib\nredis.register_function{function_name='f',flags={'no-writes'}," +
		"callback=function(k)return~redis.call('exists',k[1],k[2])end}"
)

// exampleWords replaces the names in a syntax. All other names become 1.
var exampleWords = map[string]string{
	"key": "KEY", "key1": "KEY", "key2": "KEY", "newkey": "KEY", "destkey": "KEY", "source": "KEY", "src": "KEY",
	"destination": "KEY", "dst": "KEY", "parts": "KEY", "numkeys": "2", "cursor": "0", "path": "$.*", "pattern": "*",
	"seconds": "9000", "milliseconds": "9000000", "unix-time-seconds": "9000000000",
	"unix-time-milliseconds": "9000000000000", "script": exampleScript, "sha1": exampleDigest, "function": "f",
	"library-name": "lib", "master-name": "mymaster", "command": "PING",
}

// exampleArguments has the arguments that do not follow from the syntax.
var exampleArguments = map[string]string{
	"bf.reserve": "{a}new 0.1 10", "bf.scandump": "KEY 0", "bitfield": "KEY INCRBY u8 0 1", "copy": "KEY KEY REPLACE",
	"geosearch": "KEY FROMMEMBER 1 BYRADIUS 1 M", "geosearchstore": "KEY KEY FROMMEMBER 1 BYRADIUS 1 M",
	"pfadd": "KEY 2", "pfdebug": "ENCODING KEY", "pfmerge": "KEY KEY", "json.toggle": "KEY $.*",
	"json.strappend": `KEY $.* "x"`, "json.arrlen": "KEY $.*", "json.arrpop": "KEY $.*", "json.strlen": "KEY $.*",
	"zlexcount": "KEY - +", "zrangebylex": "KEY - +", "zremrangebylex": "KEY - +", "zrevrangebylex": "KEY + -",
	"xadd": "KEY 3 a b", "xcfgset": "KEY IDMP-MAXSIZE 5", "xgroup|create": "KEY 2 0", "xsetid": "KEY 5",
	"xread": "BLOCK 1 STREAMS KEY KEY 0 0", "xreadgroup": "GROUP 1 1 STREAMS KEY KEY > >",
	"xclaim": "KEY 1 2 0 1", "xautoclaim": "KEY 1 2 0 0", "sort": "KEY STORE KEY", "sort_ro": "KEY GET {b}*",
	"restore": "KEY 0 \x00\x01\x78\x09\x00\xf2\x72\xd7\x93\xe9\x6e\x2b\x61 REPLACE",

	"cf.reserve": "{a}new 10", "cf.scandump": "KEY 0", "cf.loadchunk": "KEY 2 x", "cms.initbydim": "{a}new 1 1",
	"cms.initbyprob": "{a}new 0.1 0.1", "topk.reserve": "{a}new 1", "tdigest.create": "{a}new",
	"tdigest.trimmed_mean": "KEY 0 1",

	"ts.add": "KEY 5 1", "ts.madd": "KEY 5 1 KEY 5 1", "ts.create": "{a}new", "ts.incrby": "KEY 1 TIMESTAMP 5",
	"ts.decrby": "KEY 1 TIMESTAMP 5", "ts.createrule": "KEY KEY AGGREGATION sum 10", "ts.queryindex": "a=b",
	"ts.mget": "FILTER a=b", "ts.mrange": "- + FILTER a=b", "ts.mrevrange": "- + FILTER a=b",

	"vadd": "KEY VALUES 2 2 1 2", "vrange": "KEY - +", "arop": "KEY 0 1 SUM", "argrep": "KEY 0 1 EXACT 5",

	"scan": "0 COUNT 1000", "swapdb": "0 1", "wait": "2 1000", "waitaof": "1 2 1000", "pubsub|numsub": "1",
	"pubsub|shardnumsub": "1", "script|load": "return~2", "acl|setuser": "2", "client|kill": "ID 1",
	"function|load": "REPLACE " + exampleLibrary + "--", "config|set": "maxmemory-policy noeviction",
	"client|reply": "ON", "command|docs": "get", "command|info": "get", "origin|wait": "1000",

	"ft.create": "2 SCHEMA t TAG", "ft.alter": "1 SCHEMA ADD u TAG", "ft.search": "1 * SORTBY n",
	"ft.aggregate": "1 * GROUPBY 0 REDUCE SUM 1 @n AS sum", "ft.tagvals": "1 t", "ft.dropindex": "1 DD",
	"ft.aliasadd": "new 1", "ft.aliasdel": "old", "ft.aliasupdate": "old 1",
	"ft.hybrid": "1 SEARCH @n:[1~1] VSIM @v $v PARAMS 2 v 1111", "ft.config": "SET DEFAULT_DIALECT 2",

	// These would change the cluster under the test, so they get arguments that it refuses.
	"shutdown": "ABORT", "failover": "ABORT", "sentinel|failover": "other", "cluster|failover": "NEVER",
	"cluster|reset": "NEVER", "cluster|factor": "none", "cluster|split": "99", "cluster|meet": "nowhere none",
	"replicaof": "nowhere none", "slaveof": "nowhere none", "import|from": "nowhere none",
}

// exampleValues has the commands that create a key for each group. Other groups get a list.
var exampleValues = map[string][]string{
	"string": {"SET KEY 5"}, "bitmap": {"SET KEY 5"}, "hash": {"HSET KEY 1 5"}, "set": {"SADD KEY 1"},
	"sorted-set": {"ZADD KEY 1 1"}, "geo": {"GEOADD KEY 1 1 1"}, "hyperloglog": {"PFADD KEY 1"},
	"bloom": {"BF.ADD KEY 2"}, "json": {`JSON.SET KEY $ {"a":[1,2],"b":true,"n":2,"s":"x"}`},
	"cuckoo": {"CF.ADD KEY 1"}, "cms": {"CMS.INITBYDIM KEY 9 2", "CMS.INCRBY KEY 1 5"},
	"topk": {"TOPK.RESERVE KEY 2", "TOPK.ADD KEY 1"}, "tdigest": {"TDIGEST.CREATE KEY", "TDIGEST.ADD KEY 1 2"},
	"timeseries": {"TS.ADD KEY 1 5 LABELS a b"}, "vectorset": {"VADD KEY VALUES 2 1 2 1"}, "array": {"ARSET KEY 1 5"},
	"stream": {"XADD KEY 1 a b", "XGROUP CREATE KEY 1 0", "XREADGROUP GROUP 1 1 STREAMS KEY >", "XADD KEY 2 a b"},
}

var (
	moreKeys     = regexp.MustCompile(`\[(key[a-z ]*?)(?: \.\.\.)?\]`)
	optional     = regexp.MustCompile(`\[[^\[\]]*\]`)
	alternatives = regexp.MustCompile(`<([^<>|]*)[^<>]*>`)
	argumentName = regexp.MustCompile(`[a-z][a-z0-9_:-]*`)
)

// exampleOf returns a call with the required arguments of a row, and with two keys if it allows several.
func exampleOf(row *cache.Command) string {
	syntax := row.Syntax
	for _, rule := range []*regexp.Regexp{moreKeys, optional, alternatives} {
		for rule.MatchString(syntax) {
			syntax = rule.ReplaceAllString(syntax, "$1")
		}
	}
	derived := argumentName.ReplaceAllStringFunc(syntax, func(word string) string {
		name, _, _ := strings.Cut(word, ":")
		return cmp.Or(exampleWords[name], "1")
	})
	return strings.ReplaceAll(row.Name, "|", " ") + " " + cmp.Or(exampleArguments[row.Name], derived)
}

// spell returns the arguments of a call and its keys, which get the letters of tags in turn.
func spell(call, tags string) (args, keys []string) {
	for word := range strings.FieldsFuncSeq(call, func(r rune) bool { return r == ' ' }) {
		if n := len(keys); word == "KEY" {
			word = "{" + string(tags[n%len(tags)]) + "}" + strconv.Itoa(n)
			keys = append(keys, word)
		}
		args = append(args, strings.ReplaceAll(word, "~", " "))
	}
	return args, keys
}

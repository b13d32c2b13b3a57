package release

import (
	"slices"
	"strings"
)

// addition is a kind of stored data that came with a level. In its commands, % stands for the name of a round.
// The stored files have the answers, so the rows of a released level never change.
type addition struct {
	level     int
	writes    []string
	questions []string
}

var additions = []addition{
	{4, []string{
		`JSON.SET %:doc:1 $ {"name":"grüße","n":1,"list":[1.5,null,true,{"a":[]}]}`,
		`JSON.SET %:doc:2 $ {"name":"tea","n":2}`,
		"JSON.NUMINCRBY %:doc:1 $.n 6",
		"FT.CREATE %-docs ON JSON PREFIX 1 %:doc: SCHEMA $.n AS n NUMERIC",
	}, []string{"JSON.GET %:doc:1", "FT.SEARCH %-docs @n:[2+7] NOCONTENT SORTBY n"}},
	{4, []string{
		"FT.CREATE %-books PREFIX 1 %:book: SCHEMA title TEXT tag TAG " +
			"v VECTOR HNSW 6 TYPE FLOAT32 DIM 2 DISTANCE_METRIC L2",
		"HSET %:book:1 title green+tea tag a,b v AAAABBBB at 13.4,52.5",
		"HSET %:book:2 title black+tea tag c v BBBBAAAA at 2.3,48.9",
	}, []string{
		"FT.SEARCH %-books tea+@tag:{b} NOCONTENT",
		"FT.SEARCH %-books *=>[KNN+1+@v+$v] PARAMS 2 v BBBBAAAA NOCONTENT DIALECT 2",
	}},
	{4, []string{"BF.RESERVE %:bloom 0.001 2", "BF.MADD %:bloom a b c d e"},
		[]string{"BF.MEXISTS %:bloom a e z", "BF.CARD %:bloom"}},
	{4, []string{"HSET %:fields a 1 b 2", "HPEXPIREAT %:fields 7000000000000 FIELDS 1 a"},
		[]string{"HMGET %:fields a b", "HPEXPIRETIME %:fields FIELDS 2 a b"}},
	{5, []string{"FT.ALTER %-books SCHEMA ADD at GEO", "FT.ALIASADD %-alias %-books"},
		[]string{"FT.SEARCH %-alias teas+@at:[13+52+100+km] NOCONTENT"}},
	{5, []string{"JSON.SET %:power $ 3", "JSON.NUMPOWBY %:power $ 4"}, []string{"JSON.GET %:power"}},
	{6, []string{keptScript, keptScript}, []string{"LRANGE %:drawn 0 -1"}},
	{7, []string{"FT.CREATE %-passing TEMPORARY 2000000000 PREFIX 1 %:book: SCHEMA tag TAG"},
		[]string{"FT.SEARCH %-passing @tag:{c} NOCONTENT"}},
	{7, []string{"EVAL redis.call('SET',KEYS[1],tostring(math.exp(1.5))) 1 %:portable"},
		[]string{"GET %:portable"}},
	{8, []string{"EVAL redis.call('PUBLISH','news',redis.call('INCR',KEYS[1])) 1 %:published"},
		[]string{"GET %:published"}},
	{10, []string{
		"SET %:swept:1 a", "SET %:swept:2 b", "SET %:swept:3 c", "SET %:swept:kept d",
		"EVAL for+_,key+in+ipairs(redis.call('KEYS',ARGV[1]))+do+redis.call('DEL',key)+end 0 %:swept:?",
	}, []string{"GET %:swept:1", "GET %:swept:2", "GET %:swept:3", "GET %:swept:kept"}},
	{11, []string{
		"SADD %:swept:room:1 a b", "SADD %:swept:room:2 a c",
		"EVAL local+all=redis.call('KEYS',ARGV[1])+if+#all==2+then+for+_,key+in+ipairs(all)+do+" +
			"redis.call('SREM',key,'a')+end+end 0 %:swept:room:?",
	}, []string{"SMEMBERS %:swept:room:1", "SMEMBERS %:swept:room:2"}},
	{13, []string{ // an entry records the settings that it depends on
		"CONFIG SET cf-bucket-size 5 ts-retention-policy 5000 ts-compaction-policy max:10m:0",
		"CF.ADD {%}:set:cuckoo a", "TS.ADD {%}:set:series 1 4", "TS.ADD {%}:set:series 12 5",
		"CONFIG SET cf-bucket-size 2 ts-retention-policy 0 ts-compaction-policy ",
	}, []string{"CF.INFO {%}:set:cuckoo", "TS.INFO {%}:set:series"}},
	{13, []string{ // and its time and seed
		"TS.ADD %:clock * 1", "TOPK.RESERVE %:crowded 3 2 1 0.5", "TOPK.ADD %:crowded" + strings.Repeat(" a b c d e f", 9),
	}, []string{"TS.GET %:clock", "TOPK.LIST %:crowded WITHCOUNT"}},
	{13, []string{ // the second round's entries change values that come from a snapshot
		"ARRING all:ring 3 % %", "VADD all:vectors VALUES 2 1 2 %", "CF.ADD all:cuckoo a", "TS.INCRBY all:series 2 TIMESTAMP 5",
		"PEXPIREAT all:ring 7000000000000", "PEXPIREAT all:cuckoo 7000000000001",
	}, []string{
		"ARLASTITEMS all:ring 3", "VEMB all:vectors %", "CF.COUNT all:cuckoo a", "TS.GET all:series",
		"PEXPIRETIME all:ring", "PEXPIRETIME all:cuckoo",
	}},
	{13, []string{
		"VADD {%}:source VALUES 2 3 4 e", "COPY {%}:source {%}:copy",
		"EVAL redis.call('RESTORE',KEYS[2],0,redis.call('DUMP',KEYS[1])) 2 {%}:source {%}:restored",
	}, []string{"VEMB {%}:copy e", "VEMB {%}:restored e"}},
	{13, []string{ // commands whose effect has changed
		"JSON.SET %:paths $ [1,2,3]", "JSON.NUMINCRBY %:paths $[1,1] 10", "JSON.SET %:paths $[-9] 7",
		"BF.ADD {%}:sized a",
		"EVAL redis.call('RPUSH',KEYS[1],redis.REDIS_VERSION,redis.call('BF.INFO',KEYS[2])[4]) 2 {%}:seen {%}:sized",
	}, []string{"JSON.GET %:paths", "LRANGE {%}:seen 0 -1"}},
}

// keptScript has a text that a log keeps and then names by its digest. It stores the time and the seed of its entry.
var keptScript = "EVAL redis.call('RPUSH',KEYS[1],redis.call('TIME')[2],math.random(1000000))" +
	strings.Repeat("-", 2000) + " 1 %:drawn"

// commands returns the writes and the questions of all additions that the release has, for some rounds.
func (r release) commands(rounds ...string) (writes, questions [][]string) {
	for _, round := range rounds {
		for _, a := range slices.Concat(additions, newTypes) {
			if a.level <= r.level {
				writes = append(writes, inRound(round, a.writes)...)
				questions = append(questions, inRound(round, a.questions)...)
			}
		}
	}
	return writes, questions
}

// inRound returns the commands that some lines of an addition stand for in a round.
func inRound(round string, lines []string) (commands [][]string) {
	for _, line := range lines {
		commands = append(commands, arguments(strings.ReplaceAll(line, "%", round)))
	}
	return commands
}

// arguments divides a line into words, in which + stands for a blank.
func arguments(line string) []string {
	args := strings.Split(line, " ")
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "+", " ")
	}
	return args
}

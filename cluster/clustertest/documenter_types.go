package clustertest

import (
	"strconv"
	"strings"
)

// topic is the documenter's workload for one of the types of level 13. In a command, K and L stand for two keys in the
// same slot. A word that starts with # is followed by a limit, and stands for a random number below it. The words after
// "..." are repeated up to 150 times, which makes values grow past their first layer, block or page.
type topic struct {
	name   string
	create []string // start each visit, and fail if their keys exist
	use    []string
	stores []string // are reads whose reply a script stores, so it must be the same on all replicas
}

var topics = []topic{
	{
		name:   "cuckoo",
		create: []string{"CF.RESERVE K 64 EXPANSION 2"},
		use: []string{
			"CF.ADD K #400", "CF.ADDNX K #400", "CF.INSERT K ITEMS ... #400", "CF.DEL K #400", "CF.COMPACT K",
		},
		stores: []string{"CF.INFO K"},
	},
	{
		name:   "count-min",
		create: []string{"CMS.INITBYDIM K 20 3", "CMS.INITBYPROB L 0.1 0.2"},
		use:    []string{"CMS.INCRBY K ... #400 #9", "CMS.INCRBY L #400 1", "CMS.MERGE K 2 K L WEIGHTS #2 2"},
		stores: []string{"CMS.QUERY K ... #400"},
	},
	{
		name:   "top-k",
		create: []string{"TOPK.RESERVE K 5"},
		use:    []string{"TOPK.ADD K ... #400", "TOPK.INCRBY K ... #100000000000 #2000"},
		stores: []string{"TOPK.LIST K WITHCOUNT"},
	},
	{
		name:   "t-digest",
		create: []string{"TDIGEST.CREATE K COMPRESSION 20"},
		use: []string{
			"TDIGEST.ADD K ... #400", "TDIGEST.ADD K #400 0.1", "TDIGEST.MERGE L 1 K OVERRIDE", "TDIGEST.MERGE L 1 K",
		},
		stores: []string{"TDIGEST.QUANTILE K 0.3 0.9", "TDIGEST.INFO K"},
	},
	{
		name: "series",
		create: []string{
			"TS.CREATE K DUPLICATE_POLICY SUM LABELS kind raw", "TS.CREATE L LABELS kind compacted",
			"TS.CREATERULE K L AGGREGATION twa 100",
		},
		use: []string{
			"TS.MADD K #4000 0.1 ... K #4000 #400", "TS.MADD K #4000 0.1 ... K #4000 #400", "TS.ADD K #5000 #400",
			"TS.DEL K 1000 #4000", "TS.ALTER K LABELS kind #3", "TS.DELETERULE K L", "TS.ADD L #4000 1 ON_DUPLICATE MAX",
		},
		stores: []string{"TS.INFO K", "TS.RANGE L - + LATEST", "TS.RANGE K - + AGGREGATION std.p 700"},
	},
	{
		name: "array",
		use: []string{
			"ARSET K #400 ... #400", "ARMSET K ... #100000000000 text", "ARINSERT K ... #400", "ARDELRANGE K #400 #400",
			"ARDEL K ... #400", "ARSEEK K #400", "ARRING L 200 ... #400", "ARRING L 90 0.5",
		},
		stores: []string{"ARINFO K", "AROP K 0 400 SUM", "ARLASTITEMS L 5"},
	},
	{
		name: "vectors",
		use: []string{
			"VADD K VALUES 3 #400 #400 -1 #40", "VADD K VALUES 3 #400 #400 1 #40 SETATTR {}", "VREM K #40",
			"VADD L REDUCE 2 VALUES 3 #400 1 #400 #40 NOQUANT", `VSETATTR K #40 {"n":1}`,
		},
		stores: []string{"VSIM K VALUES 3 #400 1 1 WITHSCORES", "VRANDMEMBER K 3", "VLINKS K #40", "VINFO L"},
	},
}

// storeReplyText runs the command in ARGV, and stores its reply or error.
const storeReplyText = "return redis.call('SET', KEYS[3], cmsgpack.pack(redis.pcall(unpack(ARGV))))"

// visit returns the commands that create and then use a topic's keys. The keys start with prefix.
func (d *documenter) visit(t topic, prefix string) (commands [][]string) {
	r, key := d.w.Rand, prefix+t.name
	for _, template := range t.create {
		commands = append(commands, d.expand(template, key))
	}
	for range 2 + r.IntN(6) {
		commands = append(commands, d.expand(t.use[r.IntN(len(t.use))], key))
	}
	if d.w.scriptsWrite() {
		script := []string{"EVAL", storeReplyText, "3", key, key + "2", key + ":reply"}
		commands = append(commands, append(script, d.expand(t.stores[r.IntN(len(t.stores))], key)...))
	}
	// A long TTL lets the volatile policies evict the key.
	return append(commands, d.expand([]string{"PEXPIRE K #400", "EXPIRE K 10000", "EXPIRE L 10000"}[r.IntN(3)], key))
}

// expand returns the arguments for one of a topic's commands.
func (d *documenter) expand(template, key string) []string {
	once, repeated, _ := strings.Cut(template, "...")
	args := strings.Fields(once + strings.Repeat(repeated, 1+d.w.Rand.IntN(150)))
	for i, word := range args {
		switch {
		case word == "K":
			args[i] = key
		case word == "L":
			args[i] = key + "2"
		case word[0] == '#':
			limit, _ := strconv.ParseInt(word[1:], 10, 64) // Int64N panics if a template is wrong
			args[i] = strconv.FormatInt(d.w.Rand.Int64N(limit), 10)
		}
	}
	return args
}

package clustertest

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	"duva/cluster/node/nodetest"
)

// documenter is a client workload that modifies JSON documents, Bloom filters and the types in topics. Like packer, it
// does not check their contents. At the end, however, all replicas must hold the same bytes, whether they ran the
// commands, replayed their log or installed a snapshot.
type documenter struct {
	w    *World
	name string

	queued [][]string // the rest of the present visit to a topic
	behind [][]string // the commands that follow the present one in its transaction; nil: there is none
}

func (d *documenter) next() []string {
	r := d.w.Rand
	family := "{" + d.name + ":" + strconv.Itoa(r.IntN(3)) + "}"
	if d.behind = nil; len(d.queued) == 0 && d.w.OneIn(2) {
		d.queued = d.visit(topics[r.IntN(len(topics))], family)
		if !d.w.OneIn(4) { // a client sends few commands in a run, so most visits are a single transaction
			d.queued, d.behind = d.queued[:1], d.queued[1:]
		}
	}
	if len(d.queued) == 0 {
		return d.changeDocument(family)
	}
	args := d.queued[0]
	d.queued = d.queued[1:]
	return args
}

func (d *documenter) changeDocument(family string) []string {
	r := d.w.Rand
	number := strconv.Itoa(r.IntN(400))
	if r.IntN(4) == 0 {
		return d.changeFilter(family+"filter", number)
	}
	key := family + "document"
	fresh := `{"n": ` + number + `, "price": 1.10, "on": true, "text": "caf\u00e9", "list": [{"n": 0.1}]}`
	if r.IntN(12) == 0 {
		// too large to be stored inline in its record
		fresh = `{"padding": "` + strings.Repeat("x", 5000) + `", ` + fresh[1:]
	}
	choices := [][]string{
		{"JSON.SET", key, "$", fresh},
		{"JSON.SET", key, "$", fresh, "NX"},
		{"JSON.MSET", key, "$", fresh, key + "2", "$", fresh, key, "$.added", number},
		{"JSON.MERGE", key, "$", `{"on": null, "more": {"n": ` + number + `}}`},
		{"JSON.NUMINCRBY", key, "$..n", "0." + number},
		{"JSON.NUMMULTBY", key, "$..price", "1.0" + number},
		{"JSON.ARRAPPEND", key, "$.list", `{"n": ` + number + `}`, "null"},
		{"JSON.ARRPOP", key, "$.list", "0"},
		{"JSON.STRAPPEND", key, "$.text", `"` + number + `"`},
		{"JSON.TOGGLE", key, "$.on"},
		{"JSON.DEL", key, "$.list[?(@.n > " + number + ")]"},
		{"JSON.GET", key, "$..n"},
		{"PEXPIRE", key, number},
	}
	if d.w.scriptsWrite() {
		choices = append(choices, []string{
			"EVAL", "return redis.call('JSON.MERGE', KEYS[1], '$', cjson.encode({drawn = math.random()}))", "1", key,
		})
	}
	return choices[r.IntN(len(choices))]
}

func (d *documenter) changeFilter(key, number string) []string {
	items := []string{"BF.INSERT", key, "CAPACITY", "8", "ERROR", "0.02", "ITEMS"} // small, to force extra layers
	for range 1 + d.w.Rand.IntN(20) {
		items = append(items, strconv.Itoa(d.w.Rand.IntN(400)))
	}
	return [][]string{
		items, items, {"BF.ADD", key, number}, {"BF.EXISTS", key, number}, {"PEXPIRE", key, number},
	}[d.w.Rand.IntN(5)]
}

// expectedError matches the errors for a key or rule that exists, or that has expired or been evicted.
var expectedError = regexp.MustCompile(`(?i)doesn't exist|does not exist|not found|item exists|already`)

func (d *documenter) replied(args []string, r nodetest.Reply) {
	switch text := r.Value.Err(); {
	case text == "":
		d.w.sometimes("document or filter used")
	case d.w.belowLevel(text):
		d.w.sometimes("type refused below its level")
	case !expectedError.MatchString(text):
		d.w.Failf("%s: the reply to %.100q is %.300q", d.name, strings.Join(args, " "), r.Raw)
	}
}

func (d *documenter) unclear([]string, time.Duration, bool) {}

func (d *documenter) refused() {}

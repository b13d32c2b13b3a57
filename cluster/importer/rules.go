package importer

import (
	"strconv"

	"duva/resp"
)

// DUMP omits the compaction rules of a time series. So when an import copies a series again, it also copies the series
// at the other end of each rule, and then recreates the rules from the source's TS.INFO.

// Links holds the compaction rules that a time series takes part in.
type Links struct {
	Source string // the series whose rule writes to this one; "" if there is none
	Rules  []Rule

	lastTime int64
	empty    bool
}

// Rule is a compaction rule of a source series.
type Rule struct {
	Destination       string
	aggregator        string
	bucket, alignment int64
}

// ParseLinks reads a RESP2 reply to TS.INFO.
func ParseLinks(info resp.Value) (l Links) {
	for i := 0; i+1 < len(info.List); i += 2 {
		switch v := info.List[i+1]; string(info.List[i].Text) {
		case "totalSamples":
			l.empty = v.Int == 0
		case "lastTimestamp":
			l.lastTime = v.Int
		case "sourceKey":
			l.Source = string(v.Text)
		case "rules":
			for _, rule := range v.List {
				if f := append(rule.List, resp.Value{}); len(f) > 3 { // old versions have no alignment
					l.Rules = append(l.Rules, Rule{string(f[0].Text), string(f[2].Text), f[1].Int, f[3].Int})
				}
			}
		}
	}
	return l
}

// Commands returns the commands that recreate the rules of the series key, once it and all destinations are copied.
func (l Links) Commands(key []byte, to Target) (all [][][]byte) {
	number := func(n int64) []byte { return strconv.AppendInt(nil, n, 10) }
	for _, r := range l.Rules {
		if destination := []byte(r.Destination); to.KeepsRule(key, destination) {
			all = append(all, command("TS.CREATERULE", key, destination, []byte("AGGREGATION"), []byte(r.aggregator),
				number(r.bucket), number(r.alignment)))
		}
	}
	if len(all) > 0 && !l.empty {
		// A new rule sees only later samples. This duplicate changes no sample, but makes each rule recompute its
		// open bucket.
		all = append(all, command("TS.ADD", key, number(l.lastTime), []byte("nan"), []byte("ON_DUPLICATE"), []byte("FIRST")))
	}
	return all
}

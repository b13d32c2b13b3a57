package node

import (
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"duva/cache"
	"duva/resp"
)

// prefixColumns lists the per-prefix statistics, which appear both as MEMORY PREFIXES fields and as metrics.
var prefixColumns = []struct {
	field  string
	metric metric
	value  func(cache.PrefixRow) int64
}{
	{"keys", metric{name: "prefix_keys", kind: gauge, help: "Keys with a prefix, sampled"},
		func(p cache.PrefixRow) int64 { return int64(math.Round(p.Keys)) }},
	{"bytes", metric{name: "prefix_bytes", kind: gauge, help: "Memory of these keys, sampled"},
		func(p cache.PrefixRow) int64 { return int64(p.Bytes) }},
	{"raw-bytes", metric{name: "prefix_raw_bytes", kind: gauge, help: "Their memory without compression, sampled"},
		func(p cache.PrefixRow) int64 { return int64(p.Bytes + p.SavedBytes) }},
	{"hits", metric{name: "prefix_hits_total", kind: counter, help: "Reads that found such a key, sampled"},
		func(p cache.PrefixRow) int64 { return p.Hits }},
	{"misses", metric{name: "prefix_misses_total", kind: counter, help: "Reads that missed such a key, sampled"},
		func(p cache.PrefixRow) int64 { return p.Misses }},
	{"evictions", metric{name: "prefix_evictions_total", kind: counter, help: "Such keys that were evicted, sampled"},
		func(p cache.PrefixRow) int64 { return p.Evictions }},
	{"expiries", metric{name: "prefix_expiries_total", kind: counter, help: "Such keys that expired, sampled"},
		func(p cache.PrefixRow) int64 { return p.Expiries }},
}

// memoryPrefixes implements MEMORY PREFIXES. Like INFO, it does not wait for a busy shard actor.
func memoryPrefixes(a *nodeActor, c *Client, _ *cache.Call) {
	reply, user := c.later(), c.sess.User()
	a.node.all.WantPrefixes()
	a.node.requestReports(func() {
		reply(func(r *resp.Reply) {
			rows := slices.DeleteFunc(a.node.all.Prefixes(), func(p cache.PrefixRow) bool {
				return user != nil && !user.ReadsPrefix(p.Prefix)
			})
			r.Array(len(rows))
			for _, p := range rows {
				replyPrefix(r, p)
			}
		})
	})
}

func replyPrefix(r *resp.Reply, p cache.PrefixRow) {
	r.Map(len(prefixColumns) + 3)
	r.BulkString("prefix")
	r.BulkString(p.Prefix)
	for _, column := range prefixColumns {
		r.BulkString(column.field)
		r.Int(column.value(p))
	}
	r.BulkString("evicted-idle-ms")
	r.Int(int64(1000 * p.IdleSeconds / float64(max(1, p.Evictions))))
	r.BulkString("sampled")
	r.Int(1)
}

// writePrefixes writes the MEMORY PREFIXES metrics. Prefixes that the reader may not see are counted under the empty
// prefix. So are binary prefixes, because two of them could get the same label, which Prometheus would reject.
func (n *Node) writePrefixes(b *strings.Builder, sees labelRights) {
	rows := n.all.PrefixesFor(func(prefix string) bool {
		return utf8.ValidString(prefix) && sees(prefix, "MEMORY", "PREFIXES")
	})
	for _, column := range prefixColumns {
		column.metric.head(b, "duva_")
		for _, p := range rows {
			column.metric.sample(b, "duva_", "prefix="+quoted(p.Prefix), float64(column.value(p)))
		}
	}
	idle := metric{name: "prefix_evicted_idle_seconds_total", kind: counter,
		help: "Time for which the evicted keys had been unused, sampled"}
	idle.head(b, "duva_")
	for _, p := range rows {
		idle.sample(b, "duva_", "prefix="+quoted(p.Prefix), p.IdleSeconds)
	}
}

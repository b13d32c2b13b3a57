package node

import (
	"strconv"
	"strings"
	"time"

	"duva/cluster/findings"
	"duva/cluster/session"
)

// writeOwn writes a metric of Duva's own that has a single sample.
func (m metric) writeOwn(b *strings.Builder, value float64) {
	m.head(b, "duva_")
	m.sample(b, "duva_", "", value)
}

// part writes a sample of a histogram or summary.
func (m metric) part(b *strings.Builder, suffix, labels string, value float64) {
	m.name += suffix
	m.sample(b, "duva_", labels, value)
}

// writeLeaders writes the metrics of leaders and elections.
func writeLeaders(b *strings.Builder, c *findings.Cluster) {
	metric{name: "led_shards", kind: gauge, help: "Shards that this node leads"}.writeOwn(b, float64(c.Leads))
	metric{name: "leaderless_shards", kind: gauge, help: "Shards of which this node knows no leader"}.
		writeOwn(b, float64(c.Unled))
	metric{name: "elections_total", kind: counter, help: "Times that a shard got a leader after its last one failed"}.
		writeOwn(b, float64(c.Elections))
}

// waitSeconds is the time for which a wait for the disk shows, so that it does not fall between two scrapes.
const waitSeconds = 60

// writeSyncs writes the metrics of the log's disk, as of the last sample.
func (w *watched) writeSyncs(b *strings.Builder) {
	m := metric{name: "fsync_duration_seconds", kind: summary, help: "Time to make the log durable"}
	m.head(b, "duva_")
	m.part(b, "_sum", "", w.disk.SyncTime.Seconds())
	m.part(b, "_count", "", float64(w.disk.Syncs))
	var micros float32
	for _, s := range w.history.Seconds(waitSeconds) {
		micros = max(micros, s[findings.Flush])
	}
	metric{name: "disk_wait_max_seconds", kind: gauge, help: "Longest wait of the log for its disk in the last minute"}.
		writeOwn(b, float64(micros)/1e6)
}

func (n *Node) writeDiskFree(b *strings.Builder) {
	metric{name: "disk_free_bytes", kind: gauge, help: "Free space of the disk that has the directory dir"}.
		writeOwn(b, float64(n.DiskFree()))
}

// The limits of the buckets double from firstBucket to lastBucket. They are limits of session.Histogram, so the counts
// are exact. It does not distinguish durations above a second.
const (
	firstBucket time.Duration = 1 << 10
	lastBucket  time.Duration = 1 << 29
)

// writeLatency writes the sum of the histograms that the tally keeps for LATENCY HISTOGRAM, so it costs commands
// nothing. Empty buckets are written too, because Prometheus can only add histograms with the same buckets.
func writeLatency(b *strings.Builder, tally *session.Tally) {
	m := metric{name: "command_duration_seconds", kind: histogram, help: "Time that the server works on a command"}
	m.head(b, "duva_")
	all, below := tally.Total(), map[time.Duration]int64{}
	all.Doublings(func(limit time.Duration, shorter int64) { below[limit] = shorter })
	var count int64
	for limit := firstBucket; limit <= lastBucket; limit *= 2 {
		count = max(count, below[limit])
		m.part(b, "_bucket", "le="+quoted(strconv.FormatFloat(limit.Seconds(), 'g', -1, 64)), float64(count))
	}
	m.part(b, "_bucket", `le="+Inf"`, float64(all.Count))
	var spent time.Duration
	for _, c := range tally.Commands() {
		spent += c.Spent
	}
	m.part(b, "_sum", "", spent.Seconds())
	m.part(b, "_count", "", float64(all.Count))
}

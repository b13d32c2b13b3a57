package clustertest

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"duva/cluster/node/nodetest"
	"duva/resp"
)

// meter is a client workload that appends samples to a time series with a compaction rule. After each write it reads
// both series from every server. A read must include all samples that were acknowledged or read before it began, and
// the destination must include those whose bucket was closed by then. The writes never name the destination, so this
// checks that a follower's lease accounts for it.
//
// A bucket has room for two samples, whose values are 1 and 2. So its sum tells which of them it includes.
type meter struct {
	w                   *World
	source, destination string
	setup               [][]string // the commands that have yet to succeed before the first sample

	known   []bool // by timestamp: the sample is certainly stored
	open    int    // the buckets before this timestamp are certainly closed
	reading int    // reads without a reply
}

const (
	meterBucket = 2
	meterWindow = 20 // a read during the run covers this many recent timestamps
)

func (w *World) newMeter() *meter {
	m := &meter{w: w, source: "{meter}raw", destination: "{meter}sums"}
	if w.Plan.Replicated && w.Plan.Splits == 0 { // only here may a rule span slots
		m.destination = "meter:sums"
	}
	m.setup = [][]string{
		{"TS.CREATE", m.source}, {"TS.CREATE", m.destination},
		{"TS.CREATERULE", m.source, m.destination, "AGGREGATION", "sum", strconv.Itoa(meterBucket)},
	}
	w.newClient("meter", m)
	return m
}

func meterValue(timestamp int) int { return 1 << (timestamp % meterBucket) }

func (m *meter) next() []string {
	if len(m.setup) > 0 {
		return m.setup[0]
	}
	args, n := []string{"TS.ADD"}, 1
	if m.w.OneIn(8) {
		args, n = []string{"TS.MADD"}, 1+m.w.Rand.IntN(100)
	}
	for range n {
		args = append(args, m.source, strconv.Itoa(len(m.known)), strconv.Itoa(meterValue(len(m.known))))
		m.known = append(m.known, false)
	}
	return args
}

func (m *meter) replied(args []string, r nodetest.Reply) {
	switch text := r.Err(); {
	case m.w.belowLevel(text): // even after the setup, because a node may not have heard of the new level yet
		return
	case len(m.setup) > 0:
		if text != "" && !strings.Contains(text, "already") { // after an attempt with an unclear outcome
			m.w.Failf("meter: the reply to %q is %q", args, text)
		}
		m.setup = m.setup[1:]
		return
	}
	results := r.List
	if args[0] == "TS.ADD" {
		results = []resp.Value{r.Value}
	}
	for i := range len(args) / 3 {
		if i >= len(results) || results[i].Kind != resp.KindInt || strconv.Itoa(int(results[i].Int)) != args[2+3*i] {
			m.w.Failf("meter: the reply to %.100q is %.300q", args, r.Raw)
			return
		}
		m.learn(int(results[i].Int))
	}
	m.w.sometimes("sample acknowledged")
	for _, s := range m.w.servers {
		if s.up && m.reading < 2*serversMax {
			m.read(s, m.destination)
			if m.w.OneIn(4) {
				m.read(s, m.source)
			}
		}
	}
}

func (m *meter) unclear([]string, time.Duration, bool) {}

func (m *meter) refused() {}

// learn notes that a sample is stored.
func (m *meter) learn(timestamp int) {
	m.known[timestamp], m.open = true, max(m.open, timestamp-timestamp%meterBucket)
}

// read reads the recent part of a series from a server's own replica, if it has one.
func (m *meter) read(s *server, key string) {
	from := max(m.open-meterWindow, 0)
	judge := m.judgeOf(s, key, from)
	commands := [][]string{{"READONLY"}, {"TS.RANGE", key, strconv.Itoa(from), "+"}}
	if m.w.Plan.Replicated {
		commands = commands[1:]
	}
	l, left := &line{to: s, orphan: func(string) { m.reading-- }}, len(commands)
	l.line = m.w.Line(s.host, s.member.Node, m.w.net.delay, func(r nodetest.Reply) {
		if left--; left == 0 && l.orphan != nil {
			l.orphan = nil
			m.reading--
			judge(r.Value)
			l.line.Close()
		}
	}, l.lost)
	s.lines = append(s.lines, l)
	m.reading++
	l.line.SendCommands(commands...)
}

// judgeOf returns a function that checks the reply to a TS.RANGE that begins now, and reports whether it has samples
// rather than a redirection or a temporary error.
func (m *meter) judgeOf(s *server, key string, from int) func(reply resp.Value) bool {
	required := slices.Clone(m.known[from:])
	if key == m.destination {
		required = required[:m.open-from]
	}
	return func(reply resp.Value) bool {
		if text := reply.Err(); text != "" {
			if strings.HasPrefix(text, "ERR") && !m.w.belowLevel(text) {
				m.w.Failf("meter: %s replies %q for %s", s.name, text, key)
			}
			return false
		}
		for _, timestamp := range m.samplesIn(key, reply) {
			if m.learn(timestamp); timestamp-from < len(required) {
				required[timestamp-from] = false
			}
		}
		if i := slices.Index(required, true); i >= 0 {
			m.w.Failf("meter: %s at %s lacks the sample at %d: %.300v", key, s.name, from+i, reply)
		}
		m.w.sometimes("series read")
		return true
	}
}

// samplesIn returns the timestamps of the samples that the rows of a reply stand for.
func (m *meter) samplesIn(key string, reply resp.Value) (timestamps []int) {
	for _, row := range reply.List {
		start, width := int(row.List[0].Int), 1
		if key == m.destination {
			width, m.open = meterBucket, max(m.open, min(start+meterBucket, len(m.known)))
		}
		rest, err := strconv.Atoi(string(row.List[1].Text))
		for timestamp := start; timestamp < min(start+width, len(m.known)); timestamp++ {
			if rest&meterValue(timestamp) != 0 {
				timestamps, rest = append(timestamps, timestamp), rest-meterValue(timestamp)
			}
		}
		if err != nil || rest != 0 {
			m.w.Failf("meter: %s has the row %v, which nobody has written", key, row)
		}
	}
	return timestamps
}

// check reads both series in full, once the cluster is at rest.
func (m *meter) check() {
	if !slices.Contains(m.known, true) {
		return
	}
	for _, key := range []string{m.source, m.destination} {
		answered := false
		for _, s := range m.w.servers {
			judge := m.judgeOf(s, key, 0)
			reply, _, err := resp.Decode([]byte(m.w.ask(s, "TS.RANGE", key, "0", "+")))
			answered = err == nil && judge(reply) || answered
		}
		if !answered {
			m.w.Failf("meter: no server returns %s", key)
		}
	}
}

package cache

import (
	"slices"
	"strconv"
	"strings"
)

// streamID returns an id. Most entries have the time 20, see newStreamID.
func (r randomly) streamID() string {
	switch r.IntN(30) {
	case 0:
		return []string{"-", "+", "0", "0-0", "20", "x", "5-x", "", " 7", "+9-1", "18446744073709551615-18446744073709551615", "18446744073709551616", "1--05",
			"20-18446744073709551615", "5-*", "$", ">", "007-3", "1-\x00x", strings.Repeat("0", 130)}[r.IntN(20)]
	case 1, 2:
		return strconv.Itoa(r.IntN(22)) + "-" + strconv.Itoa(r.IntN(5))
	}
	return "20-" + strconv.Itoa(r.IntN(400))
}

func (r randomly) newStreamID() string {
	switch r.IntN(40) {
	case 0:
		return r.streamID()
	case 1:
		return strconv.Itoa(r.IntN(22)) + "-*"
	}
	return "20-*"
}

func (r randomly) interval() (start, end string) {
	start, end = r.streamID(), r.streamID()
	switch r.IntN(4) {
	case 0:
		start = "-"
	case 1:
		start = "(" + start
	}
	switch r.IntN(4) {
	case 0:
		end = "+"
	case 1:
		end = "(" + end
	}
	return start, end
}

func (r randomly) trimming() (args []string) {
	if r.IntN(2) == 0 {
		args = append(args, "MAXLEN")
	} else {
		args = append(args, "minid")
	}
	args = append(args, []string{"~", "=", "", "~"}[r.IntN(4)])
	if args[1] == "" {
		args = args[:1]
	}
	if args[0] == "MAXLEN" {
		args = append(args, strconv.Itoa(r.IntN(400)-2))
	} else {
		args = append(args, r.streamID())
	}
	if r.IntN(6) == 0 {
		args = append(args, "LIMIT", strconv.Itoa(r.IntN(400)-1))
	}
	return append(args, r.references()...)
}

func (r randomly) references() []string {
	return [][]string{nil, {"KEEPREF"}, {"DELREF"}, {"acked"}, {"ACKED", "DELREF"}}[min(4, r.IntN(49)/12)]
}

// countedIDs returns the word IDS, a number, and mostly that many ids.
func (r randomly) countedIDs(id func() string) []string {
	n := 1 + r.IntN(5)
	args := []string{"IDS", strconv.Itoa(n)}
	if r.IntN(30) == 0 {
		args[1] = r.count()
	}
	for range n {
		args = append(args, id())
	}
	return args
}

// settlingCommand returns a command that deletes or releases some entries.
func (r randomly) settlingCommand(k string, id func() string) []string {
	switch r.IntN(4) {
	case 0:
		return slices.Concat([]string{"XDELEX", k}, r.references(), r.countedIDs(id))
	case 1:
		return slices.Concat([]string{"XACKDEL", k, r.group()}, r.references(), r.countedIDs(id))
	}
	args := append([]string{"XNACK", k, r.group(), []string{"SILENT", "fail", "FATAL", "x"}[min(3, r.IntN(40)/13)]}, r.countedIDs(id)...)
	for range r.IntN(3) {
		args = append(args, [][]string{{"FORCE"}, {"RETRYCOUNT", strconv.Itoa(r.IntN(9) - 1)}, {"RETRYCOUNT"}}[min(2, r.IntN(21)/10)]...)
	}
	return args
}

// timedStreamCommand returns commands whose results depend on the exact time, too. id returns one that the stream is likely to have.
func (r randomly) timedStreamCommand(key, id func() string) []string {
	switch r.IntN(8) {
	case 0:
		args := []string{"XREADGROUP", "GROUP", r.group(), r.consumer(), "CLAIM", []string{"0", "1", "5", "50", "100000", "9223372036854775807", "-1", "x"}[r.IntN(50)/7]}
		if r.IntN(4) > 0 {
			args = append(args, "COUNT", strconv.Itoa(r.IntN(8)))
		}
		if r.IntN(10) == 0 {
			args = append(args, "NOACK")
		}
		if one, other := key(), key(); one != other && r.IntN(4) == 0 {
			return append(args, "STREAMS", one, other, ">", []string{">", "0"}[r.IntN(2)])
		}
		return append(args, "STREAMS", key(), ">")
	case 1:
		return r.settlingCommand(key(), id)
	}
	return r.streamCommand(key)
}

// producerCommand returns a command for streams whose ids come from the clock. With auto set, some messages have no name.
func (r randomly) producerCommand(k string, id func() string, auto bool) []string {
	word := func(prefix string, n int) string {
		if r.IntN(60) == 0 {
			return ""
		}
		return prefix + strconv.Itoa(r.IntN(n))
	}
	switch r.IntN(40) {
	case 0:
		args := []string{"XCFGSET", k}
		for range r.IntN(3) {
			args = append(args, [][]string{{"IDMP-DURATION", []string{"86400", "86400", "5000", "86401", "0"}[r.IntN(5)]}, {"idmp-maxsize", r.count()}}[r.IntN(2)]...)
		}
		return args
	case 1, 2, 3:
		return []string{"XIDMPRECORD", k, word("p", 4), word("m", 12), id()}
	case 4, 5, 6:
		return []string{"XINFO", "STREAM", k}
	case 7:
		return [][]string{{"XDEL", k, id()}, {"XGROUP", "CREATE", k, "g", "0", "MKSTREAM"}, {"XADD", k, "IDMP", "p", "m", "5-5", "f", "v"}, {"DEL", k}}[r.IntN(16)/5]
	}
	args := []string{"XADD", k}
	if r.IntN(10) == 0 {
		args = append(args, "MAXLEN", strconv.Itoa(r.IntN(50)))
	}
	if auto && r.IntN(2) == 0 {
		args = append(args, "IDMPAUTO", word("p", 4))
	} else if r.IntN(10) > 0 {
		args = append(args, "IDMP", word("p", 4), word("m", 12))
	}
	args = append(args, "*")
	for range 1 + r.IntN(2) {
		args = append(args, []string{"a", "ab"}[r.IntN(2)], []string{"bc", "c"}[r.IntN(2)])
	}
	return args
}

func (r randomly) fields() (args []string) {
	n := 1 + r.IntN(3)
	if r.IntN(50) == 0 {
		n = 50
	}
	for i := range n {
		name := []string{"name", "a", "b", "12", "temperature"}[i%5]
		if r.IntN(10) == 0 {
			name = r.element()
		}
		args = append(args, name, r.element())
	}
	return args
}

func (r randomly) group() string    { return []string{"g1", "g2", "g3", ""}[min(3, r.IntN(40)/13)] }
func (r randomly) consumer() string { return "c" + strconv.Itoa(r.IntN(5)) }

func (r randomly) pendingCommand(k string) []string {
	args := []string{"XPENDING", k, r.group()}
	if r.IntN(4) == 0 {
		return args
	}
	if r.IntN(4) == 0 {
		args = append(args, "IDLE", []string{"0", "-1", "10000000"}[r.IntN(3)])
	}
	start, end := r.interval()
	args = append(args, start, end, r.count())
	if r.IntN(3) == 0 {
		args = append(args, r.consumer())
	}
	return args
}

func (r randomly) streamCommand(key func() string) []string {
	k := key()
	count := func(args ...string) []string {
		if r.IntN(3) > 0 {
			args = append(args, "COUNT", r.count())
		}
		return args
	}
	ids := func(args ...string) []string {
		for range 1 + r.IntN(4) {
			args = append(args, r.streamID())
		}
		return args
	}
	switch r.IntN(43) {
	case 40, 41, 42:
		return r.settlingCommand(k, r.streamID)
	case 0:
		if r.IntN(2) == 0 {
			return []string{"DEL", k}
		}
		return []string{"XLEN", k}
	case 1, 2:
		start, end := r.interval()
		return count("XRANGE", k, start, end)
	case 3, 4:
		start, end := r.interval()
		return count("XREVRANGE", k, end, start)
	case 5, 6:
		return ids("XDEL", k)
	case 7:
		return append([]string{"XTRIM", k}, r.trimming()...)
	case 8:
		args := []string{"XSETID", k, r.streamID()}
		if r.IntN(2) == 0 {
			args = append(args, "ENTRIESADDED", strconv.Itoa(r.IntN(2000)-1))
		}
		if r.IntN(4) == 0 {
			args = append(args, "MAXDELETEDID", r.streamID())
		}
		return args
	case 9:
		return append(count("XREAD"), "STREAMS", k, key(), r.streamID(), r.streamID())
	case 10:
		args := []string{"XGROUP", "CREATE", k, r.group(), []string{"$", "0", r.streamID()}[r.IntN(3)]}
		if r.IntN(2) == 0 {
			args = append(args, "MKSTREAM")
		}
		if r.IntN(4) == 0 {
			args = append(args, "ENTRIESREAD", strconv.Itoa(r.IntN(300)-3))
		}
		return args
	case 11:
		args := []string{"XGROUP", "SETID", k, r.group(), []string{"$", "0", r.streamID()}[r.IntN(3)]}
		if r.IntN(4) == 0 {
			args = append(args, "ENTRIESREAD", strconv.Itoa(r.IntN(300)-3))
		}
		return args
	case 12:
		if r.IntN(8) == 0 {
			return []string{"XGROUP", "DESTROY", k, r.group()}
		}
		return []string{"XGROUP", "CREATECONSUMER", k, r.group(), r.consumer()}
	case 13:
		return []string{"XGROUP", "DELCONSUMER", k, r.group(), r.consumer()}
	case 14, 15, 16, 17:
		args := count("XREADGROUP", "GROUP", r.group(), r.consumer())
		if r.IntN(10) == 0 {
			args = append(args, "NOACK")
		}
		if r.IntN(4) == 0 {
			return append(args, "STREAMS", k, key(), ">", []string{">", r.streamID()}[r.IntN(2)])
		}
		return append(args, "STREAMS", k, []string{">", ">", ">", r.streamID()}[r.IntN(4)])
	case 18, 19:
		return ids("XACK", k, r.group())
	case 20:
		return r.pendingCommand(k)
	case 21, 22:
		args := append(ids("XCLAIM", k, r.group(), r.consumer(), []string{"0", "0", "-5", "10000000", "x"}[r.IntN(5)]),
			[]string{"RETRYCOUNT", strconv.Itoa(r.IntN(5) - 1)}[:2*r.IntN(2)]...)
		for range r.IntN(3) {
			args = append(args, [][]string{{"FORCE"}, {"JUSTID"}, {"IDLE", "5000000"}, {"TIME", "1000"}, {"LASTID", r.streamID()}, {"x"}, {"TIME"}}[min(r.IntN(30)/4, 6)]...)
		}
		return args
	case 23, 24:
		start, _ := r.interval()
		args := count("XAUTOCLAIM", k, r.group(), r.consumer(), []string{"0", "0", "-5", "10000000", "x"}[r.IntN(5)], start)
		if r.IntN(2) == 0 {
			args = append(args, "JUSTID")
		}
		return args
	case 25:
		return [][]string{{"XINFO", "STREAM", k}, {"XINFO", "GROUPS", k}, {"XINFO", "CONSUMERS", k, r.group()}, {"XINFO", "STREAM", k, "FULL"},
			{"XINFO", "STREAM", k, "FULL", "COUNT", strconv.Itoa(r.IntN(12) - 1)}, {"XINFO", "STREAM", k, "x"}}[r.IntN(6)]
	}
	args := []string{"XADD", k}
	if r.IntN(20) == 0 {
		args = append(args, r.trimming()...)
	}
	if r.IntN(40) == 0 {
		args = append(args, "NOMKSTREAM")
	}
	return append(append(args, r.newStreamID()), r.fields()...)
}

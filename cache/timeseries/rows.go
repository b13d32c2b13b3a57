package timeseries

import (
	"slices"
	"strconv"

	"duva/cache/module"
	"duva/resp"
)

// Rows holds the result of a query. Each row has a timestamp and Width values.
type Rows struct {
	Width  int
	Times  []int64
	Values []float64
}

// Len returns the number of rows.
func (rows *Rows) Len() int { return len(rows.Times) }

// Reset removes all rows, and keeps their memory.
func (rows *Rows) Reset() { rows.truncate(0) }

func (rows *Rows) truncate(n int) {
	rows.Times, rows.Values = rows.Times[:n], rows.Values[:n*rows.Width]
}

// reverse reverses the order of the rows, starting at a position.
func (rows *Rows) reverse(from int) {
	slices.Reverse(rows.Times[from:])
	values := rows.Values[from*rows.Width:]
	if slices.Reverse(values); rows.Width > 1 {
		for row := range slices.Chunk(values, rows.Width) {
			slices.Reverse(row)
		}
	}
}

// Reply appends the rows as an array.
func (rows *Rows) Reply(r *resp.Reply) {
	r.Array(rows.Len())
	rows.ReplyElements(r, 0, rows.Len())
}

// ReplyElements appends the rows from one position up to another, without the header of their array.
func (rows *Rows) ReplyElements(r *resp.Reply, from, to int) {
	var memory [2048]byte
	const longestRow = 32 * (2 + maxAggregators)
	var start [8]byte
	prefix := append(strconv.AppendInt(append(start[:0], '*'), int64(1+rows.Width), 10), "\r\n:"...)
	text := memory[:0]
	for i := from; i < to; i++ {
		text = append(strconv.AppendInt(append(text, prefix...), rows.Times[i], 10), '\r', '\n')
		for _, v := range rows.Values[i*rows.Width:][:rows.Width] {
			text = appendValueReply(text, v, r.Proto)
		}
		if len(text) > len(memory)-longestRow {
			r.Raw(text)
			text = memory[:0]
		}
	}
	r.Raw(text)
}

// AppendSample appends a sample to a reply, as an array of its timestamp and value.
func AppendSample(r *resp.Reply, s Sample) {
	r.Array(2)
	r.Int(s.Time)
	AppendValue(r, s.Value)
}

// AppendValue appends a value to a reply: as a double in RESP3, and as a simple string in RESP2.
func AppendValue(r *resp.Reply, v float64) {
	var memory [40]byte
	r.Raw(appendValueReply(memory[:0], v, r.Proto))
}

// keptValues is the size of a result beyond which TS.RANGE only counts the rows, and computes them again while it sends
// them. The reply must start with their number, and this way it needs little memory however long it is.
const keptValues = 1 << 16

// send finishes a query whose scanner has stream set, and replies with its rows.
func (sc *Scanner) send(scan *module.Scan, rows *Rows, done bool) {
	s := Open(scan.Map)
	if !done {
		sc.runToEnd(s, rows, scan.Pause)
	}
	if sc.fault != "" {
		scan.Reply.Error(sc.fault)
		return
	}
	left := int(min(sc.rows, sc.q.limit()))
	scan.Reply.Array(left)
	send := func(rows *Rows) {
		n, most := min(rows.Len(), left), stepWork/(rowWork*rows.Width)
		for at := 0; at < n; at += most {
			rows.ReplyElements(scan.Reply, at, min(at+most, n))
			scan.Send(min(most, n-at) * rowWork * rows.Width)
		}
		left -= n
	}
	if sc.q.Reverse {
		slices.Reverse(sc.dropped)
	} else {
		send(rows)
	}
	again := Rows{Width: rows.Width}
	for i := 0; i < len(sc.dropped) && left > 0; i++ {
		again.Reset()
		sc.cursor = sc.dropped[i]
		if sc.step(s, &again); sc.q.Reverse {
			again.reverse(0)
		}
		scan.Pause(sc.spent())
		send(&again)
	}
	if sc.q.Reverse {
		send(rows)
	}
}

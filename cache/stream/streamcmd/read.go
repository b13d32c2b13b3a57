package streamcmd

import (
	"math"

	"duva/cache/module"
	"duva/cache/stream"
	"duva/cache/types"
	"duva/resp"
)

// This file implements XLEN, XRANGE, XREVRANGE and XREAD, and the parsing and encoding that other commands share with
// them.

func XLen(c *Call) {
	if st, _, ok := c.read(0); ok {
		c.Reply.Int(st.Length)
	}
}

// appendEntry appends an entry: its id, and then the names and values of its fields.
func appendEntry(r *resp.Reply, e *stream.Entry) {
	r.Array(2)
	appendFields(r, e)
}

// appendClaimed appends an entry in the format of XREADGROUP CLAIM, with the milliseconds since its last delivery and
// its delivery count.
func appendClaimed(r *resp.Reply, e *stream.Entry, idle, deliveries int64) {
	r.Array(4)
	appendFields(r, e)
	r.Int(idle)
	r.Int(deliveries)
}

// appendFields appends the id of an entry and the array of its fields.
func appendFields(r *resp.Reply, e *stream.Entry) {
	appendStreamID(r, e.ID)
	r.Array(2 * e.Fields)
	for e.Fields > 0 {
		name, value := e.Next()
		appendStreamText(r, &name)
		appendStreamText(r, &value)
	}
}

func appendStreamText(r *resp.Reply, t *stream.Text) {
	if n, ok := t.Number(); ok {
		r.BulkInt(n)
	} else {
		r.Bulk(t.Bytes(nil))
	}
}

// entryRange is a range of entries that have yet to be encoded.
type entryRange struct {
	from, to stream.ID
	back     bool
	left     int64
	claims   bool // they are new entries in a reply to XREADGROUP CLAIM
}

func (q *entryRange) appendEntry(r *resp.Reply, e *stream.Entry) {
	if q.claims {
		appendClaimed(r, e, 0, 0)
	} else {
		appendEntry(r, e)
	}
}

// append appends entries until the range is exhausted or the reply reaches limit bytes. It returns how many it
// appended.
func (q *entryRange) append(r *resp.Reply, st *stream.Stream, limit int) (n int) {
	if q.left == 0 {
		return 0
	}
	st.Range(q.from, q.to, q.back, func(e *stream.Entry) bool {
		id := e.ID
		q.appendEntry(r, e)
		q.left--
		n++
		if q.left == 0 || r.Len() < limit {
			return q.left > 0
		}
		if q.back {
			q.to, _ = id.Before()
		} else {
			q.from, _ = id.Next()
		}
		return false
	})
	return n
}

// encode appends the next part of a long reply: see module.Containers.Remain.
func (q *entryRange) encode(r *resp.Reply, v *types.Container, limit int) (done bool) {
	st, _ := stream.Open(v, nil)
	q.append(r, &st, limit)
	return q.left == 0
}

// appendRange appends an array with the entries of st that are in q. If last is true, the array ends the reply, so the
// rest of a long one can be encoded later. In that case, st must come from the most recent Call.read or Call.peek.
func (c *Call) appendRange(k int, st *stream.Stream, q entryRange, last bool) {
	limit := math.MaxInt
	if last {
		limit = c.Most()
	}
	from, all := c.Reply.Mark(), q.left
	n := int64(q.append(c.Reply, st, limit))
	if n < all && c.Reply.Len() >= limit {
		q.left = min(q.left, st.Count(q.from, q.to))
	} else {
		q.left = 0
	}
	c.Reply.InsertArray(from, int(n+q.left))
	if q.left > 0 {
		rest := q // only this copy escapes to the heap
		c.Remain(k, c.value, rest.encode)
	}
}

func XRange(c *Call)    { entriesBetween(c, false) }
func XRevRange(c *Call) { entriesBetween(c, true) }

// parseInterval parses the ids at both ends of a range. An id with the prefix "(" is exclusive.
func parseInterval(c *Call, start, end []byte) (from, to stream.ID, ok bool) {
	parse := func(arg []byte, seq uint64, beside func(stream.ID) (stream.ID, bool),
		errText string) (id stream.ID, ok bool) {
		excluded := len(arg) > 1 && arg[0] == '('
		if excluded {
			arg = arg[1:]
		}
		if id, ok = parseID(arg, seq, excluded); !ok {
			c.Reply.Error(errStreamID)
			return id, false
		}
		if excluded {
			if id, ok = beside(id); !ok {
				c.Reply.Error(errText)
			}
		}
		return id, ok
	}
	if from, ok = parse(start, 0, stream.ID.Next, errStartID); ok {
		to, ok = parse(end, math.MaxUint64, stream.ID.Before, errEndID)
	}
	return from, to, ok
}

func entriesBetween(c *Call, back bool) {
	start, end := c.Args[2], c.Args[3]
	if back {
		start, end = end, start
	}
	from, to, ok := parseInterval(c, start, end)
	if !ok {
		return
	}
	count := int64(math.MaxInt64)
	for args := c.Args[4:]; len(args) > 0; args = args[2:] {
		if len(args) == 1 || !module.Is(args[0], "count") {
			c.Reply.Error(module.ErrSyntax)
			return
		}
		if count, ok = c.Integer(args[1]); !ok {
			return
		}
	}
	st, exists, ok := c.read(0)
	if !ok {
		return
	}
	if exists && count <= 0 {
		c.Reply.NullArray()
		return
	}
	c.appendRange(0, &st, entryRange{from: from, to: to, back: back, left: max(0, count)}, true)
}

const (
	errGroupOption  = "ERR The GROUP option is only supported by XREADGROUP. You called XREAD instead."
	errNoAckOption  = "ERR The NOACK option is only supported by XREADGROUP. You called XREAD instead."
	errClaimOption  = "ERR The CLAIM option is only supported by XREADGROUP. You called XREAD instead."
	errIdleNumber   = "ERR min-idle-time is not an integer or out of range"
	errIdleSign     = "ERR min-idle-time must be a positive integer"
	errMissingGroup = "ERR Missing GROUP option for XREADGROUP"
	errMeaningless  = "ERR The %[1]s ID is meaningless in the context of XREADGROUP: you want to read the history of this consumer by specifying a proper ID, " +
		"or use the > ID to get new messages. The %[1]s ID would just return an empty result set."
	errNewEntries       = "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option."
	errUnbalanced       = "ERR Unbalanced 'xread' list of streams: for each stream key an ID, '+', or '$' must be specified."
	errUnbalancedGroup  = "ERR Unbalanced 'xreadgroup' list of streams: for each stream key an ID or '>' must be specified."
	errUnbalancedLegacy = "ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified."
	errMillisRange      = "ERR timeout is out of range"
	errMillis           = "ERR timeout is not an integer or out of range"
)

// reading holds the options of XREAD or XREADGROUP.
type reading struct {
	group, consumer []byte // nil for XREAD
	count           int64  // maximum entries per stream
	noAck           bool   // NOACK: the entries don't become pending
	blocks          bool   // the command has the BLOCK option
	claims          bool   // CLAIM: idle pending entries come first
	idle            int64  // for CLAIM, the minimum milliseconds since the last delivery
	ids             [][]byte
}

// parseReading parses the arguments of XREAD or XREADGROUP. If they are invalid, it appends an error to the reply.
func parseReading(c *Call, grouped bool) (o reading, ok bool) {
	o.count = math.MaxInt64
	fail := func(text string) (reading, bool) {
		c.Reply.Error(text)
		return o, false
	}
	args, legacy := c.Args, c.Legacy
	for i := 1; i < len(args); i++ {
		more := len(args) - 1 - i
		switch arg := args[i]; {
		case more > 0 && module.Is(arg, "block"):
			i++
			if n, ok := resp.ParseInt(args[i]); !ok {
				return fail(errMillis)
			} else if n < 0 {
				return fail(module.ErrTimeoutNegative)
			} else if n > math.MaxInt64-c.Now && !legacy {
				return fail(errMillisRange)
			}
			o.blocks = true
		case more > 0 && module.Is(arg, "claim") && !legacy:
			if !grouped {
				return fail(errClaimOption)
			}
			i++
			if o.idle, o.claims = resp.ParseInt(args[i]); !o.claims {
				return fail(errIdleNumber)
			} else if o.idle < 0 {
				return fail(errIdleSign)
			}
		case more > 0 && module.Is(arg, "count"):
			i++
			if o.count, ok = resp.ParseInt(args[i]); !ok {
				return fail(module.ErrNotInteger)
			} else if o.count <= 0 {
				o.count = math.MaxInt64
			}
		case more > 0 && module.Is(arg, "streams"):
			switch {
			case more%2 == 0:
			case legacy:
				return fail(errUnbalancedLegacy)
			case grouped:
				return fail(errUnbalancedGroup)
			default:
				return fail(errUnbalanced)
			}
			o.ids = args[i+1+more/2:]
			if grouped && o.group == nil {
				return fail(errMissingGroup)
			}
			return o, true
		case more > 1 && module.Is(arg, "group"):
			if !grouped {
				return fail(errGroupOption)
			}
			o.group, o.consumer = args[i+1], args[i+2]
			i += 2
		case module.Is(arg, "noack"):
			if !grouped {
				return fail(errNoAckOption)
			}
			o.noAck = true
		default:
			return fail(module.ErrSyntax)
		}
	}
	return fail(module.ErrSyntax)
}

// ReadingLevel is the cache.Command.OptionLevel function for XREADGROUP.
func ReadingLevel(args [][]byte) (level int, option string) {
	if OptionAt(args, "claim") > 0 {
		return 4, "CLAIM"
	}
	return 0, ""
}

// insertStreams inserts the header of an XREAD or XREADGROUP reply before the entries of n streams.
func (c *Call) insertStreams(from resp.Mark, n int) {
	var room [16]byte
	head := resp.AppendArray(room[:0], n)
	if c.Reply.Proto == 3 {
		head[0] = '%' // a map
	}
	c.Reply.Insert(from, head)
}

// beginStream appends the key of the next stream. Its entries follow.
func (c *Call) beginStream(k int) {
	if c.Reply.Proto != 3 {
		c.Reply.Array(2)
	}
	c.Reply.Bulk(c.Key(k))
}

func XRead(c *Call) {
	o, ok := parseReading(c, false)
	if !ok {
		return
	}
	after := make([]stream.ID, c.Keys)
	for i := range c.Keys {
		st, _, ok := c.read(i)
		if !ok {
			return
		}
		switch arg := o.ids[i]; {
		case string(arg) == "+" && !c.Legacy: // the last entry
			if st.Length > 0 {
				after[i], _ = st.LastEntry().Before()
			}
		case string(arg) == "$":
			after[i] = st.Last
		case string(arg) == ">":
			c.Reply.Error(errNewEntries)
			return
		default:
			if after[i], ok = parseStrictID(c, arg); !ok {
				return
			}
		}
	}
	served, last := 0, 0
	for i := range c.Keys {
		if st, exists, _ := c.read(i); exists && after[i].Less(st.LastEntry()) {
			served++
			last = i
		} else {
			after[i] = stream.MaxID
		}
	}
	if served == 0 {
		c.noEntries(&o)
		return
	}
	c.insertStreams(c.Reply.Mark(), served)
	for i := range c.Keys {
		from, more := after[i].Next()
		if !more {
			continue
		}
		st, _, _ := c.peek(i)
		c.beginStream(i)
		c.appendRange(i, &st, entryRange{from: from, to: stream.MaxID, left: o.count}, i == last)
	}
}

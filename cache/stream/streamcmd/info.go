package streamcmd

import (
	"math"

	"duva/cache/module"
	"duva/cache/stream"
	"duva/resp"
)

// XINFO describes a stream, its groups and their consumers.

// needStream opens a stream for XINFO. If it does not exist, needStream appends the error to the reply.
func (c *Call) needStream() (st stream.Stream, ok bool) {
	st, exists, ok := c.read(0)
	if ok && !exists {
		c.Reply.Error(module.ErrNoKey)
	}
	st.Legacy = c.Legacy
	return st, exists
}

func XInfoGroups(c *Call) {
	st, ok := c.needStream()
	if !ok {
		return
	}
	r := c.Reply
	r.Array(int(st.Groups))
	st.EachGroup(func(name []byte, g stream.Group) {
		r.Map(6)
		r.BulkString("name")
		r.Bulk(name)
		module.AppendIntField(r, "consumers", st.Consumers(g))
		module.AppendIntField(r, "pending", st.PendingOf(g, stream.Consumer{}))
		appendProgress(r, &st, g)
	})
}

// appendProgress appends the three fields that show how far a group has read.
func appendProgress(r *resp.Reply, st *stream.Stream, g stream.Group) {
	r.BulkString("last-delivered-id")
	appendStreamID(r, g.Last)
	r.BulkString("entries-read")
	appendKnown(r, g.Read, g.Read != stream.Unknown)
	r.BulkString("lag")
	lag, known := st.Lag(g)
	appendKnown(r, lag, known)
}

func appendKnown(r *resp.Reply, n int64, known bool) {
	if known {
		r.Int(n)
	} else {
		r.Null()
	}
}

func XInfoConsumers(c *Call) {
	st, ok := c.needStream()
	if !ok {
		return
	}
	g, ok := st.Group(c.Args[3])
	if !ok {
		appendNoGroup(c, noSuchGroupForKey, 0, c.Args[3])
		return
	}
	r := c.Reply
	r.Array(st.Consumers(g))
	st.EachConsumer(g, func(name []byte, consumer stream.Consumer) {
		r.Map(fieldsOf(&st, 3, 1))
		r.BulkString("name")
		r.Bulk(name)
		module.AppendIntField(r, "pending", st.PendingOf(g, consumer))
		module.AppendIntField(r, "idle", max(0, c.Now-consumer.Seen))
		switch {
		case st.Legacy:
		case consumer.Active == stream.Never:
			module.AppendIntField(r, "inactive", -1)
		default:
			module.AppendIntField(r, "inactive", max(0, c.Now-consumer.Active))
		}
	})
}

// fieldsOf returns the number of fields in a reply map: old below feature level 4, and old+recent from then on.
func fieldsOf(st *stream.Stream, old, recent int) int {
	if st.Legacy {
		return old
	}
	return old + recent
}

const shownInFull = 10 // entries that XINFO STREAM FULL shows without COUNT

func XInfoStream(c *Call) {
	st, ok := c.needStream()
	if !ok {
		return
	}
	options, count := c.Args[3:], int64(shownInFull)
	switch {
	case len(options) == 0:
	case len(options) != 1 && len(options) != 3, !module.Is(options[0], "full"),
		len(options) == 3 && !module.Is(options[1], "count"):
		c.badSubcommand("XINFO")
		return
	case len(options) == 3:
		if count, ok = c.Integer(options[2]); !ok {
			return
		} else if count < 0 {
			count = shownInFull
		} else if count == 0 {
			count = math.MaxInt64
		}
	}
	r := c.Reply
	r.Map(fieldsOf(&st, 10-min(1, len(options)), 6))
	module.AppendIntField(r, "length", st.Length)
	module.AppendIntField(r, "radix-tree-keys", st.Nodes)
	module.AppendIntField(r, "radix-tree-nodes", c.radixNodes(&st))
	r.BulkString("last-generated-id")
	appendStreamID(r, st.Last)
	r.BulkString("max-deleted-entry-id")
	appendStreamID(r, st.Deleted)
	module.AppendIntField(r, "entries-added", st.Added)
	r.BulkString("recorded-first-entry-id")
	appendStreamID(r, st.First)
	if !st.Legacy {
		d := st.Idempotence(c.Now)
		c.Spend(int(d.Expired) * module.CopyWork)
		module.AppendIntField(r, "idmp-duration", d.Seconds)
		module.AppendIntField(r, "idmp-maxsize", d.Names)
		module.AppendIntField(r, "pids-tracked", d.Producers)
		module.AppendIntField(r, "iids-tracked", d.Remembered)
		module.AppendIntField(r, "iids-added", d.Added)
		module.AppendIntField(r, "iids-duplicates", d.Duplicates)
	}
	if len(options) > 0 {
		c.appendFull(&st, count)
		return
	}
	module.AppendIntField(r, "groups", st.Groups)
	for _, end := range [...]struct {
		name string
		back bool
	}{{"first-entry", false}, {"last-entry", true}} {
		r.BulkString(end.name)
		q := entryRange{to: stream.MaxID, back: end.back, left: 1}
		if q.append(r, &st, math.MaxInt) == 0 {
			r.Null()
		}
	}
}

// exactRadixLevel is the first feature level at which radix-tree-nodes is exact even for a very long stream. Older log
// entries must keep the estimate, because a script may have stored it.
const exactRadixLevel = 11

// radixNodes returns the radix-tree-nodes field, which describes a structure that only Redis has.
func (c *Call) radixNodes(st *stream.Stream) int {
	if c.Below(exactRadixLevel) {
		return st.RadixNodes()
	}
	return st.ExactRadixNodes()
}

// appendFull appends the entries and groups of a stream. It shows at most count entries, and at most count pending
// entries for each group and consumer.
func (c *Call) appendFull(st *stream.Stream, count int64) {
	r := c.Reply
	r.BulkString("entries")
	c.appendRange(0, st, entryRange{to: stream.MaxID, left: count}, false)
	r.BulkString("groups")
	r.Array(int(st.Groups))
	st.EachGroup(func(name []byte, g stream.Group) {
		r.Map(fieldsOf(st, 7, 1))
		r.BulkString("name")
		r.Bulk(name)
		appendProgress(r, st, g)
		appendPendingList(c, st, g, stream.Consumer{}, count)
		r.BulkString("consumers")
		r.Array(st.Consumers(g))
		st.EachConsumer(g, func(name []byte, consumer stream.Consumer) {
			r.Map(fieldsOf(st, 4, 1))
			r.BulkString("name")
			r.Bulk(name)
			module.AppendIntField(r, "seen-time", consumer.Seen)
			if !st.Legacy {
				module.AppendIntField(r, "active-time", consumer.Active)
			}
			appendPendingList(c, st, g, consumer, count)
		})
	})
}

// appendPendingList appends the number of pending entries of a group or of one of its consumers, and then lists up to
// count of those entries.
func appendPendingList(c *Call, st *stream.Stream, g stream.Group, of stream.Consumer, count int64) {
	r := c.Reply
	r.BulkString("pel-count")
	all := int64(st.PendingOf(g, of))
	r.Int(all)
	if of == (stream.Consumer{}) && !st.Legacy {
		module.AppendIntField(r, "nacked-count", st.Released(g))
	}
	r.BulkString("pending")
	left := min(count, all)
	r.Array(int(left))
	if left == 0 {
		return
	}
	st.EachPending(g, of, stream.ID{}, func(p stream.Pending) bool {
		if of == (stream.Consumer{}) {
			r.Array(4)
			appendStreamID(r, p.ID)
			r.Bulk(st.Name(g, p))
		} else {
			r.Array(3)
			appendStreamID(r, p.ID)
		}
		r.Int(p.Time)
		r.Int(p.Count)
		left--
		return left > 0
	})
}

func XInfoHelp(c *Call) {
	module.AppendHelp(c.Reply, "XINFO",
		"CONSUMERS <key> <groupname>",
		"    Show consumers of <groupname>.",
		"GROUPS <key>",
		"    Show the stream consumer groups.",
		"STREAM <key> [FULL [COUNT <count>]",
		"    Show information about the stream.")
}

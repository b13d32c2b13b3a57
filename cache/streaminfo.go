package cache

import (
	"math"

	"duva/cache/stream"
	"duva/cache/types"
	"duva/resp"
)

// XINFO returns facts about a stream, its groups and their consumers.

// readStream opens a stream for XINFO. If it does not exist, readStream appends the error to the reply.
func (s *Space) readStream(c *Call, v *types.Container) (st stream.Stream, ok bool) {
	if *v, ok = s.openRead(c, &c.Keys[0], KindStream); !ok {
		return st, false
	}
	if st, ok = s.stream(&c.Keys[0], v); !ok {
		c.Reply.Error(errNoKey)
	}
	st.Legacy = c.Marks&Legacy != 0
	return st, ok
}

func runXInfoGroups(s *Space, c *Call) {
	var v types.Container
	st, ok := s.readStream(c, &v)
	if !ok {
		return
	}
	r := c.Reply
	r.Array(int(st.Groups))
	st.EachGroup(func(name []byte, g stream.Group) {
		r.Map(6)
		r.BulkString("name")
		r.Bulk(name)
		appendIntField(r, "consumers", st.Consumers(g))
		appendIntField(r, "pending", st.PendingOf(g, stream.Consumer{}))
		appendProgress(r, &st, g)
	})
}

// appendProgress appends three fields: how far a group has come.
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

func runXInfoConsumers(s *Space, c *Call) {
	var v types.Container
	st, ok := s.readStream(c, &v)
	if !ok {
		return
	}
	g, ok := st.Group(c.Args[3])
	if !ok {
		appendNoGroup(c, noSuchGroupForKey, &c.Keys[0], c.Args[3])
		return
	}
	r := c.Reply
	r.Array(st.Consumers(g))
	st.EachConsumer(g, func(name []byte, consumer stream.Consumer) {
		r.Map(fieldsOf(&st, 3, 1))
		r.BulkString("name")
		r.Bulk(name)
		appendIntField(r, "pending", st.PendingOf(g, consumer))
		appendIntField(r, "idle", max(0, c.Now-consumer.Seen))
		switch {
		case st.Legacy:
		case consumer.Active == stream.Never:
			appendIntField(r, "inactive", -1)
		default:
			appendIntField(r, "inactive", max(0, c.Now-consumer.Active))
		}
	})
}

// fieldsOf returns the number of fields in a map, of which some are unknown to calls with the mark Legacy.
func fieldsOf(st *stream.Stream, old, recent int) int {
	if st.Legacy {
		return old
	}
	return old + recent
}

const shownInFull = 10 // entries that XINFO STREAM FULL shows without COUNT

func runXInfoStream(s *Space, c *Call) {
	var v types.Container
	st, ok := s.readStream(c, &v)
	if !ok {
		return
	}
	options, count := c.Args[3:], int64(shownInFull)
	switch {
	case len(options) == 0:
	case len(options) != 1 && len(options) != 3, !Is(options[0], "full"), len(options) == 3 && !Is(options[1], "count"):
		appendBadSubcommand(c)
		return
	case len(options) == 3:
		if count, ok = parseInteger(c, options[2]); !ok {
			return
		} else if count < 0 {
			count = shownInFull
		} else if count == 0 {
			count = math.MaxInt64
		}
	}
	r := c.Reply
	r.Map(fieldsOf(&st, 10-min(1, len(options)), 6))
	appendIntField(r, "length", st.Length)
	appendIntField(r, "radix-tree-keys", st.Nodes)
	appendIntField(r, "radix-tree-nodes", st.RadixNodes())
	r.BulkString("last-generated-id")
	appendStreamID(r, st.Last)
	r.BulkString("max-deleted-entry-id")
	appendStreamID(r, st.Deleted)
	appendIntField(r, "entries-added", st.Added)
	r.BulkString("recorded-first-entry-id")
	appendStreamID(r, st.First)
	if !st.Legacy {
		d := st.Idempotence(c.Now)
		s.examined(c, int(d.Expired)*copyWork)
		appendIntField(r, "idmp-duration", d.Seconds)
		appendIntField(r, "idmp-maxsize", d.Names)
		appendIntField(r, "pids-tracked", d.Producers)
		appendIntField(r, "iids-tracked", d.Remembered)
		appendIntField(r, "iids-added", d.Added)
		appendIntField(r, "iids-duplicates", d.Duplicates)
	}
	if len(options) > 0 {
		s.appendFull(c, &v, &st, count)
		return
	}
	appendIntField(r, "groups", st.Groups)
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

// appendFull appends the entries and groups of a stream, with at most count entries in each list.
func (s *Space) appendFull(c *Call, v *types.Container, st *stream.Stream, count int64) {
	r := c.Reply
	r.BulkString("entries")
	s.appendRange(c, &c.Keys[0], v, st, entryRange{to: stream.MaxID, left: count}, false)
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
			appendIntField(r, "seen-time", consumer.Seen)
			if !st.Legacy {
				appendIntField(r, "active-time", consumer.Active)
			}
			appendPendingList(c, st, g, consumer, count)
		})
	})
}

// appendPendingList appends the number of pending entries of a group or one of its consumers, and then the first ones.
func appendPendingList(c *Call, st *stream.Stream, g stream.Group, of stream.Consumer, count int64) {
	r := c.Reply
	r.BulkString("pel-count")
	all := int64(st.PendingOf(g, of))
	r.Int(all)
	if of == (stream.Consumer{}) && !st.Legacy {
		appendIntField(r, "nacked-count", st.Released(g))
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

func runXInfoHelp(s *Space, c *Call) {
	AppendHelp(c.Reply, "XINFO",
		"CONSUMERS <key> <groupname>",
		"    Show consumers of <groupname>.",
		"GROUPS <key>",
		"    Show the stream consumer groups.",
		"STREAM <key> [FULL [COUNT <count>]",
		"    Show information about the stream.")
}

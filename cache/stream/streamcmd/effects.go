package streamcmd

import (
	"duva/cache/stream"
)

// The functions in this file translate changes into commands for Redis and Valkey replicas; see package replicacmd.
// Commands that only Redis supports are sent only if the sink accepts them. Nothing is sent if Call.Effects is nil.
//
// Consumer idle times and iids-duplicates are not replicated exactly. A replica's max-deleted-entry-id may also differ
// after an ACKED trim, because that is sent partly as XDEL.

func (c *Call) writeIDs(ids ...stream.ID) {
	var room [41]byte
	for _, id := range ids {
		c.Effects.Bytes(appendIDText(room[:0], id))
	}
}

// sendEntry replicates a new entry.
func (c *Call) sendEntry(id stream.ID, fields [][]byte, m *message) {
	if c.Effects == nil {
		return
	}
	c.Effects.Begin("XADD", 2+len(fields)).Bytes(c.Key(0))
	c.writeIDs(id)
	c.Effects.Bytes(fields...)
	if m.producer != nil && c.Effects.Sink.UseExtendedStreams() {
		c.Effects.Begin("XIDMPRECORD", 4).Bytes(c.Key(0), m.producer, m.name)
		c.writeIDs(id)
	}
}

// sendExtended replicates the current command verbatim. It is for commands that Redis supports but Valkey doesn't.
func (c *Call) sendExtended() {
	if c.Effects != nil && c.Effects.Sink.UseExtendedStreams() {
		c.Effects.Command(c.Args)
	}
}

// trimAndSend calls TrimWith, and replicates the result. The replica's node boundaries may differ, so it is sent the
// exact length.
func (c *Call) trimAndSend(o *openedStream, t stream.Trim, how stream.References) (removed int64, lookups int) {
	if c.Effects == nil {
		return o.TrimWith(t, how)
	}
	var ids []stream.ID
	removed, lookups = o.TrimEach(t, how, func(part []stream.ID) { ids = append(ids, part...) })
	if removed == 0 {
		return 0, lookups
	}
	if how == stream.DeleteReferences {
		c.sendForgotten(o, ids...)
	}
	for _, id := range ids {
		if o.Length > 0 && o.First.Less(id) { // an earlier entry remains, so XTRIM would not remove this one
			c.sendDeleted(id)
		}
	}
	c.Effects.Begin("XTRIM", 3).Bytes(c.Key(0)).Word("MAXLEN").Int(o.Length)
	return removed, lookups
}

// sendDiscarded replicates the outcome of stream.Stream.Discard.
func (c *Call) sendDiscarded(o *openedStream, id stream.ID, how stream.References, outcome stream.Outcome) {
	if c.Effects == nil {
		return
	}
	if how == stream.DeleteReferences && outcome != stream.Missing {
		c.sendForgotten(o, id)
	}
	if outcome == stream.Deleted {
		c.sendDeleted(id)
	}
}

func (c *Call) sendDeleted(id stream.ID) {
	c.Effects.Begin("XDEL", 2).Bytes(c.Key(0))
	c.writeIDs(id)
}

func (c *Call) sendForgotten(o *openedStream, ids ...stream.ID) {
	o.EachGroup(func(name []byte, _ stream.Group) { c.sendAcknowledged(name, ids...) })
}

// sendAcknowledged replicates that entries are no longer pending in a group.
func (c *Call) sendAcknowledged(group []byte, ids ...stream.ID) {
	if c.Effects != nil {
		c.Effects.Begin("XACK", 2+len(ids)).Bytes(c.Key(0), group)
		c.writeIDs(ids...)
	}
}

// sendDelivered replicates that entries are pending for a consumer, with their delivery time and count.
func (c *Call) sendDelivered(g *openedGroup, consumer []byte, time, count int64, ids ...stream.ID) {
	if c.Effects != nil {
		c.Effects.Begin("XCLAIM", 10+len(ids)).Bytes(c.Key(g.key), g.name, consumer).Int(0)
		c.writeIDs(ids...)
		c.Effects.Word("TIME").Int(time).Word("RETRYCOUNT").Int(count).Word("FORCE").Word("JUSTID")
	}
}

// sendConsumer replicates a new consumer.
func (c *Call) sendConsumer(g *openedGroup, name []byte) {
	if c.Effects != nil {
		c.Effects.Begin("XGROUP", 4).Word("CREATECONSUMER").Bytes(c.Key(g.key), g.name, name)
	}
}

// sendGroup replicates a new group.
func (c *Call) sendGroup(name []byte, g stream.Group) {
	if c.Effects != nil {
		c.Effects.Begin("XGROUP", 7).Word("CREATE").Bytes(c.Key(0), name)
		c.writeIDs(g.Last)
		c.Effects.Word("MKSTREAM").Word("ENTRIESREAD").Int(g.Read)
	}
}

// sendPosition replicates how far a group has read.
func (c *Call) sendPosition(key int, name []byte, g stream.Group) {
	if c.Effects != nil {
		c.Effects.Begin("XGROUP", 6).Word("SETID").Bytes(c.Key(key), name)
		c.writeIDs(g.Last)
		c.Effects.Word("ENTRIESREAD").Int(g.Read)
	}
}

package streamcmd

import (
	"fmt"
	"math"

	"duva/cache/module"
	"duva/cache/stream"
)

// This file implements consumer groups. As in Redis, changes to a stream's groups are invisible to clients that watch
// the stream.

const (
	errBusyGroup   = "BUSYGROUP Consumer Group name already exists"
	errEntriesRead = "ERR value for ENTRIESREAD must be positive or -1"
	errGroupNoKey  = "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the MKSTREAM option " +
		"to create an empty stream automatically."
)

// The error for a missing group depends on the command.
const (
	noSuchGroup       = "No such key '%s' or consumer group '%s'"
	noGroupToRead     = noSuchGroup + " in XREADGROUP with GROUP option"
	noSuchGroupForKey = "No such consumer group '%[2]s' for key name '%[1]s'"
)

const eventNewConsumer = "xgroup-createconsumer"

// openedGroup is a group that a command may change, along with its stream.
type openedGroup struct {
	*openedStream
	group   stream.Group
	name    []byte
	changes int
	touched bool // it has a change that must be stored, but doesn't count toward an RDB save
}

// open finds a group in an open stream, and reports whether it exists.
func (g *openedGroup) open(o *openedStream, name []byte) (found bool) {
	o.quiet = true
	*g = openedGroup{openedStream: o, name: name}
	g.group, found = o.Group(name)
	return found
}

// openGroup opens a group, and counts a hit or miss as a read command would. found is false if the key or the group
// doesn't exist.
func (c *Call) openGroup(k int, name []byte, o *openedGroup) (found, ok bool) {
	if v := c.Read(k); v != nil && v.Len() == 0 {
		return false, true
	}
	st, ok := c.openStream(k)
	return ok && o.open(st, name), ok
}

// needGroup is like openGroup, but replies with an error if the group doesn't exist. format is as in appendNoGroup.
func (c *Call) needGroup(k int, name []byte, o *openedGroup, format string) bool {
	found, ok := c.openGroup(k, name, o)
	if ok && !found {
		appendNoGroup(c, format, k, name)
	}
	return found
}

// closeGroup stores a group if it has changed, without raising an event.
func (c *Call) closeGroup(o *openedGroup) {
	if o.changes > 0 || o.touched {
		o.SetGroup(o.group, o.name)
		o.event = module.NoEvent
		c.closeStream(o.openedStream, o.changes)
	}
}

// appendNoGroup appends the error for a missing group. format takes the key and then the group. Both are cut off at a
// zero byte, as in C.
func appendNoGroup(c *Call, format string, k int, group []byte) {
	c.Reply.Error(noGroupText(format, c.Key(k), group))
}

func noGroupText(format string, key, group []byte) string {
	return "NOGROUP " + fmt.Sprintf(format, module.UntilZero(key), module.UntilZero(group))
}

// takeConsumer returns the named consumer, creating it if necessary. It updates the consumer's seen time and, if active
// is set, the time when it last received entries.
func (c *Call) takeConsumer(o *openedGroup, name []byte, active bool) (consumer stream.Consumer) {
	ok := false
	if o.touched = true; active {
		consumer, ok = o.SeeActive(o.group, name, c.Now)
	} else {
		consumer, ok = o.See(o.group, name, c.Now)
	}
	if ok {
		return consumer
	}
	consumer = o.AddConsumer(o.group, name, c.Now)
	c.sendConsumer(o, name)
	if active {
		consumer, _ = o.SeeActive(o.group, name, c.Now)
	}
	o.changes++
	c.Event(o.key, eventNewConsumer)
	return consumer
}

// seenLately is the age, in milliseconds, up to which a consumer's seen time is left unchanged when it starts blocking.
// That way, a consumer that blocks after every message doesn't cause a second log entry each time.
const seenLately = 1000

// seenRecently reports whether a consumer exists, and was seen so recently that it can start blocking without an
// update to its seen time.
func seenRecently(st *stream.Stream, g stream.Group, name []byte, now int64) bool {
	consumer, ok := st.Consumer(g, name)
	return ok && now-consumer.Seen < seenLately
}

func XReadGroup(c *Call) {
	o, ok := parseReading(c, true)
	if !ok {
		return
	}
	var g openedGroup
	var few [4]stream.ID
	after := few[:0]
	for i := range c.Keys {
		if !c.needGroup(i, o.group, &g, noGroupToRead) {
			return
		}
		id := stream.MaxID
		switch arg := o.ids[i]; {
		case string(arg) == "$", string(arg) == "+" && !g.Legacy:
			c.Reply.Error(fmt.Sprintf(errMeaningless, arg))
			return
		case string(arg) == ">":
		default:
			if id, ok = parseStrictID(c, arg); !ok {
				return
			}
		}
		if id == stream.MaxID && !o.noAck && !c.needDelivery(&g, o.count) {
			return
		}
		after = append(after, id)
	}
	from, served := c.Reply.Mark(), 0
	for k := range c.Keys {
		if c.Keys > 1 {
			c.openGroup(k, o.group, &g)
		} else { // the only key is already open
			c.Read(k) // Redis also counts the read twice
		}
		if after[k] != stream.MaxID {
			c.deliverAgain(&g, &o, after[k])
			served++
		} else if c.deliver(&g, &o, k == c.Keys-1) {
			served++
		} else if !g.Legacy && !(o.blocks && seenRecently(&g.Stream, g.group, o.consumer, c.Now)) {
			c.takeConsumer(&g, o.consumer, false)
		}
		c.closeGroup(&g)
	}
	if served == 0 {
		c.noEntries(&o)
		return
	}
	c.insertStreams(from, served)
}

// deliver replies with the entries that the consumer claims, and those that the group has not delivered yet. It returns
// false if there are none. If last is true, this stream ends the reply, so the rest of a long reply can be encoded
// later.
func (c *Call) deliver(g *openedGroup, o *reading, last bool) bool {
	fresh := g.group.Last.Less(g.Last)
	if !fresh && !o.claims {
		return false
	}
	limit := math.MaxInt
	if last {
		limit = c.Most()
	}
	start := c.Reply.Mark()
	c.beginStream(g.key)
	from, claimed, encoded := c.Reply.Mark(), 0, 0
	if o.claims {
		claimed = c.claimIdle(g, o)
	}
	var few [16]stream.ID
	ids, rest := few[:0], entryRange{to: stream.MaxID, claims: o.claims}
	if first, _ := g.group.Last.Next(); fresh && int64(claimed) < o.count {
		ration := c.ration(o)
		g.Range(first, stream.MaxID, false, func(e *stream.Entry) bool {
			if ids = append(ids, e.ID); c.Reply.Len() < limit {
				rest.appendEntry(c.Reply, e)
				encoded++
			}
			return int64(claimed+len(ids)) < o.count && int64(len(ids)) < ration
		})
		c.takeRation(o, len(ids), ration)
	}
	if claimed+len(ids) == 0 {
		c.Reply.Truncate(start)
		return false
	}
	c.Reply.InsertArray(from, claimed+len(ids))
	if g.changes++; len(ids) == 0 {
		return true
	}
	consumer := c.takeConsumer(g, o.consumer, !o.noAck)
	for _, id := range ids {
		g.Advance(&g.group, id)
	}
	if !o.noAck {
		c.deliverNew(g, consumer, ids)
		c.sendDelivered(g, o.consumer, c.Now, 1, ids...)
	}
	c.sendPosition(g.key, g.name, g.group)
	if encoded < len(ids) {
		rest := rest // only this copy escapes to the heap
		rest.from, rest.left = ids[encoded], int64(len(ids)-encoded)
		c.Remain(g.key, g.value, rest.encode)
	}
	return true
}

// deliverAgain replies with a consumer's pending entries after the given id.
func (c *Call) deliverAgain(g *openedGroup, o *reading, after stream.ID) {
	c.beginStream(g.key)
	consumer := c.takeConsumer(g, o.consumer, false)
	g.changes++
	var pending []stream.Pending
	if first, ok := after.Next(); ok {
		g.EachPending(g.group, consumer, first, func(p stream.Pending) bool {
			pending = append(pending, p)
			return int64(len(pending)) < o.count
		})
	}
	c.Reply.Array(len(pending))
	for _, p := range pending {
		if e, ok := g.Find(p.ID); ok {
			appendEntry(c.Reply, &e)
			p.Time, p.Count = c.Now, nextDeliveryCount(c, p.Count)
			g.Deliver(g.group, consumer, p)
			c.sendDelivered(g, o.consumer, p.Time, p.Count, p.ID)
			continue
		}
		c.Reply.Array(2)
		appendStreamID(c.Reply, p.ID)
		c.Reply.NullArray()
	}
}

func XAck(c *Call) {
	var g openedGroup
	found, ok := c.openGroup(0, c.Args[2], &g)
	if !ok {
		return
	}
	if !found {
		c.Reply.Int(0)
		return
	}
	var few [8]stream.ID
	ids, ok := parseIDs(c, few[:0], c.Args[3:])
	if !ok {
		return
	}
	for _, id := range ids {
		if g.Acknowledge(g.group, id) {
			g.changes++
		}
	}
	c.Reply.Int(int64(g.changes))
	c.closeGroup(&g)
}

// badSubcommand appends the error for a subcommand with invalid arguments.
func (c *Call) badSubcommand(container string) {
	c.Reply.Error("ERR unknown subcommand or wrong number of arguments for '" + string(c.Args[1]) +
		"'. Try " + container + " HELP.")
}

// parseGroupOptions parses the arguments of XGROUP that follow the id.
func parseGroupOptions(c *Call, creates bool) (create bool, read int64, ok bool) {
	read = stream.Unknown
	for args := c.Args[5:]; len(args) > 0; args = args[1:] {
		switch {
		case creates && module.Is(args[0], "mkstream"):
			create = true
		case len(args) > 1 && module.Is(args[0], "entriesread"):
			if read, ok = c.Integer(args[1]); !ok {
				return false, 0, false
			} else if read < stream.Unknown {
				c.Reply.Error(errEntriesRead)
				return false, 0, false
			}
			args = args[1:]
		default:
			c.badSubcommand("XGROUP")
			return false, 0, false
		}
	}
	return create, read, true
}

// openForGroups opens the stream for XGROUP. If the stream doesn't exist, it replies with an error, unless creates is
// set.
func (c *Call) openForGroups(event string, creates bool) (o *openedStream, ok bool) {
	if o, ok = c.openStream(0); !ok {
		return nil, false
	}
	if !o.exists && !creates {
		c.Reply.Error(errGroupNoKey)
		return nil, false
	}
	o.event, o.quiet = event, true
	return o, true
}

// openNamedGroup is like openForGroups, for the subcommands whose group must exist.
func (c *Call) openNamedGroup(event string) (o *openedStream, g stream.Group, ok bool) {
	if o, ok = c.openForGroups(event, false); !ok {
		return nil, g, false
	}
	if g, ok = o.Group(c.Args[3]); !ok {
		appendNoGroup(c, noSuchGroupForKey, 0, c.Args[3])
	}
	return o, g, ok
}

// capEntriesRead caps the ENTRIESREAD option at the number of entries ever added to the stream. Below feature level 4,
// there is no cap.
func (o *openedStream) capEntriesRead(read int64) int64 {
	if o.Legacy {
		return read
	}
	return min(read, o.Added)
}

func XGroupCreate(c *Call) {
	create, read, ok := parseGroupOptions(c, true)
	if !ok {
		return
	}
	o, ok := c.openForGroups("xgroup-create", create)
	if !ok {
		return
	}
	if len(c.Args) > 8 {
		c.badSubcommand("XGROUP")
		return
	}
	last := o.Last
	if string(c.Args[4]) != "$" {
		if last, ok = parseStrictID(c, c.Args[4]); !ok {
			return
		}
	}
	if _, taken := o.Group(c.Args[3]); taken {
		c.Reply.Error(errBusyGroup)
		return
	}
	if !o.exists {
		c.createStream(o)
	}
	g := o.AddGroup(c.Args[3], last, o.capEntriesRead(read))
	c.sendGroup(c.Args[3], g)
	c.closeStream(o, 1)
	c.Reply.OK()
}

func XGroupSetID(c *Call) {
	_, read, ok := parseGroupOptions(c, false)
	if !ok {
		return
	}
	o, g, ok := c.openNamedGroup("xgroup-setid")
	if !ok {
		return
	}
	if len(c.Args) > 7 {
		c.badSubcommand("XGROUP")
		return
	}
	g.Last, g.Read = o.Last, o.capEntriesRead(read)
	if string(c.Args[4]) != "$" {
		if g.Last, ok = parseID(c.Args[4], 0, false); !ok {
			c.Reply.Error(errStreamID)
			return
		}
	}
	o.SetGroup(g, c.Args[3])
	c.sendPosition(0, c.Args[3], g)
	c.closeStream(o, 1)
	c.Reply.OK()
}

func XGroupDestroy(c *Call) {
	o, ok := c.openForGroups("xgroup-destroy", false)
	if !ok {
		return
	}
	g, ok := o.Group(c.Args[3])
	if !ok {
		c.Reply.Int(0)
		return
	}
	o.DeleteGroup(g, c.Args[3])
	c.closeStream(o, 1)
	c.Reply.Int(1)
}

func XGroupCreateConsumer(c *Call) {
	o, g, ok := c.openNamedGroup(eventNewConsumer)
	if !ok {
		return
	}
	if _, taken := o.Consumer(g, c.Args[4]); taken {
		c.Reply.Int(0)
		return
	}
	o.AddConsumer(g, c.Args[4], c.Now)
	c.closeStream(o, 1)
	c.Reply.Int(1)
}

func XGroupDelConsumer(c *Call) {
	o, g, ok := c.openNamedGroup("xgroup-delconsumer")
	if !ok {
		return
	}
	consumer, ok := o.Consumer(g, c.Args[4])
	if !ok {
		c.Reply.Int(0)
		return
	}
	pending := o.DeleteConsumer(g, consumer, c.Args[4])
	c.closeStream(o, 1)
	c.Reply.Int(int64(pending))
}

func XGroupHelp(c *Call) {
	module.AppendHelp(c.Reply, "XGROUP",
		"CREATE <key> <groupname> <id|$> [option]",
		"    Create a new consumer group. Options are:",
		"    * MKSTREAM",
		"      Create the empty stream if it does not exist.",
		"    * ENTRIESREAD entries_read",
		"      Set the group's entries_read counter (internal use).",
		"CREATECONSUMER <key> <groupname> <consumer>",
		"    Create a new consumer in the specified group.",
		"DELCONSUMER <key> <groupname> <consumer>",
		"    Remove the specified consumer.",
		"DESTROY <key> <groupname>",
		"    Remove the specified group.",
		"SETID <key> <groupname> <id|$> [ENTRIESREAD entries_read]",
		"    Set the current group ID and entries_read counter.")
}

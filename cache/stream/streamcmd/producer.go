package streamcmd

import (
	"fmt"

	"duva/cache/module"
	"duva/cache/stream"
	"duva/persist/rdb"
)

// Idempotent producers: XADD uses a message's name (idempotent id) to detect that it has been resent.

const (
	errNamedTwice    = "ERR syntax error, IDMP/IDMPAUTO specified multiple times"
	errAutoProducer  = "ERR syntax error, IDMPAUTO requires a non-empty producer ID"
	errNamedProducer = "ERR syntax error, IDMP requires a non-empty producer ID"
	errNamedMessage  = "ERR syntax error, IDMP requires a non-empty idempotent ID"
	errNamedID       = "ERR syntax error, IDMP/IDMPAUTO can be used only with auto-generated IDs"
	errNoWindow      = "ERR At least one parameter must be specified"
	errEmptyProducer = "ERR producer ID must be non-empty"
	errEmptyMessage  = "ERR idempotent ID must be non-empty"
	errNoMessage     = "ERR No such message in stream"
)

// ErrOtherEntry is the reply to XIDMPRECORD if the stream already maps the message to a different entry.
const ErrOtherEntry = "ERR IID already exists for this producer with a different stream ID"

// message holds XADD's IDMP or IDMPAUTO option.
type message struct {
	producer []byte // nil if the command has neither option
	name     []byte // with IDMPAUTO, nil until XAdd derives it from the fields
}

// parse parses the option's values, and returns an error message or "".
func (m *message) parse(values [][]byte) (errText string) {
	auto := len(values) == 1
	switch {
	case m.producer != nil:
		return errNamedTwice
	case len(values[0]) == 0 && auto:
		return errAutoProducer
	case len(values[0]) == 0:
		return errNamedProducer
	case !auto && len(values[1]) == 0:
		return errNamedMessage
	case !auto:
		m.name = values[1]
	}
	m.producer = values[0]
	return ""
}

// replyIfDuplicate reports whether the stream has already seen the message. If so, it replies with the earlier entry's
// id.
func (c *Call) replyIfDuplicate(o *openedStream, m *message) bool {
	c.Spend(module.NodeWork)
	id, known := o.Recall(m.producer, m.name, c.Now)
	if known {
		o.CountDuplicate()
		c.closeSilently(o, 1)
		appendStreamID(c.Reply, id)
	}
	return known
}

// closeSilently is like closeStream, but doesn't notify any clients.
func (c *Call) closeSilently(o *openedStream, n int) {
	o.quiet, o.event = true, module.NoEvent
	c.closeStream(o, n)
}

func XCfgSet(c *Call) {
	o, ok := c.openExisting()
	if !ok {
		return
	}
	var given stream.Window
	w := o.Window()
	for args := c.Args[2:]; len(args) > 0; args = args[2:] {
		switch {
		case len(args) > 1 && module.Is(args[0], "idmp-duration"):
			ok = parseWindowLimit(c, args[1], &given.Seconds, "IDMP-DURATION", rdb.MaxStreamWindowSeconds, "seconds")
			w.Seconds = given.Seconds
		case len(args) > 1 && module.Is(args[0], "idmp-maxsize"):
			ok = parseWindowLimit(c, args[1], &given.Names, "IDMP-MAXSIZE", rdb.MaxStreamWindowNames, "entries")
			w.Names = given.Names
		default:
			c.Reply.Error(module.ErrSyntax)
			return
		}
		if !ok {
			return
		}
	}
	if given == (stream.Window{}) {
		c.Reply.Error(errNoWindow)
		return
	}
	if w != o.Window() {
		o.SetWindow(w)
		c.sendExtended()
		c.closeSilently(o, 1)
	}
	c.Reply.OK()
}

// parseWindowLimit parses the value of an XCFGSET option into *n. If the value is invalid, or a nonzero *n shows that
// the option is repeated, it appends an error to the reply.
func parseWindowLimit(c *Call, arg []byte, n *int64, option string, limit int64, unit string) (ok bool) {
	if *n != 0 {
		c.Reply.Error("ERR " + option + " specified multiple times")
		return false
	}
	if *n, ok = c.Integer(arg); ok && (*n < 1 || *n > limit) {
		c.Reply.Error(fmt.Sprintf("ERR %s must be between 1 and %d %s", option, limit, unit))
		return false
	}
	return ok
}

func XIdmpRecord(c *Call) {
	producer, name := c.Args[2], c.Args[3]
	id, ok := parseStrictID(c, c.Args[4])
	switch {
	case !ok:
		return
	case len(producer) == 0:
		c.Reply.Error(errEmptyProducer)
		return
	case len(name) == 0:
		c.Reply.Error(errEmptyMessage)
		return
	}
	o, ok := c.openExisting()
	if !ok {
		return
	}
	c.Spend(2 * module.NodeWork)
	if _, ok := o.Find(id); !ok {
		c.Reply.Error(errNoMessage)
		return
	}
	changes := 0
	switch before, known := o.Recall(producer, name, c.Now); {
	case !known:
		o.Remember(producer, name, id)
		c.sendExtended()
		changes++
		fallthrough
	case before == id:
		c.Reply.OK()
	default:
		c.Reply.Error(ErrOtherEntry)
	}
	c.closeSilently(o, changes) // Recall may have forgotten expired names
}

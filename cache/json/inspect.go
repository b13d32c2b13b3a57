package json

import (
	"strings"

	"duva/cache/json/jsondoc"
)

// inspect writes the reply for a read command that applies to matches of the given kind.
func (c *call) inspect(matches []jsondoc.Match, kind jsondoc.Kind, visit visitor) error {
	switch {
	case !c.path.IsLegacy():
		return c.visitAll(matches, kind, visit)
	case len(matches) == 0:
		return c.pathError("does not exist")
	}
	v := matches[0].In(c.doc)
	if v.Kind() != kind {
		_, expected, _ := strings.Cut(kindNames[kind], " ")
		return replyError("WRONGTYPE wrong type of path value - expected " + expected + " but found " + v.TypeName())
	}
	return visit(matches[0], v)
}

// describe returns the body of a command that takes a key and an optional path, and calls reply for each match of the
// given kind. A legacy path uses only its first match.
func describe(kind jsondoc.Kind, reply func(*call, jsondoc.Value)) func(*call) error {
	return func(c *call) error {
		matches, err := c.locateOptional(2)
		switch {
		case err != nil:
			return err
		case c.path.IsLegacy() && (c.doc == nil || kind == jsondoc.Object && len(matches) == 0):
			c.Reply.Null()
			return nil
		case c.doc == nil:
			return errNoKey
		}
		return c.inspect(matches, kind, func(_ jsondoc.Match, v jsondoc.Value) error {
			reply(c, v)
			return nil
		})
	}
}

// These are JSON.STRLEN, JSON.ARRLEN, JSON.OBJLEN and JSON.OBJKEYS. JSON.STRLEN counts bytes of UTF-8.
var (
	StrLen  = command(describe(jsondoc.String, func(c *call, v jsondoc.Value) { c.Reply.Int(int64(len(c.w.Text(v)))) }))
	ArrLen  = command(describe(jsondoc.Array, (*call).replyLen))
	ObjLen  = command(describe(jsondoc.Object, (*call).replyLen))
	ObjKeys = command(describe(jsondoc.Object, (*call).replyNames))
)

func (c *call) replyLen(v jsondoc.Value) { c.Reply.Int(int64(c.w.Len(v))) }

func (c *call) replyNames(object jsondoc.Value) {
	c.Reply.Array(c.w.Len(object))
	for members := c.w.Children(object); members.Next(); {
		c.bulk(c.w.Text(members.Name()))
	}
}

// replyEach replies for matches of any kind. The reply is an array, except that a legacy path replies only for its
// first match.
func (c *call) replyEach(matches []jsondoc.Match, reply func(jsondoc.Value)) error {
	switch {
	case !c.path.IsLegacy():
		c.Reply.Array(len(matches))
	case len(matches) == 0:
		return c.pathError("does not exist")
	default:
		matches = matches[:1]
	}
	for _, m := range matches {
		c.w.Spend(16)
		reply(m.In(c.doc))
	}
	return c.w.Err()
}

// TypeOf is JSON.TYPE. In RESP3, its reply is wrapped in an extra array.
var TypeOf = command(func(c *call) error {
	matches, err := c.locateOptional(2)
	if err != nil {
		return err
	}
	if c.Reply.Proto == 3 {
		c.Reply.Array(1)
	}
	if c.doc == nil || c.path.IsLegacy() && len(matches) == 0 {
		c.Reply.Null()
		return nil
	}
	return c.replyEach(matches, func(v jsondoc.Value) { c.Reply.BulkString(v.TypeName()) })
})

// DebugMemory is JSON.DEBUG MEMORY. It reports the length of a value's compact text.
var DebugMemory = command(func(c *call) error {
	matches, err := c.locateOptional(3)
	if err != nil {
		return err
	}
	if c.doc == nil && c.path.IsLegacy() {
		c.Reply.Int(0)
		return nil
	}
	return c.replyEach(matches, func(v jsondoc.Value) { c.Reply.Int(int64(len(v))) })
})

// Resp is JSON.RESP.
var Resp = command(func(c *call) error {
	matches, err := c.locateOptional(2)
	switch {
	case err != nil:
		return err
	case c.doc == nil:
		c.Reply.Null()
		return nil
	case !c.path.IsLegacy() && totalBytes(c.doc, matches) > jsondoc.MaxOutputBytes:
		return jsondoc.ErrTooMuchOutput
	}
	return c.replyEach(matches, c.replyValue)
})

// replyValue appends v using native RESP types. It stops early if the workspace has an error.
func (c *call) replyValue(v jsondoc.Value) {
	c.w.Spend(32)
	switch v.Kind() {
	case jsondoc.Null:
		c.Reply.Null()
	case jsondoc.Boolean:
		if v.IsTrue() {
			c.Reply.Simple("true")
		} else {
			c.Reply.Simple("false")
		}
	case jsondoc.Number:
		if n, ok := v.Int(); ok {
			c.Reply.Int(n)
		} else {
			c.Reply.Decimal(v)
		}
	case jsondoc.String:
		c.bulk(c.w.Text(v))
	case jsondoc.Array:
		c.Reply.Array(1 + c.w.Len(v))
		c.Reply.Simple("[")
		for elements := c.w.Children(v); c.w.Err() == nil && elements.Next(); {
			c.replyValue(elements.Value())
		}
	case jsondoc.Object:
		c.Reply.Array(1 + 2*c.w.Len(v))
		c.Reply.Simple("{")
		for members := c.w.Children(v); c.w.Err() == nil && members.Next(); {
			c.bulk(c.w.Text(members.Name()))
			c.replyValue(members.Value())
		}
	}
}

package json

import (
	"duva/cache/json/jsondoc"
	"duva/cache/module"
)

// visitor handles a match of the right type, and appends one reply.
type visitor func(m jsondoc.Match, v jsondoc.Value) error

// kindNames describes the kinds that inspect and update can require, in the wording of RedisJSON's errors.
var kindNames = [...]string{
	jsondoc.Boolean: "a bool",
	jsondoc.String:  "a string",
	jsondoc.Array:   "an array",
	jsondoc.Object:  "an object",
}

// visitAll replies with an array containing visit's reply for each match of the given kind, and null for any other
// match.
func (c *call) visitAll(matches []jsondoc.Match, kind jsondoc.Kind, visit visitor) error {
	c.Reply.Array(len(matches))
	for _, m := range matches {
		c.w.Spend(16)
		if v := m.In(c.doc); v.Kind() != kind {
			c.Reply.Null()
		} else if err := visit(m, v); err != nil {
			return err
		}
		if c.replied > jsondoc.MaxOutputBytes {
			return jsondoc.ErrTooMuchOutput
		}
	}
	return nil
}

// visitForLast visits each match of the given kind, but keeps only the last reply.
func (c *call) visitForLast(matches []jsondoc.Match, kind jsondoc.Kind, visit visitor) error {
	start, found := c.Reply.Mark(), false
	for _, m := range matches {
		c.w.Spend(16)
		if v := m.In(c.doc); v.Kind() == kind {
			c.Reply.Truncate(start)
			if err := visit(m, v); err != nil {
				return err
			}
			found = true
		}
	}
	if !found {
		return c.pathError("does not exist or not " + kindNames[kind])
	}
	return nil
}

// update runs a command that modifies the values of one kind at path. visit records the changes in the workspace.
func (c *call) update(path []byte, kind jsondoc.Kind, event string, visit visitor) error {
	matches, err := c.locate(path)
	if err == nil {
		err = c.countRepeats(matches)
	}
	switch {
	case err != nil:
	case c.doc == nil:
		err = errNoKey
	case c.path.IsLegacy():
		err = c.visitForLast(matches, kind, visit)
	default:
		err = c.visitAll(matches, kind, visit)
	}
	if err != nil {
		return err
	}
	return c.applyChanges(event)
}

// Toggle is JSON.TOGGLE.
var Toggle = command(func(c *call) error {
	path, err := c.optionalPath(2)
	if err != nil {
		return err
	}
	yes, no := c.w.Piece([]byte("true")), c.w.Piece([]byte("false"))
	return c.update(path, jsondoc.Boolean, "json.toggle", func(m jsondoc.Match, v jsondoc.Value) error {
		piece, text, number := yes, "true", int64(1)
		r := c.nextUpdate(m)
		if v.IsTrue() == (r.done%2 == 1) {
			piece, text, number = no, "false", 0
		}
		if r.isLast() {
			c.w.Replace(m, piece)
		}
		if c.path.IsLegacy() {
			c.Reply.BulkString(text)
		} else {
			c.Reply.Int(number)
		}
		return nil
	})
})

// StrAppend is JSON.STRAPPEND.
var StrAppend = command(func(c *call) error {
	path, last := legacyRoot, len(c.Args)-1
	switch {
	case last > 3:
		return replyError(module.ErrSyntax)
	case last == 3:
		path = c.Args[2]
	}
	tail, err := c.parseValue(c.Args[last])
	if err != nil {
		return err
	}
	if tail.Kind() != jsondoc.String {
		return errValueType("a string in double quotes", tail)
	}
	content := tail[1 : len(tail)-1]
	piece, added := c.w.Piece(content), len(c.w.Text(tail))
	return c.update(path, jsondoc.String, "json.strappend", func(m jsondoc.Match, v jsondoc.Value) error {
		r := c.nextUpdate(m)
		if r.isLast() {
			all, err := c.repeated(r, piece, content)
			if err != nil {
				return err
			}
			c.w.Extend(m, all)
		}
		c.Reply.Int(int64(len(c.w.Text(v))) + int64(r.done)*int64(added))
		return nil
	})
})

func errValueType(expected string, v jsondoc.Value) error {
	return replyError("ERR wrong type of value - expected " + expected + " but found " + v.TypeName())
}

// NumIncrBy is JSON.NUMINCRBY.
var NumIncrBy = command(func(c *call) error { return c.calculate("json.numincrby", jsondoc.Add) })

// NumMultBy is JSON.NUMMULTBY.
var NumMultBy = command(func(c *call) error { return c.calculate("json.nummultby", jsondoc.Multiply) })

// NumPowBy is JSON.NUMPOWBY.
var NumPowBy = command(func(c *call) error { return c.calculate("json.numpowby", jsondoc.Power) })

// calculate replaces each number at a path with the result of an operation. In RESP3 the reply is an array of the
// results, for both kinds of path. In RESP2 it is JSON text.
func (c *call) calculate(event string, operate func(dst []byte, a, b jsondoc.Value) ([]byte, error)) error {
	operand, err := c.parseValue(c.Args[3])
	if err != nil {
		return err
	}
	if operand.Kind() != jsondoc.Number {
		return errValueType("a number", operand)
	}
	matches, err := c.locate(c.Args[2])
	if err != nil {
		return err
	}
	if c.doc == nil {
		return errNoKey
	}
	if err := c.countRepeats(matches); err != nil {
		return err
	}
	var last jsondoc.Value
	c.output = append(c.output[:0], '[')
	for i, m := range matches {
		if i > 0 {
			c.output = append(c.output, ',')
		}
		v, from := m.In(c.doc), len(c.output)
		if c.w.Spend(16); v.Kind() != jsondoc.Number {
			c.output = append(c.output, "null"...)
			continue
		}
		r := c.nextUpdate(m)
		if r.done > 1 {
			v = r.number
		}
		if c.output, err = operate(c.output, v, operand); err != nil {
			return err
		}
		last = c.output[from:]
		if r.number = last; r.isLast() {
			c.w.Replace(m, c.w.Piece(last))
		}
		c.w.Spend(4 * (len(v) + len(operand) + len(last)))
		if err := c.w.Err(); err != nil {
			return err
		}
	}
	c.output = append(c.output, ']')
	switch {
	case c.Reply.Proto == 3:
		c.Reply.Array(len(matches))
		for results := c.w.Children(c.output); results.Next(); {
			c.replyValue(results.Value())
		}
	case !c.path.IsLegacy():
		c.bulk(c.output)
	case last == nil:
		return c.pathError("does not exist or not a number")
	default:
		c.Reply.Bulk(last)
	}
	return c.applyChanges(event)
}

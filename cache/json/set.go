package json

import (
	"bytes"
	"cmp"
	"slices"

	"duva/cache/json/jsondoc"
	"duva/cache/module"
)

// condition is the option NX or XX of JSON.SET.
type condition uint8

const (
	always condition = iota
	ifMissing
	ifExists
)

// Set is JSON.SET.
var Set = command(func(c *call) error {
	when, err := parseCondition(c.Args[4:])
	if err != nil {
		return err
	}
	return c.write("json.set", func(v jsondoc.Value) (jsondoc.Value, error) { return c.set(v, when) })
})

func parseCondition(options [][]byte) (when condition, err error) {
	for _, option := range options {
		switch {
		case when == always && module.Is(option, "nx"):
			when = ifMissing
		case when == always && module.Is(option, "xx"):
			when = ifExists
		default:
			return when, replyError(module.ErrSyntax)
		}
	}
	return when, nil
}

// Merge is JSON.MERGE.
var Merge = command(func(c *call) error { return c.write("json.merge", c.merge) })

// write runs a command with key, path and value arguments. The callback change returns the new document, or nil for a
// null reply.
func (c *call) write(event string, change func(jsondoc.Value) (jsondoc.Value, error)) error {
	if err := c.parsePath(c.Args[2]); err != nil {
		return err
	}
	if err := c.open(0); err != nil {
		return err
	}
	v, err := c.parseValue(c.Args[3])
	if err != nil {
		return err
	}
	doc, err := change(v)
	switch {
	case err != nil:
		return err
	case doc == nil:
		c.Reply.Null()
	default:
		c.store(doc, event)
		c.Reply.OK()
	}
	return nil
}

// set returns c.doc with v stored at the path. It returns nil if the condition fails or the path's parent does not
// exist.
func (c *call) set(v jsondoc.Value, when condition) (jsondoc.Value, error) {
	switch exists := c.doc != nil; {
	case !exists && when == ifExists, exists && when == ifMissing && c.path.IsRoot():
		return nil, nil
	case c.path.IsRoot():
		return v, nil
	case !exists:
		return nil, errNotRoot
	}
	matches, err := c.w.Find(&c.path, c.doc)
	switch {
	case err != nil || len(matches) > 0 && when == ifMissing || len(matches) == 0 && when == ifExists:
		return nil, err
	case len(matches) == 0:
		return c.addMember(v)
	}
	if err := checkDepth(matches, c.w.Depth(v)); err != nil {
		return nil, err
	}
	piece := c.w.Piece(v)
	for _, m := range matches {
		c.w.Replace(m, piece)
	}
	c.output, err = c.w.Apply(c.output[:0], c.doc)
	return c.output, err
}

// checkDepth checks that replacing each match with a value of the given depth stays within the nesting limit.
func checkDepth(matches []jsondoc.Match, depth int) error {
	for _, m := range matches {
		if !m.CanHold(depth) {
			return jsondoc.ErrTooDeep
		}
	}
	return nil
}

var comma, colon = []byte(","), []byte(":")

// addMember returns c.doc with a new member added at a path that has no match. It returns nil if there is no parent
// object.
func (c *call) addMember(v jsondoc.Value) (jsondoc.Value, error) {
	if !c.path.IsStatic() {
		return nil, replyError(
			"ERR wrong static path: it matches nothing, and only a path of single names and indexes can add a member")
	}
	name := c.path.LastName()
	if name == nil {
		return nil, replyError("ERR array index out of range")
	}
	parents, err := c.w.FindParents(&c.path, c.doc)
	if err != nil || len(parents) == 0 || parents[0].In(c.doc).Kind() != jsondoc.Object {
		return nil, err
	}
	if err := checkDepth(parents, 1+c.w.Depth(v)); err != nil {
		return nil, err
	}
	c.w.Insert(c.doc, parents[0], jsondoc.AtEnd, c.w.Piece(comma, name, colon, v))
	c.output, err = c.w.Apply(c.output[:0], c.doc)
	return c.output, err
}

// merge is like set, but applies a merge patch. If the path has no match, it stores the patch including its nulls, as
// RedisJSON does.
func (c *call) merge(patch jsondoc.Value) (jsondoc.Value, error) {
	if c.doc != nil {
		matches, err := c.w.Find(&c.path, c.doc)
		if err == nil {
			err = checkDepth(matches, c.w.Depth(patch))
		}
		if err != nil {
			return nil, err
		}
		if len(matches) > 0 {
			c.output, err = c.w.Merge(c.output[:0], c.doc, matches, patch)
			return c.output, err
		}
	}
	return c.set(patch, always)
}

// staged is one key-path-value triple of JSON.MSET. The last triple for each key records where the new document is in
// call.batch.
type staged struct {
	key      int // index of the triple
	from, to int
}

// MSet is JSON.MSET. The triples are applied in order, and all new documents are computed before any is stored.
var MSet = command(func(c *call) error {
	if len(c.Args)%3 != 1 {
		return errArity("json.mset")
	}
	c.staged, c.batch = c.staged[:0], c.batch[:0]
	for key := range len(c.Args) / 3 {
		c.staged = append(c.staged, staged{key: key})
	}
	name := func(s staged) []byte { return c.Args[1+3*s.key] }
	slices.SortFunc(c.staged, func(a, b staged) int {
		c.w.Elapse(16)
		return cmp.Or(bytes.Compare(name(a), name(b)), a.key-b.key)
	})
	for rest := c.staged; len(rest) > 0; {
		n := 1
		for n < len(rest) && bytes.Equal(name(rest[n]), name(rest[0])) {
			n++
		}
		if err := c.stage(rest[:n]); err != nil {
			return err
		}
		rest = rest[n:]
	}
	if c.deferred {
		return nil
	}
	for _, s := range c.staged {
		if s.to > s.from {
			v, _ := c.Find(s.key, Type)
			v.Set(c.batch[s.from:s.to])
		}
	}
	for key := range c.staged {
		c.Event(key, "json.mset")
	}
	c.Reply.OK()
	return nil
})

// stage applies all the triples for one key, and appends the resulting document to c.batch.
func (c *call) stage(triples []staged) error {
	if err := c.open(triples[0].key); err != nil {
		return err
	}
	from, old := len(c.batch), len(c.doc)
	for _, t := range triples {
		if err := c.parsePath(c.Args[2+3*t.key]); err != nil {
			return err
		}
		doc, err := c.parseValue(c.Args[3+3*t.key])
		if err == nil {
			doc, err = c.set(doc, always)
		}
		switch {
		case err != nil:
			return err
		case doc == nil:
			return c.pathError("has no parent object, so no key was changed")
		}
		if c.grown += len(doc) - len(c.doc) - len(c.pathText) - len(c.input); c.grown > jsondoc.MaxBytes {
			return jsondoc.ErrTooMuchGrowth
		}
		c.batch = c.w.Append(c.batch[:from], doc)
		c.doc = c.batch[from:]
	}
	if !c.Takes(len(c.doc)+min(len(c.doc), old), max(len(c.doc)-old, 0)) {
		return jsondoc.ErrTooMuchGrowth
	}
	last := &triples[len(triples)-1]
	last.from, last.to = from, len(c.batch)
	return nil
}

// Del is JSON.DEL and JSON.FORGET. It deletes the key if it removes the root or the root's last remaining child.
var Del = command(func(c *call) error {
	matches, err := c.locateOptional(2)
	if err != nil {
		return err
	}
	for _, m := range matches {
		c.w.Remove(m)
	}
	if c.Reply.Int(int64(c.w.Changes())); len(matches) == 0 {
		return nil
	}
	if !c.path.IsRoot() {
		if c.output, err = c.w.Apply(c.output[:0], c.doc); err != nil {
			return err
		}
		if !jsondoc.Value(c.output).IsEmpty() {
			c.store(c.output, "json.del")
			return nil
		}
	}
	if !c.deferred {
		c.value.Delete()
		c.Event(0, "json.del")
	}
	return nil
})

// Clear is JSON.CLEAR. It counts the values that it changes.
var Clear = command(func(c *call) error {
	matches, err := c.locateOptional(2)
	if err != nil {
		return err
	}
	if c.doc == nil {
		return errNoKey
	}
	zero, array, object := c.w.Piece([]byte("0")), c.w.Piece([]byte("[]")), c.w.Piece([]byte("{}"))
	for _, m := range matches {
		c.w.Spend(32)
		switch v := m.In(c.doc); {
		case v.Kind() == jsondoc.Number && v.Float() != 0:
			c.w.Replace(m, zero)
		case v.Kind() == jsondoc.Array && !v.IsEmpty():
			c.w.Replace(m, array)
		case v.Kind() == jsondoc.Object && !v.IsEmpty():
			c.w.Replace(m, object)
		}
	}
	c.Reply.Int(int64(c.w.Changes()))
	return c.applyChanges("json.clear")
})

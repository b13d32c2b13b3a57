package json

import (
	"bytes"

	"duva/cache/json/jsondoc"
	"duva/cache/module"
)

// Get is JSON.GET.
var Get = command((*call).get)

// getOption parses the JSON.GET option at index at into style. It returns the number of arguments that the option
// occupies, or 0 if the argument is a path.
func (c *call) getOption(at int, style *jsondoc.Style) int {
	var field *[]byte
	switch arg := c.Args[at]; {
	case module.Is(arg, "indent"):
		field = &style.Indent
	case module.Is(arg, "newline"):
		field = &style.Newline
	case module.Is(arg, "space"):
		field = &style.Space
	case module.Is(arg, "noescape"): // ignored: we never escape more than JSON requires
		return 1
	default:
		return 0
	}
	if at+1 < len(c.Args) {
		*field = c.Args[at+1]
	}
	return 2
}

func (c *call) get() error {
	var style jsondoc.Style
	var few [8][]byte
	paths, legacy := few[:0], true
	for at := 2; at < len(c.Args); {
		if module.Is(c.Args[at], "format") {
			return replyError("ERR the option FORMAT is not supported; a member with that name has the path .format")
		}
		n := c.getOption(at, &style)
		if n == 0 {
			paths, legacy = append(paths, c.Args[at]), legacy && jsondoc.IsLegacyPath(c.Args[at])
		}
		if at += max(1, n); at > len(c.Args) {
			return errArity("json.get")
		}
	}
	if len(paths) == 0 {
		paths = append(paths, legacyRoot)
	}
	if err := c.open(0); err != nil {
		return err
	}
	if c.doc == nil {
		c.Reply.Null()
		return nil
	}
	err := c.selectPaths(paths, legacy)
	text := c.output
	if err == nil && !style.IsCompact() {
		c.input, err = c.w.Format(c.input[:0], text, &style)
		text = c.input
	}
	if err == nil {
		c.bulk(text)
	}
	return err
}

// selectPaths sets c.output to the result of a single path, or to an object that maps each of several paths to its
// result.
func (c *call) selectPaths(paths [][]byte, legacy bool) error {
	c.output = c.output[:0]
	if len(paths) == 1 {
		if err := c.parsePath(paths[0]); err != nil {
			return err
		}
		return c.selectPath(legacy)
	}
	separator := byte('{')
	for i, path := range paths {
		if c.isDuplicate(path, paths[:i]) {
			continue
		}
		if err := c.parsePath(path); err != nil {
			return err
		}
		c.output = append(jsondoc.AppendString(append(c.output, separator), path), ':')
		separator = ','
		if err := c.selectPath(legacy); err != nil {
			return err
		}
	}
	c.output = append(c.output, '}')
	return nil
}

// isDuplicate reports whether path is a duplicate of an earlier one. Once the effort limit is exceeded it returns
// false, so that the command fails when it evaluates the path.
func (c *call) isDuplicate(path []byte, earlier [][]byte) bool {
	for _, other := range earlier {
		if c.w.Spend(2 + len(path)/16); bytes.Equal(path, other) {
			return c.w.Err() == nil
		}
	}
	return false
}

// selectPath appends the result of c.path to c.output.
func (c *call) selectPath(legacy bool) error {
	matches, err := c.w.Find(&c.path, c.doc)
	switch {
	case err != nil:
		return err
	case legacy && len(matches) == 0:
		return c.pathError("does not exist")
	}
	return c.appendMatches(matches, legacy)
}

// appendMatches appends an array of the matches to c.output, or only the first match for a legacy path.
func (c *call) appendMatches(matches []jsondoc.Match, legacy bool) error {
	if legacy {
		matches = matches[:1]
	}
	size := int64(len(c.output)) + totalBytes(c.doc, matches) + int64(len(matches)) + 2
	if size > jsondoc.MaxOutputBytes {
		return jsondoc.ErrTooMuchOutput
	}
	c.output = jsondoc.Grow(c.output, int(size)-len(c.output))
	if !legacy {
		c.output = append(c.output, '[')
	}
	for i, m := range matches {
		if i > 0 {
			c.output = append(c.output, ',')
		}
		c.w.Spend(4)
		c.output = c.w.Append(c.output, m.In(c.doc))
	}
	if !legacy {
		c.output = append(c.output, ']')
	}
	return nil
}

func totalBytes(doc jsondoc.Value, matches []jsondoc.Match) (n int64) {
	for _, m := range matches {
		n += int64(len(m.In(doc)))
	}
	return n
}

// MGet is JSON.MGET. A key that holds another type counts as missing.
var MGet = command(func(c *call) error {
	keys := len(c.Args) - 2
	if err := c.parsePath(c.Args[keys+1]); err != nil {
		return err
	}
	c.Reply.Array(keys)
	for key := range keys {
		if err := c.mgetKey(key); err != nil {
			return err
		}
	}
	return nil
})

func (c *call) mgetKey(key int) error {
	err := c.open(key)
	switch {
	case c.value == nil || err == nil && c.doc == nil:
		c.Reply.Null()
		return nil
	case err != nil:
		return err
	case c.path.IsRoot() && c.path.IsLegacy():
		c.value.Reply(0, len(c.doc))
		c.w.Spend(min(len(c.doc), 4<<10) / 4)
		return nil
	case c.path.IsRoot():
		c.bulk(openBracket, c.doc, closeBracket)
		return nil
	}
	matches, err := c.w.Find(&c.path, c.doc)
	switch {
	case err != nil:
		return err
	case c.path.IsLegacy() && len(matches) == 0:
		c.Reply.Null()
		return nil
	}
	c.output = c.output[:0]
	if err = c.appendMatches(matches, c.path.IsLegacy()); err == nil {
		c.bulk(c.output)
	}
	return err
}

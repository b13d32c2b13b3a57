package json

import (
	"bytes"

	"duva/cache/json/jsondoc"
)

// redisPathsLevel is the first level at which paths work as in Redis: a negative index before the start of an array
// selects its first element, and a value is updated as often as the path matches it.
const redisPathsLevel = 13

// repeat tracks the updates of one value. The workspace accepts only one change at a position, so a value that is
// matched several times records the combined change with its last update.
type repeat struct {
	total, done int // done includes the current update

	from, to int           // the range of elements that earlier updates have removed (ARRPOP) or kept (ARRTRIM)
	number   jsondoc.Value // the result of the previous calculation
}

func (r *repeat) isLast() bool { return r.done == r.total }

// countRepeats prepares c.nextUpdate for the matches of c.path.
func (c *call) countRepeats(matches []jsondoc.Match) error {
	const matchBytes, matchEffort = 128, 64
	if len(matches) < 2 || !c.path.MayRepeat() || c.Below(redisPathsLevel) {
		return nil
	}
	if !c.Takes(matchBytes*len(matches), 0) {
		return jsondoc.ErrTooManyMatches
	}
	c.repeats = map[jsondoc.Match]*repeat{}
	for _, m := range matches {
		c.w.Spend(matchEffort)
		if c.repeats[m] == nil {
			c.repeats[m] = new(repeat)
		}
		c.repeats[m].total++
	}
	return c.w.Err()
}

// nextUpdate counts an update of the value at m.
func (c *call) nextUpdate(m jsondoc.Match) *repeat {
	r := c.repeats[m]
	if r == nil {
		c.once = repeat{total: 1}
		r = &c.once
	}
	r.done++
	return r
}

// repeated returns what all of a value's updates add together. Each one adds text, which once holds too.
func (c *call) repeated(r *repeat, once jsondoc.Piece, text []byte) (jsondoc.Piece, error) {
	if r.total == 1 {
		return once, nil
	}
	size := int64(len(text)) * int64(r.total)
	if size > int64(jsondoc.MaxBytes-c.grown) || !c.Takes(2*int(size), 0) {
		return once, jsondoc.ErrTooLarge
	}
	c.grown += int(size)
	return c.w.Piece(bytes.Repeat(text, r.total)), nil
}

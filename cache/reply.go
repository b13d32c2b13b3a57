package cache

import (
	"duva/cache/types"
	"duva/resp"
)

// The parts that are common to many replies.

// oneIf returns 1 for true and 0 for false.
func oneIf(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

// countTrue returns the number of conditions that hold, such as those for the optional fields of a map.
func countTrue(conditions ...bool) (n int) {
	for _, holds := range conditions {
		n += int(oneIf(holds))
	}
	return n
}

// appendTextField appends a name and a text to a map.
func appendTextField(r *resp.Reply, name, text string) {
	r.BulkString(name)
	r.BulkString(text)
}

// A reply can be far longer than all stored data if it repeats values, as MGET k k k does. Such commands add up the rest of a long reply
// before they build it, so that a reply beyond the limit takes no memory: see resp.Reply.Expect.

// forecastFrom is the memory of a reply from which on the command looks ahead. Shorter replies pay one comparison for each element.
const forecastFrom = 4 << 20

// forecast looks ahead once for one reply. The zero value is ready.
type forecast struct{ made bool }

// due reports whether the command has to add up the rest of its reply now, and pass the sum to resp.Reply.Expect.
func (f *forecast) due(c *Call) bool {
	if f.made || c.Reply.Held() < forecastFrom {
		return false
	}
	f.made = true
	return true
}

// copiedStrings returns the bytes that a reply copies from the strings of some keys.
func (s *Space) copiedStrings(c *Call, keys []Key) (bytes int64) {
	for i := range keys {
		if it, found := s.find(c, &keys[i]); found && it.kind() == KindString && it.s.meta&metaBlob == 0 {
			bytes += int64(it.length())
		}
	}
	return bytes
}

// copiedFields returns the bytes of the values of some fields. It calls rest after each field, with its work.
func copiedFields(v *types.Container, fields [][]byte, now Millis, rest func(work int)) (bytes int64) {
	for _, field := range fields {
		length, _, _ := measureField(v, field, now)
		bytes += int64(length)
		rest(findWork)
	}
	return bytes
}

// copied returns the bytes that the reply to SORT copies from the values of the patterns for some elements.
func (p *patternLookup) copied(patterns, elements [][]byte) (bytes int64) {
	p.peeks = true
	defer func() { p.peeks = false }()
	for _, element := range elements {
		for _, pattern := range patterns {
			if value, ok := p.find(pattern, element); ok && !p.stays {
				bytes += int64(len(value))
			}
		}
		p.s.pause(p.c, lookupWork*len(patterns))
	}
	return bytes
}

// pickSamples is the number of elements from which expectPicks estimates their mean length.
const pickSamples = 1024

// expectPicks announces a reply of n elements, each chosen at random among those of a container. visit appends one of them to c.Reply.
func expectPicks(c *Call, n, size int, visit func(rank, n int)) {
	reply, samples, sum := c.Reply, min(size, pickSamples), 0.0
	c.Reply = &resp.Reply{Proto: reply.Proto, ShortDoubles: reply.ShortDoubles}
	for i := range samples {
		visit(i*size/samples, 1)
		sum += float64(c.Reply.Held())
		c.Reply.Reset()
	}
	c.Reply = reply
	reply.Expect(int64(min(sum/float64(samples)*float64(n), 1<<62)))
}

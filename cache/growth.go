package cache

import (
	"bytes"
	"strings"
)

// Growth is an estimate of the memory that a call adds, in bytes, made before the call runs. The zero value stands for a call that needs
// no memory.
type Growth struct {
	Brings int64 // its arguments, as the cache stores them
	Most   int64 // at most: also the values that it builds from other keys, or pads up to an offset
	Value  int64 // the least length of a value that it pads

	Copies  bool // it builds a value from other keys, so it may add as much again as the calls that run before it
	Unknown bool // Most is no bound: see Command.GrowthUnknown
}

// The memory of an argument and of a key beside their bytes.
const (
	argumentOverhead = 4
	keyOverhead      = recordHeader + 20
)

// Growth estimates the memory that a call adds. It changes no counters.
func (s *Space) Growth(c *Call) (g Growth) {
	cmd, stored := c.Cmd, 1
	script := cmd.Handler != nil && cmd.Flags&Write != 0
	if script {
		stored = 3 // behind its text and the number of keys
	}
	if !script && cmd.Flags&DenyOOM == 0 || c.Job != nil || c.Answered() { // the last two have been admitted before
		return g
	}
	g.Brings = 1 + keyOverhead*int64(len(c.Keys))
	for _, arg := range c.Args[min(stored, len(c.Args)):] {
		g.Brings += argumentOverhead + int64(len(arg))
	}
	g.Most = g.Brings
	g.Unknown = cmd.GrowthUnknown()
	switch {
	case script:
	case cmd.growth != nil:
		g.Value = cmd.growth(s, c)
		g.Most += g.Value
	case cmd.Reach != 0:
		s.pads(c, c.Reach(), &g)
	case cmd.reach != nil:
		s.pads(c, cmd.reach(c.Args), &g)
	case len(c.Keys) > 1 && strings.Contains(cmd.KeyAccess, "RO access"):
		g.Copies = true
		for i := range c.Keys {
			if it, ok := s.find(c, &c.Keys[i]); ok {
				g.Most += it.roughly()
			}
		}
	}
	return g
}

// Adds estimates from the present values the least that a call adds to a key, in bytes beside its arguments. Replicas
// may disagree on that, so only a proposer uses it: see Tally.Foresee.
func (s *Space) Adds(c *Call) (bytes int64, to *Key) {
	if !c.Cmd.Has(KeepsSource) && !c.Cmd.hasPrivate(unites) {
		if bytes = s.padding(c); bytes > 0 {
			to = &c.Keys[0]
		}
		return bytes, to
	}
	sources, to := c.Keys[1:], &c.Keys[0]
	if c.Cmd.Has(KeepsSource) {
		sources, to = c.Keys[:1], &c.Keys[1]
	}
	for i := range sources {
		switch it, ok := s.find(c, &sources[i]); {
		case !ok:
		case c.Below(netLevel):
			bytes = max(bytes, it.roughly())
		default: // the copy needs none of the room that is unused in the blocks of its source
			bytes = max(bytes, min(it.roughly(), s.sampledWeight(c.DB, &sources[i], c.Now, deleteSamples)))
		}
	}
	return bytes, to
}

// padding returns the bytes that a call adds to a string or a Bloom filter beside its arguments.
func (s *Space) padding(c *Call) int64 {
	if cmd := c.Cmd; cmd.Reach == 0 && cmd.reach == nil && (cmd.growth == nil || cmd.Group == "json") {
		return 0
	}
	g := s.Growth(c)
	if g.Value > maxStringBytes {
		return 0 // the command fails
	}
	return g.Most - g.Brings
}

// GrowthUnknown reports whether neither the arguments nor the keys of a write show how much memory it adds: it runs a script, unpacks a
// payload, or names keys by patterns.
func (c *Command) GrowthUnknown() bool {
	return c.Flags&Write != 0 &&
		(c.Handler != nil || c.facts().Has(TakesPayload) || c.Scope == ScopeAll && c.Flags&DenyOOM != 0)
}

// pads adds the zeros with which a call makes its string reach an offset.
func (s *Space) pads(c *Call, offset int64, g *Growth) {
	if g.Value = max(0, offset); offset <= 0 || offset > maxStringBytes {
		return // the call pads nothing, or fails
	}
	if it, ok := s.find(c, &c.Keys[0]); ok && it.kind() == KindString {
		offset -= min(offset, int64(it.length()))
	}
	g.Most += offset
}

// fieldsReach returns the greatest offset in bytes at which a BITFIELD writes.
func fieldsReach(args [][]byte) (most int64) {
	for i := 2; i+2 < len(args); i++ {
		if !Is(args[i], "set") && !Is(args[i], "incrby") || len(args[i+1]) == 0 {
			continue
		}
		digits, counted := bytes.CutPrefix(args[i+2], []byte("#"))
		offset, _ := ParseInt(digits)
		if width, _ := ParseInt(args[i+1][1:]); counted {
			offset *= width // if this overflows, the command fails
		}
		most = max(most, offset/8)
	}
	return most
}

// roughly returns the memory of an item's value, in a time that does not depend on its size.
func (it item) roughly() int64 {
	if !it.hasElements() {
		return int64(it.length())
	}
	v := it.container()
	return int64(len(it.d.st.value(it.s)) + v.RoughBytes())
}

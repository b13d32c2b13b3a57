package cache

import (
	"encoding/binary"
	"fmt"
	"math/bits"
	"slices"

	"duva/cache/replicacmd"
)

// Table finds commands by name. It is built once from the rows of several packages and never changes, so any number
// of goroutines may use it.
//
// A name of up to 16 bytes is packed into two words. Its letters are converted to lower case eight at a time, and
// both words are compared in a small open-addressed hash table. Longer names are packed by their first and last
// eight bytes and then compared completely.
type Table struct {
	commands []*Command // without subcommands, in the order of the rows
	all      []*Command // with subcommands, by ID
	entries  []tableEntry
	shift    uint8 // 64 - log2(len(entries))
}

type tableEntry struct {
	first, last uint64   // from packName
	cmd         *Command // nil: free
}

// NewTable builds a table of all rows. It panics if two rows have the same name or if a syntax is invalid, for
// these are mistakes in the program.
//
// NewTable copies the rows, because each gets an ID that is valid only in this table.
func NewTable(rows ...[]Command) *Table {
	t := &Table{}
	for _, r := range rows {
		for i := range r {
			c := t.copyRow(&r[i], nil)
			t.commands = append(t.commands, c)
			c.Sub = slices.Clone(c.Sub)
			for j, sub := range c.Sub {
				c.Sub[j] = t.copyRow(sub, c)
			}
		}
	}
	size := 1 << max(4, bits.Len(uint(4*len(t.commands)))) // at most a quarter full, so that a miss takes one probe
	t.entries = make([]tableEntry, size)
	t.shift = uint8(64 - bits.TrailingZeros(uint(size)))
	for _, c := range t.commands {
		if t.Lookup([]byte(c.Name)) != nil {
			panic(fmt.Sprintf("cache: two commands named %q", c.Name))
		}
		first, last := packName([]byte(c.Name))
		i := t.start(first, last)
		for t.entries[i].cmd != nil {
			i = (i + 1) & uint64(size-1)
		}
		t.entries[i] = tableEntry{first, last, c}
	}
	return t
}

func (t *Table) copyRow(row, container *Command) *Command {
	c := *row
	c.ID = len(t.all)
	t.all = append(t.all, &c)
	c.inherit()
	c.derive(container)
	if c.form == replicacmd.Values && (c.Flags&Module != 0 || c.dataType != nil) {
		c.form = replicacmd.Itself
	}
	c.pace = c.derivePace()
	c.setDemand()
	c.deriveLegacy()
	if c.Scope == ScopePatterns {
		open := c
		open.Scope = ScopeAll
		c.Open = &open
	}
	return &c
}

// All returns all commands and subcommands by ID. The caller must not change the slice.
func (t *Table) All() []*Command { return t.all }

// Lookup returns the command with this name, or nil. Letters of either case are equal. It does not find
// subcommands; see Resolve.
func (t *Table) Lookup(name []byte) *Command {
	if len(name) == 0 {
		return nil
	}
	first, last := packName(name)
	for i := t.start(first, last); ; i = (i + 1) & uint64(len(t.entries)-1) {
		s := &t.entries[i]
		if s.cmd == nil {
			return nil
		}
		if s.first == first && s.last == last && len(s.cmd.Name) == len(name) {
			if len(name) > 16 && !Is(name, s.cmd.Name) {
				continue
			}
			return s.cmd
		}
	}
}

// LookupFull returns the command or subcommand with a name such as "get" or "config|set", or nil.
func (t *Table) LookupFull(name []byte) *Command {
	if bar := slices.Index(name, '|'); bar >= 0 {
		if c := t.Lookup(name[:bar]); c != nil {
			return c.Subcommand(name[bar+1:])
		}
		return nil
	}
	return t.Lookup(name)
}

// Find returns the command or subcommand that args call, or nil if it does not exist. It does not check the number
// of arguments.
func (t *Table) Find(args [][]byte) *Command {
	c := t.Lookup(args[0])
	if c != nil && c.Sub != nil && len(args) > 1 {
		return c.Subcommand(args[1])
	}
	return c
}

// start returns the index of the entry where the search for a name begins.
func (t *Table) start(first, last uint64) uint64 {
	return (first ^ bits.RotateLeft64(last, 29)) * 0x9e3779b97f4a7c15 >> t.shift
}

// packName packs a name, which must not be empty. For names of up to 16 bytes, two names with the same length and
// the same words differ in case only.
func packName(b []byte) (first, last uint64) {
	switch n := len(b); {
	case n >= 8:
		return lowerWord(binary.LittleEndian.Uint64(b)), lowerWord(binary.LittleEndian.Uint64(b[n-8:]))
	case n >= 4:
		low, high := binary.LittleEndian.Uint32(b), binary.LittleEndian.Uint32(b[n-4:])
		return lowerWord(uint64(low) | uint64(high)<<32), 0
	default:
		return lowerWord(uint64(b[0]) | uint64(b[n/2])<<8 | uint64(b[n-1])<<16), 0
	}
}

// lowerWord converts the ASCII capitals among eight bytes to lower case. Adding a constant to the low seven bits of
// a byte sets its top bit if the byte is large enough. A byte is a capital if this happens for 'A' but not for
// 'Z'+1. Bytes outside ASCII may change too, but never to a byte that occurs in a command's name.
func lowerWord(x uint64) uint64 {
	const ones, tops = 0x0101010101010101, 0x8080808080808080
	low := x &^ tops
	fromA := low + (0x80-'A')*ones
	pastZ := low + (0x80-'Z'-1)*ones
	return x | (fromA&^pastZ&tops)>>2
}

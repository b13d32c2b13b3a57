package entry

import (
	"bytes"
	"encoding/binary"

	"duva/cache"
	"duva/cache/script"
)

// Timing is the record that directly follows the header in an entry with scripts or a long-running command. Its
// argument has a fixed length, so that a leader can patch it in an entry that another node proposed:
//
//	+-----------+-------------+-----------+
//	| first (8) | scripts (4) | flags (1) |
//	+-----------+-------------+-----------+
type Timing struct {
	First   int64  // the first script's TIME, in microseconds; each later script's is 1 higher
	Scripts uint32 // number of scripts, including read-only ones; see Writer.Skip
	Long    bool   // the entry may take long to apply

	Confined bool // the logged scripts use only their declared keys; from level.FollowerLeases on
}

// Bits in the flags byte.
const (
	isLong = 1 << iota
	isConfined
)

const (
	timingHead  = "*2\r\n$6\r\ntiming\r\n$13\r\n"
	timingValue = 13
	timingBytes = len(timingHead) + timingValue + len("\r\n")
)

// End returns the earliest TIME that a script in the next entry may have.
func (t Timing) End() int64 { return t.First + int64(t.Scripts) }

// IsScript reports whether a call counts in Timing.Scripts.
func IsScript(c *cache.Call) bool {
	s, _ := script.Of(c.Cmd)
	return s != nil || c.Cmd.Scope == cache.ScopeScript
}

// TimingOf returns the Timing of an entry, which is zero if there is none.
func TimingOf(data []byte) Timing {
	if value := findTiming(data); value != nil {
		return parseTiming(value)
	}
	return Timing{}
}

// SetFirst patches Timing.First in an entry that has a Timing and has not been appended to a log yet.
func SetFirst(data []byte, micros int64) {
	binary.LittleEndian.PutUint64(findTiming(data), uint64(micros))
}

// findTiming returns the argument of an entry's TIMING record, or nil.
func findTiming(data []byte) []byte {
	commands, usual := cutUsualHeader(data)
	if !usual {
		_, commands = cutHeader(commands)
	}
	value, _ := cutTiming(commands)
	return value
}

// cutTiming strips a leading TIMING record from commands, and returns its argument, or nil if there is none.
func cutTiming(commands []byte) (value, rest []byte) {
	if len(commands) < timingBytes || !bytes.HasPrefix(commands, []byte(timingHead)) {
		return nil, commands
	}
	return commands[len(timingHead):][:timingValue], commands[timingBytes:]
}

func parseTiming(value []byte) Timing {
	return Timing{
		First: int64(binary.LittleEndian.Uint64(value)), Scripts: binary.LittleEndian.Uint32(value[8:]),
		Long: value[12]&isLong != 0, Confined: value[12]&isConfined != 0,
	}
}

func (t Timing) appendTo(data []byte) []byte {
	data = binary.LittleEndian.AppendUint64(append(data, timingHead...), uint64(t.First))
	data = binary.LittleEndian.AppendUint32(data, t.Scripts)
	var flags byte
	if t.Long {
		flags |= isLong
	}
	if t.Confined {
		flags |= isConfined
	}
	return append(data, flags, '\r', '\n')
}

// Package posixre tests byte strings against the regular expressions of ARGREP: POSIX extended expressions, with the
// escapes \d, \s, \w, \b, \<, \> and \x41, quoting with \Q, and the flags (?i) and (?n).
//
// Package regexp doesn't fit, because it reads both the pattern and the text as UTF-8, and differs in its syntax. It is
// also slower, because it finds the position of a match. This package builds a deterministic automaton as the text
// needs it, so a byte usually takes one table lookup, and never more than a pass over the program.
package posixre

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// Regexp is a compiled expression. It is not safe for concurrent use.
type Regexp struct {
	program  []instruction
	start    int32
	required []byte // is in every text that matches

	// Bytes of one class are alike to the program. The last class stands for the end of the text.
	classOf [256]uint8
	classes int

	// A state is a neighbor (1 byte) followed by a set of instructions (2 bytes each). It is identified by the position
	// of its row in moves, which has the next state for each class. The first row is unused.
	states    []string
	rows      map[string]int32
	moves     []int32
	heldBytes int // approximately, by the three above

	visited []uint32 // for each instruction, the last round that reached it
	round   uint32
	pending []int32
	reached []int32
	key     []byte
}

// These entries in Regexp.moves are not states.
const (
	unknown  = 0
	accepted = -1
	rejected = -2
)

// maxHeldBytes is the size at which the automaton starts again with no states.
const maxHeldBytes = 256 << 10

// StepsPerWork is the number of steps that take about 50 ns.
const StepsPerWork = 24

// Compile compiles a pattern. With fold, ASCII letters match in either case. Any error is an Error.
func Compile(pattern []byte, fold bool) (*Regexp, error) {
	root, err := parse(pattern, fold)
	if err != nil {
		return nil, err
	}
	c := compiler{program: []instruction{final: {}}}
	re := &Regexp{start: c.compile(root, final), required: requiredText(root)}
	if c.tooLarge() {
		return nil, errSize
	}
	re.program, re.visited = c.program, make([]uint32, len(c.program))
	re.classify()
	re.forget()
	return re, nil
}

// Size returns the number of instructions.
func (re *Regexp) Size() int { return len(re.program) }

func (re *Regexp) classify() {
	var borders byteSet
	for _, in := range re.program {
		if in.node != nil && in.node.kind == condition {
			borders.addAll(wordBytes.borders())
			borders.add('\n', '\n'+1)
		} else if in.node != nil {
			borders.addAll(in.node.set.borders())
		}
	}
	for b := 1; b < len(re.classOf); b++ {
		if re.classOf[b] = re.classOf[b-1]; borders.has(byte(b)) {
			re.classOf[b]++
		}
	}
	re.classes = int(re.classOf[255]) + 2
}

// forget drops all states but the first, whose row follows the unused one.
func (re *Regexp) forget() {
	re.states, re.rows, re.heldBytes = []string{""}, map[string]int32{}, 0
	re.moves = append(re.moves[:0], make([]int32, re.classes)...)
	re.state([]byte{byte(nothing)})
}

// state returns the row of a state, and adds the state if it is new.
func (re *Regexp) state(key []byte) int32 {
	row, ok := re.rows[string(key)]
	if !ok {
		row = int32(len(re.moves))
		re.states = append(re.states, string(key))
		re.rows[re.states[len(re.states)-1]] = row
		re.moves = append(re.moves, make([]int32, re.classes)...)
		re.heldBytes += len(key) + 4*re.classes + 64
	}
	return row
}

// Match reports whether any part of text matches. It also returns the number of steps that it took, which depends only
// on the texts that the Regexp has seen.
func (re *Regexp) Match(text []byte) (ok bool, steps int) {
	if !bytes.Contains(text, re.required) {
		return false, 0
	}
	row := int32(re.classes)
	for i, b := range text {
		next := re.moves[int(row)+int(re.classOf[b])]
		if next == unknown {
			next = re.move(row, int(re.classOf[b]), b, &steps)
		}
		if row = next; row == accepted {
			return true, steps + i
		}
	}
	end := re.moves[int(row)+re.classes-1]
	if end == unknown {
		end = re.move(row, re.classes-1, 0, &steps)
	}
	return end == accepted, steps + len(text)
}

// move computes the entry of moves for a row and the class of b.
func (re *Regexp) move(row int32, class int, b byte, steps *int) int32 {
	from, after := re.states[int(row)/re.classes], neighborOf(b)
	if class == re.classes-1 {
		after = nothing
	}
	next := int32(rejected)
	if re.advance(from, after, b, steps) {
		next = accepted
	} else if after != nothing {
		slices.Sort(re.reached)
		re.key = append(re.key[:0], byte(after))
		for _, at := range slices.Compact(re.reached) {
			re.key = binary.LittleEndian.AppendUint16(re.key, uint16(at))
		}
		if re.heldBytes > maxHeldBytes {
			re.forget()
			return re.state(re.key)
		}
		next = re.state(re.key)
	}
	re.moves[int(row)+class] = next
	return next
}

// advance sets reached to the instructions that follow a state after the byte b. A match may start anywhere, so every
// state includes the start. advance reports whether a match ends before b.
func (re *Regexp) advance(state string, after neighbor, b byte, steps *int) (matched bool) {
	re.round++
	re.pending, re.reached = append(re.pending[:0], re.start), re.reached[:0]
	for set := state[1:]; set != ""; set = set[2:] {
		re.pending = append(re.pending, int32(set[0])|int32(set[1])<<8)
	}
	for *steps += 2 * StepsPerWork; len(re.pending) > 0; *steps += 4 {
		at := re.pending[len(re.pending)-1]
		if re.pending = re.pending[:len(re.pending)-1]; re.visited[at] == re.round {
			continue
		}
		re.visited[at] = re.round
		switch in := &re.program[at]; {
		case at == final:
			return true
		case in.node == nil:
			re.pending = append(re.pending, in.next, in.other)
		case in.node.kind == oneByte && in.node.set.has(b):
			re.reached = append(re.reached, in.next)
		case in.node.kind == condition && in.node.assertion.holds(neighbor(state[0]), after):
			re.pending = append(re.pending, in.next)
		}
	}
	return false
}

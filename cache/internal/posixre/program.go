package posixre

// instruction is a state of a nondeterministic automaton.
type instruction struct {
	node        *node // a oneByte or a condition; nil for a fork, and for the final instruction
	next, other int32 // only a fork has other
}

const (
	final           = 0 // the instruction that reports a match
	maxInstructions = 1 << 14
)

// compiler builds a program from its end to its start.
type compiler struct {
	program []instruction
	steps   int // limits the time for repetitions of nothing, which add no instructions
}

func (c *compiler) tooLarge() bool {
	return len(c.program) > maxInstructions || c.steps > 4*maxInstructions
}

func (c *compiler) add(i instruction) int32 {
	c.program = append(c.program, i)
	return int32(len(c.program) - 1)
}

// compile returns the first of the instructions that match n and then continue at next.
func (c *compiler) compile(n *node, next int32) (start int32) {
	if c.steps++; c.tooLarge() {
		return next
	}
	switch n.kind {
	case sequence:
		for i := len(n.parts) - 1; i >= 0; i-- {
			next = c.compile(n.parts[i], next)
		}
		return next
	case choice:
		start = c.compile(n.parts[0], next)
		for _, part := range n.parts[1:] {
			start = c.add(instruction{next: start, other: c.compile(part, next)})
		}
		return start
	case repetition:
		return c.repeat(n, next)
	}
	return c.add(instruction{node: n, next: next})
}

func (c *compiler) repeat(n *node, next int32) (start int32) {
	part, required := n.parts[0], n.min
	if start = next; n.max == unbounded {
		loop := c.add(instruction{other: next})
		body := c.compile(part, loop)
		if c.program[loop].next, start = body, loop; required > 0 {
			start, required = body, required-1
		}
	}
	for range n.max - n.min {
		start = c.add(instruction{next: c.compile(part, start), other: next})
	}
	for range required {
		start = c.compile(part, start)
	}
	return start
}

// requiredText returns the longest run of bytes that every match of n contains. It only looks at the top level.
func requiredText(n *node) (longest []byte) {
	if n.kind != sequence {
		return nil
	}
	var run []byte
	for _, part := range n.parts {
		if b, ok := part.set.only(); !ok {
			run = nil
		} else if run = append(run, b); len(run) > len(longest) {
			longest = run
		}
	}
	return longest
}

// assertion is a condition on the bytes before and after a position.
type assertion uint8

const (
	textStart assertion = iota
	textEnd
	lineStart
	lineEnd
	wordStart
	wordEnd
	wordBorder
	noWordBorder
)

// neighbor is what an assertion needs to know about a byte.
type neighbor uint8

const (
	nothing neighbor = iota // the start or end of the text
	newline
	wordByte
	otherByte
)

func neighborOf(b byte) neighbor {
	switch {
	case b == '\n':
		return newline
	case wordBytes.has(b):
		return wordByte
	}
	return otherByte
}

func (a assertion) holds(before, after neighbor) bool {
	switch a {
	case textStart:
		return before == nothing
	case textEnd:
		return after == nothing
	case lineStart:
		return before <= newline
	case lineEnd:
		return after <= newline
	case wordStart:
		return before != wordByte && after == wordByte
	case wordEnd:
		return before == wordByte && after != wordByte
	}
	// In Redis, both ends of the text are borders even if no word is next to them.
	border := before == nothing || after == nothing || (before == wordByte) != (after == wordByte)
	return border == (a == wordBorder)
}

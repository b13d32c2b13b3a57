package filter

// Filter is a compiled expression. It doesn't alias the expression's text, and isn't safe for concurrent use.
type Filter struct {
	// Work is the effort of all calls to Match so far, in units of about 50 ns. The caller may reset it.
	Work int

	program   []step // in postfix order
	literals  []value
	selectors map[string]int // the values are indexes in fields

	// Match reuses these buffers.
	fields   []value
	stack    []value
	items    []value // of the lists in fields
	unquoted []byte  // the strings in fields that had escapes
}

type step struct {
	op      opcode
	operand int // an index in literals or fields
}

type opcode uint8

const (
	opLiteral opcode = iota
	opField
	opOpen
	opClose
	opNot
	opPower
	opTimes
	opDivide
	opRemainder
	opPlus
	opMinus
	opLess
	opAtMost
	opGreater
	opAtLeast
	opEqual
	opUnequal
	opIn
	opAnd
	opOr
)

// bytesPerWork is how much text one unit of work scans.
const bytesPerWork = 32

// Match reports whether the expression is true for an element's attributes. Empty attributes never match.
func (f *Filter) Match(attributes []byte) bool {
	f.Work += 1 + len(attributes)/bytesPerWork + len(f.program)/4
	if len(attributes) == 0 || !f.readFields(attributes) {
		return false
	}
	stack := f.stack[:0]
	for _, s := range f.program {
		switch top := len(stack) - 1; s.op {
		case opLiteral:
			stack = append(stack, f.literals[s.operand])
		case opField:
			stack = append(stack, f.fields[s.operand])
		case opNot:
			stack[top] = boolean(!stack[top].isTrue())
		default:
			f.Work += len(stack[top].items)/4 + len(stack[top].text)/bytesPerWork
			stack[top-1], stack = apply(s.op, &stack[top-1], &stack[top]), stack[:top]
		}
	}
	f.stack = stack
	return stack[0].isTrue()
}

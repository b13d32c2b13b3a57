package lua

import "strings"

// opcode is an operation of the machine. In the comments R is a register, K a constant, U a variable of an outer function, and RK a
// register or, from 256 on, a constant.
type opcode uint8

const (
	opMove      opcode = iota // R[a] = R[b]
	opConstant                // R[a] = K[d]
	opNil                     // R[a] to R[b] = nil
	opBool                    // R[a] = b != 0
	opOuter                   // R[a] = U[b]
	opOuterBox                // R[a] = the value in the box U[b]
	opSetOuter                // the value in the box U[b] = RK[c]
	opBox                     // R[a] = a new box with R[a]
	opUnbox                   // R[a] = the value in the box R[b]
	opSetBox                  // the value in the box R[a] = RK[c]
	opGlobal                  // R[a] = the global variable K[d]
	opSetGlobal               // the global variable K[d] = RK[c]
	opIndex                   // R[a] = R[b][RK[c]]
	opField                   // R[a] = R[b][K[d]], a string
	opSetIndex                // R[a][RK[b]] = RK[c]
	opSetField                // R[a][K[d]] = RK[c]
	opTable                   // R[a] = a table with room for d elements in its list, and c others
	opList                    // elements from d on of the table R[a] = R[a+1] to R[a+b], or to the top if b is 0
	opMethod                  // R[a+1] = R[b]; R[a] = R[b][K[d]]
	opAdd                     // R[a] = RK[b] + RK[c], and so on
	opSubtract
	opMultiply
	opDivide
	opModulo
	opPower
	opNegate  // R[a] = -R[b]
	opNot     // R[a] = not R[b]
	opLength  // R[a] = #R[b]
	opConcat  // R[a] = R[b] .. to .. R[c]
	opJump    // continue at d
	opRepeat  // the same, backwards
	opStep    // counts a step
	opTest    // continue at d if the truth of R[b] is a
	opEqual   // continue at d if the truth of RK[b] == RK[c] is a
	opLess    // the same with <
	opAtMost  // the same with <=
	opCall    // R[a], ... = R[a](R[a+1], ...): b-1 arguments, or up to the top; c-1 results, or all
	opReturn  // return b-1 values from R[a] on, or up to the top
	opTail    // return R[a](R[a+1], ...): like opCall
	opPrepare // prepares a counting loop with the state R[a] to R[a+2], and continues at d
	opCount   // R[a] += R[a+2]; within the limit R[a+1], R[a+3] = R[a], and continue at d
	opEach    // R[a+3], ... = R[a](R[a+1], R[a+2]): b values
	opAgain   // if R[a+3] is not nil, R[a+2] = R[a+3], and continue at d
	opClosure // R[a] = a closure of function d
	opDots    // R[a], ... = the further arguments: b-1 values, or all
	opArg     // R[a] = a table with the further arguments
)

// instruction is an operation with its operands.
type instruction struct {
	op   opcode
	a    uint8
	b, c uint16
	d    int32
}

const (
	constants   = 256 // operands from here on are constants
	maxOperand  = 1<<16 - 1
	maxRegister = 250
)

// prototype is a translated function.
type prototype struct {
	source     string // the name of the text: after an @ or an = it is a short name, and otherwise the text itself
	chunk      string // the name as errors show it
	line       int    // where the function begins, or 0 for the text itself
	code       []instruction
	lines      []int32 // of the instructions
	names      []operandName
	constants  []Value
	functions  []*prototype
	outer      []outerVariable
	parameters int
	vararg     bool
	registers  int
}

// outerVariable says where a closure finds a variable of an outer function when it is created: in a register of the function that
// creates it, or among the outer variables of that one.
type outerVariable struct {
	register bool
	index    int
}

// operandName is the name of an operand in the program. Only errors need it.
type operandName struct {
	at      int // the instruction
	operand int // 0: the first, or the only one
	kind    string
	name    string
}

// cString returns a text up to its first zero byte, as functions of C read it.
func cString(s string) string {
	s, _, _ = strings.Cut(s, "\x00")
	return s
}

// nameOf returns the name of an operand as errors show it, like " local 'x'", or "".
func (p *prototype) nameOf(at, operand int) string {
	for _, n := range p.names {
		if n.at == at && n.operand == operand {
			return " " + n.kind + " '" + cString(n.name) + "'"
		}
	}
	return ""
}

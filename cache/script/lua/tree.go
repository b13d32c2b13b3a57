package lua

// variable is a local variable or a parameter.
type variable struct {
	name     string
	owner    *functionNode
	used     bool
	captured bool // a closure uses it
	assigned bool // it changes after its declaration
	register int  // while its function is being translated
}

// boxed reports whether the variable lives in a box, which its function shares with closures. A variable that never changes needs no
// box, because closures have copies.
func (v *variable) boxed() bool { return v.captured && v.assigned }

// Expressions.
type (
	expression interface{}

	constant  struct{ value Value }
	dots      struct{}
	localName struct{ variable *variable }
	parens    struct{ inside expression }

	global struct {
		name Value
		line int
	}
	index struct {
		object, key expression
		line        int
	}
	call struct {
		function  expression // or the object of a method
		method    string     // "" if it is no method
		arguments []expression
		line      int
	}
	unary struct {
		op    token
		value expression
		line  int
	}
	binaryNode struct {
		op          token // never > or >=: these have their sides exchanged
		left, right expression
		line        int
		exchanged   bool // the right side is evaluated first
	}
	logic struct { // and, or
		and         bool
		left, right expression
	}
	tableNode struct {
		items []item
		line  int
	}
	// item is an element of a table. Those without a key are a list.
	item struct {
		key, value expression
		line       int // where it ends
	}

	functionNode struct {
		parent     *functionNode
		parameters []*variable
		vararg     bool
		dots       bool      // the function uses its dots
		arg        *variable // a table with the further arguments, if the function does not use its dots
		body       []statement
		outer      map[*variable]bool // the variables of outer functions that it uses
		line, last int
	}
)

// Statements.
type (
	statement interface{}

	localStatement struct {
		variables []*variable
		values    []expression
		line      int
	}
	localFunction struct {
		variable *variable
		function *functionNode
	}
	assignment struct {
		targets, values []expression
		line            int
	}
	callStatement struct{ call *call }
	block         struct{ body []statement }
	whileLoop     struct {
		condition expression
		body      []statement
		line      int
	}
	repeatLoop struct {
		body      []statement
		condition expression
		line      int
	}
	ifStatement struct {
		conditions []expression
		bodies     [][]statement // one more than conditions, if there is an else
		line       int
	}
	countLoop struct {
		variable       *variable
		from, to, step expression
		body           []statement
		line           int
	}
	eachLoop struct {
		variables []*variable
		values    []expression
		body      []statement
		line      int
	}
	returnStatement struct {
		values []expression
		line   int
	}
	breakStatement struct{ line int }
)

package lua

import (
	"slices"
	"strings"
)

// A script can be examined before it runs: which functions of a global table it calls, and where the arguments come from. A server
// can conclude which keys the script will use.

// Call is a call of a function of the table that [Calls] looks for.
type Call struct {
	Function  string
	Arguments []Argument
}

// Argument says where an argument of a call comes from.
type Argument struct {
	Source Source
	Text   string // of a Constant; numbers as Lua shows them
}

// Source is the origin of an argument.
type Source uint8

const (
	Unknown  Source = iota
	Many            // any number of unknown arguments
	Constant        // a string or a number in the script
	Element         // an element of the list
	Elements        // some or all elements of the list
)

// Calls returns all calls of functions of a global table in a program, such as redis.call. If the table has several names, blanks
// separate them. list is the name of a global list, such as KEYS. complete is false if the program may call more functions, or may change
// the list.
func Calls(text, table, list string) (calls []Call, complete bool) {
	tree, err := parse("", text)
	if err != nil {
		return nil, false
	}
	return scriptCalls(tree, table, list)
}

func scriptCalls(tree *functionNode, table, list string) (calls []Call, complete bool) {
	f := &finder{table: strings.Fields(table), list: list, known: map[*variable]origin{}, complete: true}
	f.block(tree.body)
	return f.calls, f.complete
}

// LibraryCalls does the same for a library, which registers functions with register_function of the table. The first parameter of these
// functions is the list.
func LibraryCalls(text, table string) (calls []Call, complete bool) {
	tree, err := parse("", text)
	if err != nil {
		return nil, false
	}
	return libraryCalls(tree, table)
}

func libraryCalls(tree *functionNode, table string) (calls []Call, complete bool) {
	registered, others := map[*variable]bool{}, map[*variable]bool{}
	for range 2 { // the first time, the finder learns which local functions are registered, and not used otherwise
		f := &finder{table: strings.Fields(table), known: map[*variable]origin{}, complete: true, lists: map[*variable]bool{}}
		f.registered, f.others, f.only = map[*variable]bool{}, map[*variable]bool{}, func(v *variable) bool { return registered[v] && !others[v] }
		f.block(tree.body)
		calls, complete, registered, others = f.calls, f.complete, f.registered, f.others
	}
	return calls, complete
}

// finder walks through the tree of a script. Variables that never change may stand for a function of the table or an element of the list.
type finder struct {
	table    []string // its names
	list     string
	known    map[*variable]origin
	calls    []Call
	complete bool

	// Only for libraries.
	lists              map[*variable]bool     // the parameters that are lists
	registered, others map[*variable]bool     // variables that are passed to register_function, and those that are used otherwise
	only               func(v *variable) bool // reports whether a local function is registered, and not used otherwise
}

// isList reports whether an expression is the list.
func (f *finder) isList(e expression) bool {
	if name, ok := e.(*localName); ok {
		return f.lists[name.variable]
	}
	return f.isGlobal(e, f.list)
}

// register notes that a function receives the list as its first argument.
func (f *finder) register(function *functionNode) {
	if len(function.parameters) > 0 && !function.parameters[0].assigned {
		f.lists[function.parameters[0]] = true
	}
}

// registration looks at an argument of register_function.
func (f *finder) registration(e expression) {
	switch e := e.(type) {
	case *functionNode:
		f.register(e)
		f.expression(e)
	case *localName:
		f.registered[e.variable] = true
	case *tableNode:
		for _, i := range e.items {
			f.expression(i.key)
			f.registration(i.value)
		}
	default:
		f.expression(e)
	}
}

// origin is the value of a variable as far as the finder knows it.
type origin struct {
	function string // a function of the table
	source   Source
	text     string
}

func (f *finder) block(body []statement) {
	for _, s := range body {
		f.statement(s)
	}
}

func (f *finder) statement(s statement) {
	switch s := s.(type) {
	case *localStatement:
		for i, e := range s.values {
			if i < len(s.variables) && !s.variables[i].assigned {
				if o := f.origin(e); o != (origin{}) {
					f.known[s.variables[i]] = o
					continue
				}
				if function, ok := e.(*functionNode); ok && f.only != nil && f.only(s.variables[i]) {
					f.register(function)
				}
			}
			f.expression(e)
		}
	case *localFunction:
		if f.only != nil && f.only(s.variable) && !s.variable.assigned {
			f.register(s.function)
		}
		f.expression(s.function)
	case *assignment:
		for _, t := range s.targets {
			if x, ok := t.(*index); ok && f.isList(x.object) {
				f.complete = false
			}
			f.expression(t)
		}
		f.expressions(s.values)
	case *callStatement:
		f.expression(s.call)
	case *block:
		f.block(s.body)
	case *whileLoop:
		f.expression(s.condition)
		f.block(s.body)
	case *repeatLoop:
		f.block(s.body)
		f.expression(s.condition)
	case *ifStatement:
		f.expressions(s.conditions)
		for _, body := range s.bodies {
			f.block(body)
		}
	case *countLoop:
		f.expression(s.from)
		f.expression(s.to)
		f.expression(s.step)
		f.block(s.body)
	case *eachLoop:
		if f.walksList(s.values) {
			if len(s.variables) > 1 && !s.variables[1].assigned {
				f.known[s.variables[1]] = origin{source: Element}
			}
		} else {
			f.expressions(s.values)
		}
		f.block(s.body)
	case *returnStatement:
		f.expressions(s.values)
	}
}

// walksList reports whether the values of a loop are ipairs(list) or pairs(list).
func (f *finder) walksList(values []expression) bool {
	if len(values) != 1 {
		return false
	}
	c, ok := values[0].(*call)
	return ok && (f.isGlobal(c.function, "ipairs") || f.isGlobal(c.function, "pairs")) && len(c.arguments) == 1 && f.isList(c.arguments[0])
}

func (f *finder) isTable(e expression) bool {
	g, ok := e.(*global)
	return ok && slices.Contains(f.table, g.name.str().s)
}

func (f *finder) isGlobal(e expression, name string) bool {
	g, ok := e.(*global)
	return ok && g.name.str().s == name
}

// origin returns the value of an expression, as far as it is known. Otherwise the caller has to look at its parts.
func (f *finder) origin(e expression) origin {
	switch e := e.(type) {
	case *localName:
		return f.known[e.variable]
	case *parens:
		return f.origin(e.inside)
	case *constant:
		if text, ok := e.value.ToText(); ok {
			return origin{source: Constant, text: text}
		}
	case *index:
		if name, ok := e.key.(*constant); ok && f.isTable(e.object) && name.value.n == kindString {
			return origin{function: name.value.str().s}
		}
		if f.isList(e.object) {
			f.expression(e.key)
			return origin{source: Element}
		}
	case *call:
		if f.isGlobal(e.function, "unpack") && e.method == "" && len(e.arguments) > 0 && f.isList(e.arguments[0]) {
			f.expressions(e.arguments[1:])
			return origin{source: Elements}
		}
	}
	return origin{}
}

func (f *finder) expressions(list []expression) {
	for _, e := range list {
		f.expression(e)
	}
}

func (f *finder) expression(e expression) {
	switch e := e.(type) {
	case *global:
		if name := e.name.str().s; f.isTable(e) || name == f.list || name == "_G" || name == "load" || name == "loadstring" {
			f.complete = false // the script uses it in a way that the finder does not follow
		}
	case *localName:
		if f.others != nil {
			f.others[e.variable] = true
		}
		if f.known[e.variable].function != "" || f.lists[e.variable] {
			f.complete = false
		}
	case *parens:
		f.expression(e.inside)
	case *index:
		if o := f.origin(e); o.function != "" {
			f.complete = f.complete && !callable[o.function]
		} else if o.source == Unknown {
			f.expression(e.object)
			f.expression(e.key)
		}
	case *call:
		f.call(e)
	case *unary:
		if e.op != '#' || !f.isList(e.value) {
			f.expression(e.value)
		}
	case *binaryNode:
		f.expression(e.left)
		f.expression(e.right)
	case *logic:
		f.expression(e.left)
		f.expression(e.right)
	case *tableNode:
		for _, i := range e.items {
			f.expression(i.key)
			f.expression(i.value)
		}
	case *functionNode:
		f.block(e.body)
	}
}

// callable has the functions that matter when the script uses them as values. The others are constants or harmless.
var callable = map[string]bool{"call": true, "pcall": true}

func (f *finder) call(e *call) {
	if f.origin(e).source == Elements {
		return
	}
	function := f.origin(e.function)
	if function.function == "register_function" && f.only != nil {
		for _, a := range e.arguments {
			f.registration(a)
		}
		return
	}
	if function.function != "" && e.method == "" {
		c := Call{Function: function.function}
		for i, a := range e.arguments {
			o := f.origin(a)
			if o.source == Unknown {
				f.expression(a)
				switch a.(type) {
				case *call, *dots:
					if i == len(e.arguments)-1 {
						o.source = Many
					}
				}
			} else if o.source == Elements && i < len(e.arguments)-1 {
				o.source = Element
			}
			c.Arguments = append(c.Arguments, Argument{o.source, o.text})
		}
		f.calls = append(f.calls, c)
		return
	}
	if function.source == Unknown { // otherwise origin has looked at its parts
		f.expression(e.function)
	}
	f.expressions(e.arguments)
}

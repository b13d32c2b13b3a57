package lua

import (
	"slices"
	"strings"
)

// Outline is what static analysis of a program's syntax tree reveals about all of its runs. It is conservative: it may
// list something that no run does, and it shows where its lists may be incomplete.
type Outline struct {
	Calls    []Call // see [Calls]
	Complete bool   // see [Calls]

	// Sites are the places that run a command through redis.call or redis.pcall. If the program may run commands in
	// another way, such as by passing one of those functions around, there is also a site about which nothing is known.
	Sites []Site

	Loops  bool // the program contains a loop or a function
	Linear bool // apart from its commands, its run time is linear in its source, arguments and replies
}

// The names of a script's global lists.
const (
	keysName = "KEYS"
	argvName = "ARGV"
)

// Examine returns the outline of a script or library that is known to compile. table is as in [Calls].
func Examine(text, table string, library bool) Outline {
	w := &outliner{tables: strings.Fields(table), flows: map[*variable]*flow{}, fuel: maxFuel}
	w.routines, w.results = map[*functionNode]*flow{}, map[*call]*flow{}
	w.keys.list, w.argv.list = FromKeys, FromArguments
	tree, err := parse("", text)
	if err != nil {
		return Outline{Sites: []Site{w.unknownSite()}}
	}
	w.block(tree.body)
	for i := range w.sites {
		w.sites[i].Returned = w.returns(&w.sites[i])
	}
	if w.opaque {
		w.sites = append(w.sites, w.unknownSite())
	}
	o := Outline{Sites: w.sites, Loops: w.loops, Linear: !w.repeats && w.joins <= maxJoins}
	if library {
		o.Calls, o.Complete = libraryCalls(tree, table)
	} else {
		o.Calls, o.Complete = scriptCalls(tree, table, keysName)
	}
	return o
}

// returns reports whether a site's result is only used as the result of the script or of a registered function.
func (w *outliner) returns(site *Site) bool {
	variable, ok := w.results[site.call]
	if !ok || variable != nil && variable.read || !runsCommand(w.callee(site.call)) {
		return false
	}
	routine := w.routines[site.in]
	return site.in == nil || routine != nil && routine.registered && routine.use == inspects && routine.callers == nil
}

// maxJoins is the maximum number of concatenations and string.format calls in a linear program. It is limited because
// each one may double a string's length.
const maxJoins = 12

// outliner walks a syntax tree once, and records how each variable is used. Operands are derived from that afterwards.
type outliner struct {
	tables     []string // the global names of the redis table
	flows      map[*variable]*flow
	routines   map[*functionNode]*flow // the flow of the variable that holds each function
	keys, argv flow
	function   *functionNode // the function being walked, or nil at the top level

	// results maps a call to the flow of the never-reassigned variable that receives its result, or to nil if the
	// result is returned directly. Other calls are absent.
	results map[*call]*flow

	sites   []Site
	opaque  bool // the program may also run commands that are not in sites
	loops   bool
	repeats bool // the program has a loop, or calls a function that may be slow
	joins   int

	metatables bool // the program may overload operators
	mutates    bool // the program may store into a table that it didn't build itself

	fuel, depth int // see enter
}

// flow collects all uses of a variable, regardless of their order.
type flow struct {
	alias  string       // the global or library field that the variable always holds, or ""; see outliner.name
	values []expression // the expressions assigned to the variable
	stored []expression // the expressions stored into its table
	use    use          // the variable's most intrusive use
	list   Provenance   // only for KEYS and ARGV
	read   bool         // it is read, other than by a plain "return x" in its own function

	constructor *tableNode // if set, the variable is never reassigned, and holds this constructor's table

	callers    []Site // the sites that call the variable
	registered bool   // the server calls it with keys and arguments

	parameterOf *functionNode // nil if the variable is not a parameter
	position    int

	operand Operand // valid if solved is set
	solved  bool
}

// use is a way of using a table or a function.
type use uint8

const (
	inspects use = iota // reads or calls it
	appends             // sets the first nil element
	shifts              // sets or moves any element
	leaks               // anything may happen to it
)

// Expressions that only the outliner creates.
type (
	unknown   struct{}                   // any number of arbitrary values
	elementOf struct{ table expression } // any element
)

func (w *outliner) unknownSite() Site { return Site{w: w, arguments: []expression{unknown{}}} }

func (w *outliner) flowOf(v *variable) *flow {
	if w.flows[v] == nil {
		w.flows[v] = new(flow)
	}
	return w.flows[v]
}

// holder returns the flow of the variable that e refers to, or nil.
func (w *outliner) holder(e expression) *flow {
	switch w.name(e) {
	case keysName:
		return &w.keys
	case argvName:
		return &w.argv
	case "":
		if local, ok := e.(*localName); ok {
			f := w.flowOf(local.variable)
			f.read = true
			return f
		}
	}
	return nil
}

// name returns the global variable or library field that e refers to, such as "unpack" or "redis.call", or else "".
// Programs cannot reassign globals or library fields, so the name is reliable. The redis table is always returned as
// "redis", whichever of its names the program uses.
func (w *outliner) name(e expression) string {
	switch e := e.(type) {
	case *global:
		if slices.Contains(w.tables, e.name.str().s) {
			return "redis"
		}
		return e.name.str().s
	case *localName:
		return w.flowOf(e.variable).alias
	case *index:
		field, ok := literal(e.key)
		if _, nested := e.object.(*index); nested || !ok {
			return ""
		}
		switch library := w.name(e.object); library {
		case "redis", "table", "string", "math", "bit", "cjson", "cmsgpack":
			return library + "." + field
		}
	}
	return ""
}

// literal returns the value of a string constant.
func literal(e expression) (string, bool) {
	if c, ok := e.(*constant); ok {
		return c.value.Text()
	}
	return "", false
}

func runsCommand(name string) bool { return name == "redis.call" || name == "redis.pcall" }

func (w *outliner) block(body []statement) {
	for _, s := range body {
		w.statement(s)
	}
}

func (w *outliner) loop(body []statement, head ...expression) {
	w.loops, w.repeats = true, true
	w.expressions(head...)
	w.block(body)
}

func (w *outliner) statement(s statement) {
	switch s := s.(type) {
	case *localStatement:
		for i, v := range s.variables {
			w.declare(v, valueAt(s.values, i))
		}
		w.expressions(s.values[min(len(s.variables), len(s.values)):]...)
	case *localFunction:
		w.declare(s.variable, s.function)
	case *assignment:
		for i, target := range s.targets {
			w.assign(target, valueAt(s.values, i))
		}
		w.expressions(s.values...)
	case *callStatement:
		w.call(s.call, true)
	case *block:
		w.block(s.body)
	case *whileLoop:
		w.loop(s.body, s.condition)
	case *repeatLoop:
		w.loop(s.body)
		w.expressions(s.condition) // the condition can see the body's variables
	case *ifStatement:
		w.expressions(s.conditions...)
		for _, body := range s.bodies {
			w.block(body)
		}
	case *countLoop:
		w.declare(s.variable, unknown{})
		w.loop(s.body, s.from, s.to, s.step)
	case *eachLoop:
		w.each(s)
	case *returnStatement:
		w.returned(s.values)
	}
}

// returned visits the values of a return statement.
func (w *outliner) returned(values []expression) {
	if len(values) == 1 {
		switch only := values[0].(type) {
		case *call:
			w.results[only] = nil
		case *localName:
			if f := w.flowOf(only.variable); !only.variable.captured && !f.read {
				defer func() { f.read = false }()
			}
		}
	}
	w.expressions(values...)
}

// valueAt returns the expression that is assigned to a statement's i-th variable. A nil result means Lua's nil.
func valueAt(values []expression, i int) expression {
	switch {
	case i < len(values):
		return values[i]
	case endsOpen(values):
		return unknown{}
	}
	return nil
}

// endsOpen reports whether a list's last expression can expand to any number of values.
func endsOpen(list []expression) bool {
	if len(list) == 0 {
		return false
	}
	switch list[len(list)-1].(type) {
	case *call, *dots, unknown:
		return true
	}
	return false
}

func (w *outliner) declare(v *variable, value expression) {
	f := w.flowOf(v)
	f.values = append(f.values, value)
	if !v.assigned {
		f.alias = w.name(value)
		f.constructor, _ = value.(*tableNode)
		if function, ok := value.(*functionNode); ok {
			w.routines[function] = f
		}
		if c, ok := value.(*call); ok {
			w.results[c] = f
		}
	}
	if f.alias == "" {
		w.expressions(value)
	}
}

func (w *outliner) assign(target, value expression) {
	switch t := target.(type) {
	case *localName:
		f := w.flowOf(t.variable)
		f.values, f.use = append(f.values, value), leaks
	case *index:
		w.stores(t.object, value)
		w.expressions(t.key)
		if w.followsLast(t) {
			w.uses(t.object, appends)
		} else {
			w.uses(t.object, shifts)
		}
	default:
		w.expressions(t)
	}
}

// stores records that value is stored into table.
func (w *outliner) stores(table, value expression) {
	f := w.holder(table)
	if f != nil {
		f.stored = append(f.stored, value)
	}
	w.mutates = w.mutates || f == nil || f.constructor == nil
}

// followsLast reports whether an expression is t[#t + 1].
func (w *outliner) followsLast(x *index) bool {
	sum, ok := x.key.(*binaryNode)
	if !ok || sum.op != '+' || ordinal(sum.right) != 1 {
		return false
	}
	length, ok := sum.left.(*unary)
	return ok && length.op == '#' && w.holder(x.object) != nil && w.holder(x.object) == w.holder(length.value)
}

func (w *outliner) each(s *eachLoop) {
	head, element := s.values, expression(unknown{})
	if c, ok := head[0].(*call); ok && len(head) == 1 && len(c.arguments) == 1 {
		if name := w.callee(c); name == "ipairs" || name == "pairs" {
			w.uses(c.arguments[0], inspects)
			head, element = nil, elementOf{c.arguments[0]}
		}
	}
	for i, v := range s.variables {
		if i == 1 {
			w.declare(v, element)
		} else {
			w.declare(v, unknown{})
		}
	}
	w.loop(s.body, head...)
}

// expressions visits expressions whose values may escape anywhere.
func (w *outliner) expressions(list ...expression) {
	for _, e := range list {
		w.uses(e, leaks)
	}
}

// uses visits an expression whose value is used as described by how.
func (w *outliner) uses(e expression, how use) {
	if f := w.holder(e); f != nil {
		f.use = max(f.use, how)
		return
	}
	if name := w.name(e); name != "" {
		w.opaque = w.opaque || runsCommand(name) || slices.Contains(gateways, name)
		w.metatables = w.metatables || w.opaque || strings.HasSuffix(name, "metatable")
		w.mutates = w.mutates || name == "table" || name == "table.insert" || name == "rawset"
		return
	}
	switch e := e.(type) {
	case *parens:
		w.expressions(e.inside)
	case *index:
		w.uses(e.object, inspects)
		w.expressions(e.key)
	case *call:
		w.call(e, false)
	case *unary:
		w.uses(e.value, inspects)
	case *binaryNode:
		if e.op == tokenConcat {
			w.joins++
		}
		w.expressions(e.left, e.right)
	case *logic:
		w.expressions(e.left, e.right)
	case *tableNode:
		for _, i := range e.items {
			w.expressions(i.key, i.value)
		}
	case *functionNode:
		w.body(e)
	}
}

// gateways are the global variables through which a program can run commands without a Site.
var gateways = []string{"redis", "_G", "load", "loadstring"}

func (w *outliner) body(function *functionNode) {
	for i, v := range function.parameters {
		f := w.flowOf(v)
		f.parameterOf, f.position = function, i
	}
	if function.arg != nil {
		w.declare(function.arg, unknown{})
	}
	outer := w.function
	w.function, w.loops = function, true
	w.block(function.body)
	w.function = outer
}

// callee returns the name of the called function, or "".
func (w *outliner) callee(c *call) string {
	if c.method != "" {
		return ""
	}
	return w.name(c.function)
}

func (w *outliner) call(c *call, dropped bool) {
	name, arguments := w.callee(c), c.arguments
	if name == "pcall" && len(arguments) > 0 && runsCommand(w.name(arguments[0])) {
		name, arguments = w.name(arguments[0]), arguments[1:]
	}
	site := Site{Dropped: dropped, w: w, arguments: arguments, in: w.function, call: c}
	switch f := w.holder(c.function); {
	case runsCommand(name):
		w.sites = append(w.sites, site)
	case name == "table.insert" && endsOpen(arguments):
		w.stores(arguments[0], unknown{})
	case name == "table.insert" && len(arguments) > 0:
		w.stores(arguments[0], arguments[len(arguments)-1])
	case f != nil && c.method == "":
		f.callers = append(f.callers, site)
	default:
		w.expressions(c.function)
	}
	w.repeats = w.repeats || !isLinear(name)
	if name == "string.format" {
		w.joins++
	}
	for i, a := range arguments {
		switch {
		case name == "redis.register_function":
			w.registration(a)
		case i == 0:
			w.uses(a, useOfFirst(name, arguments))
		default:
			w.expressions(a)
		}
	}
}

// isLinear reports whether the named function is known to take no longer than copying its arguments. For redis.call and
// redis.pcall, the command's own time doesn't count.
func isLinear(name string) bool {
	switch name {
	case "tonumber", "tostring", "type", "unpack", "select", "assert", "error", "next", "table.getn", "table.insert",
		"string.format", "string.len", "string.sub":
		return true
	}
	library, _, _ := strings.Cut(name, ".")
	return library == "redis" || library == "math" || library == "bit"
}

// useOfFirst returns how a function uses its first argument.
func useOfFirst(name string, arguments []expression) use {
	switch name {
	case "unpack", "type", "next", "table.getn", "table.concat", "cjson.encode", "cmsgpack.pack":
		return inspects
	case "table.remove":
		return shifts
	case "table.insert":
		if len(arguments) == 2 && !endsOpen(arguments) {
			return appends
		}
		return shifts
	}
	return leaks
}

// registration visits an argument of register_function.
func (w *outliner) registration(e expression) {
	if f := w.holder(e); f != nil {
		f.registered = true
		return
	}
	switch e := e.(type) {
	case *functionNode:
		w.routines[e] = &flow{registered: true}
		w.body(e)
	case *tableNode:
		for _, i := range e.items {
			w.expressions(i.key)
			w.registration(i.value)
		}
	default:
		w.expressions(e)
	}
}

package lua

import (
	"slices"
	"strings"
)

// IsPurge reports whether a script's source proves that it scans once, deletes every key that it finds, and does
// nothing else. Its result must be a constant, a sum over those keys, or the list of them. Such a script can run
// separately on each part of a keyspace. The proof only recognizes the common loop patterns, and returns false for any
// other script.
func IsPurge(text string) bool {
	tree, err := parse("", text)
	if err != nil || len(tree.body) == 0 {
		return false
	}
	p := purgeProof{roles: map[*variable]role{}}
	body, results := tree.body, []expression(nil)
	if last, ok := body[len(body)-1].(*returnStatement); ok {
		body, results = body[:len(body)-1], last.values
	}
	return every(body, p.topStatement) && p.deletes && every(results, p.isResult)
}

// role says what a value means in a purge.
type role uint8

const (
	noRole      role = iota
	fixedRole        // doesn't depend on any key
	zeroRole         // a variable set to 0, which may become a cursor or a counter
	counterRole      // a sum over the keys so far
	pageRole         // the reply to the current SCAN
	keysRole         // the keys in that reply, or in the reply to KEYS
)

// purgeProof visits a script's statements in order. The methods that check a statement report whether it is allowed in
// a purge.
type purgeProof struct {
	roles   map[*variable]role
	scanned bool
	deletes bool
}

func (p *purgeProof) topStatement(s statement) bool {
	if loop, ok := s.(*repeatLoop); ok {
		return !p.scanned && p.scanLoop(loop)
	}
	return p.keysStatement(s)
}

// givesKeys is like isKeys, but also accepts a call to KEYS if the script has not scanned yet.
func (p *purgeProof) givesKeys(e expression) bool {
	if pattern := commandArguments(e, "keys"); len(pattern) == 1 && !p.scanned {
		p.scanned = true
		return p.isFixed(pattern[0])
	}
	return p.isKeys(e)
}

func (p *purgeProof) declaration(s *localStatement) bool {
	if len(s.values) > len(s.variables) {
		return false
	}
	for i, value := range s.values {
		_, isConstant := value.(*constant)
		switch v := s.variables[i]; {
		case v.assigned && isZero(value):
			p.roles[v] = zeroRole
		case v.assigned:
			return false
		case p.givesKeys(value):
			p.roles[v] = keysRole
		// Evaluating an expression can fail, which must not interrupt the deletions. So once the scan has begun, only
		// constants count as fixed.
		case isConstant, !p.scanned && p.isFixed(value):
			p.roles[v] = fixedRole
		default:
			return false
		}
	}
	return true
}

// scanLoop accepts: repeat page = SCAN cursor ...; cursor = page[1]; ... until cursor == 0.
func (p *purgeProof) scanLoop(s *repeatLoop) bool {
	end, ok := s.condition.(*binaryNode)
	if !ok || end.op != tokenEq || len(s.body) == 0 {
		return false
	}
	page, scan := soleAssignment(s.body[0])
	options := commandArguments(scan, "scan")
	if page == nil || len(options) == 0 || !every(options[1:], p.isFixed) {
		return false
	}
	cursor := variableOf(options[0])
	if p.roles[cursor] != zeroRole || p.roles[page] != noRole {
		return false
	}
	p.roles[cursor], p.roles[page], p.scanned = noRole, pageRole, true
	// The last reply differs between parts of the keyspace, so the script must not use it after the loop.
	defer delete(p.roles, page)
	continues := func(s statement) bool {
		target, value := soleAssignment(s)
		if number := argumentsOf(value, "tonumber"); len(number) == 1 {
			value = number[0]
		}
		return target == cursor && p.isField(value, 1)
	}
	rest := slices.DeleteFunc(slices.Clone(s.body[1:]), continues)
	ends := variableOf(end.left) == cursor && isZero(end.right) || isZero(end.left) && variableOf(end.right) == cursor
	return ends && len(rest) == len(s.body)-2 && every(rest, p.keysStatement)
}

// keysStatement accepts statements that treat all keys in a list alike, and do nothing if the list is empty.
func (p *purgeProof) keysStatement(s statement) bool {
	switch s := s.(type) {
	case *localStatement:
		return p.declaration(s)
	case *ifStatement:
		return len(s.bodies) == 1 && p.conditional(s.conditions[0], s.bodies[0])
	case *eachLoop:
		list := slices.Concat(argumentsOf(s.values[0], "ipairs"), argumentsOf(s.values[0], "pairs"))
		return len(s.values) == 1 && len(s.variables) == 2 && len(list) == 1 && p.givesKeys(list[0]) &&
			p.forEachKey(s.body, func(e expression) bool { return variableOf(e) == s.variables[1] })
	case *countLoop:
		return ordinal(s.from) == 1 && p.isLength(s.to) && p.countedLoop(s)
	}
	return p.isLength(p.increment(s))
}

// conditional accepts the conditions "keys" and "#keys > 0".
func (p *purgeProof) conditional(condition expression, body []statement) bool {
	less, ok := condition.(*binaryNode)
	if !ok {
		return p.isKeys(condition) && every(body, p.keysStatement)
	}
	isAll := func(e expression) bool {
		list := argumentsOf(e, "unpack")
		return len(list) == 1 && p.isKeys(list[0])
	}
	return less.op == '<' && isZero(less.left) && p.isLength(less.right) &&
		every(body, func(s statement) bool { return p.deletion(s, isAll) || p.keysStatement(s) })
}

// countedLoop accepts a loop that deletes keys[i] or, if it has a step, unpack(keys, i, math.min(i + n, #keys)). The
// step and n must be constants, and n must be one less than the step.
func (p *purgeProof) countedLoop(s *countLoop) bool {
	if s.step == nil {
		return p.forEachKey(s.body, func(e expression) bool {
			element, ok := e.(*index)
			return ok && p.isKeys(element.object) && variableOf(element.key) == s.variable
		})
	}
	isBatch := func(e expression) bool {
		batch := argumentsOf(e, "unpack")
		if len(batch) != 3 || !p.isKeys(batch[0]) || variableOf(batch[1]) != s.variable {
			return false
		}
		ends := argumentsOf(batch[2], "math.min")
		return len(ends) == 2 && p.isLength(ends[1]) && ordinal(s.step) > 1 &&
			ordinal(addedTo(s.variable, ends[0])) == ordinal(s.step)-1
	}
	return every(s.body, func(s statement) bool { return p.deletion(s, isBatch) })
}

func (p *purgeProof) forEachKey(body []statement, isKey func(expression) bool) bool {
	return every(body, func(s statement) bool { return p.deletion(s, isKey) || ordinal(p.increment(s)) == 1 })
}

// deletion accepts DEL or UNLINK with one argument. Its reply may be added to a counter.
func (p *purgeProof) deletion(s statement, isArgument func(expression) bool) bool {
	command := p.increment(s)
	if alone, ok := s.(*callStatement); ok {
		command = alone.call
	}
	keys := slices.Concat(commandArguments(command, "del"), commandArguments(command, "unlink"))
	found := len(keys) == 1 && isArgument(keys[0])
	p.deletes = p.deletes || found
	return found
}

// increment returns the expression that a statement adds to a counter, or nil.
func (p *purgeProof) increment(s statement) expression {
	counter, sum := soleAssignment(s)
	if p.roles[counter] != zeroRole && p.roles[counter] != counterRole {
		return nil
	}
	p.roles[counter] = counterRole
	return addedTo(counter, sum)
}

func (p *purgeProof) isResult(e expression) bool {
	_, isConstant := e.(*constant)
	return isConstant || p.roles[variableOf(e)] == counterRole || p.isLength(e) || p.isKeys(e)
}

func (p *purgeProof) isFixed(e expression) bool {
	switch e := e.(type) {
	case *constant:
		return true
	case *index:
		return globalName(e.object) == argvName && p.isFixed(e.key)
	case *binaryNode:
		return p.isFixed(e.left) && p.isFixed(e.right)
	}
	return p.roles[variableOf(e)] == fixedRole
}

// isField reports whether e is the SCAN reply's element at the given position.
func (p *purgeProof) isField(e expression, position int) bool {
	field, ok := e.(*index)
	return ok && p.roles[variableOf(field.object)] == pageRole && ordinal(field.key) == position
}

func (p *purgeProof) isKeys(e expression) bool {
	return p.roles[variableOf(e)] == keysRole || p.isField(e, 2)
}

func (p *purgeProof) isLength(e expression) bool {
	length, ok := e.(*unary)
	return ok && length.op == '#' && p.isKeys(length.value)
}

func every[T any](list []T, accepts func(T) bool) bool {
	return !slices.ContainsFunc(list, func(element T) bool { return !accepts(element) })
}

// isZero reports whether an expression is 0 or '0'.
func isZero(e expression) bool {
	c, ok := e.(*constant)
	text, _ := literal(e)
	return text == "0" || ok && c.value.isNumber() && c.value.num() == 0
}

// variableOf returns the local variable that e refers to, or nil.
func variableOf(e expression) *variable {
	if name, ok := e.(*localName); ok {
		return name.variable
	}
	return nil
}

// addedTo returns x for the expression v + x, and otherwise nil.
func addedTo(v *variable, e expression) expression {
	if sum, ok := e.(*binaryNode); ok && sum.op == '+' && variableOf(sum.left) == v {
		return sum.right
	}
	return nil
}

// soleAssignment returns both sides of a statement that assigns to exactly one local variable. For any other statement,
// the variable is nil.
func soleAssignment(s statement) (*variable, expression) {
	if s, ok := s.(*localStatement); ok && len(s.variables) == 1 && len(s.values) == 1 {
		return s.variables[0], s.values[0]
	}
	if s, ok := s.(*assignment); ok && len(s.targets) == 1 && len(s.values) == 1 {
		return variableOf(s.targets[0]), s.values[0]
	}
	return nil, nil
}

// globalName is like outliner.name, but doesn't resolve aliases.
func globalName(e expression) string { return (&outliner{flows: map[*variable]*flow{}}).name(e) }

// argumentsOf returns the arguments if e is a call to the given global function, and otherwise nil.
func argumentsOf(e expression, function string) []expression {
	if c, ok := e.(*call); ok && c.method == "" && globalName(c.function) == function {
		return c.arguments
	}
	return nil
}

// commandArguments returns the command's arguments if e is a redis.call of the given command, and otherwise nil.
func commandArguments(e expression, command string) []expression {
	words := argumentsOf(e, "redis.call")
	if len(words) == 0 {
		return nil
	}
	if name, _ := literal(words[0]); !strings.EqualFold(name, command) {
		return nil
	}
	return words[1:]
}

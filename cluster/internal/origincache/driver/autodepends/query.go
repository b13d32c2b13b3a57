package autodepends

import (
	"slices"

	"duva/cluster/internal/sliceutil"
)

// MostScans limits the scans that a driver makes of a query, in which each use of a view or a WITH query counts anew.
// Beyond it, all tables affect all keys.
const MaxScans = 200

// Query is a query, a subquery or a table.
type Query struct {
	*Node
	Outputs []Term // for each column of the result
}

// Node is a part of a query that yields rows.
type Node struct {
	Scan     *Scan   // nil: it only combines other nodes
	Required []*Node // each of its rows needs a row of these, as in an inner join or EXISTS
	Optional []*Node // all others, as in an outer join, NOT EXISTS or a subquery in an expression

	// Sealed means that a row can affect the result although a condition outside the node rejects it, as with LIMIT.
	Sealed bool

	equalities []equality // hold for each of its rows
	nullable   bool       // it is the side of an outer join whose columns are NULL if it has no row
}

// Scan is one use of a table. Its address is its identity.
type Scan struct {
	Table string // as in SQL; "": the rows of a union
}

// Term is a column of a scan, or a parameter. The zero value stands for any other expression.
type Term struct {
	Scan  *Scan
	Param int // the number of the parameter, from 1
	Column
}

// Column describes a column. A parameter has a Kind, and a Name if the query converts it.
type Column struct {
	Name string // as in config.Dependency
	SQL  string // the name with the necessary quotes

	// Kind is the same for all types that agree on which values are equal. "" means that nothing is known.
	Kind string

	Logged     bool   // the changes of its table contain it
	Searchable bool   // a lookup can read it in all rows
	Cast       string // follows a logged value in a query that spells it as keys do; "": it needs none
	Size       string // follows a logged value that a lookup compares with a column of another Size, as "::bigint" does
}

// equality says that two terms are equal. If they are the same, it only says that the term is not NULL.
type equality struct {
	a, b   Term
	orNull bool // both may be NULL instead
}

// Equate notes that two terms are equal and not NULL in each row of the node. It ignores terms of different kinds.
func (n *Node) Equate(a, b Term) {
	if a.Kind != "" && a.Kind == b.Kind {
		n.equalities = append(n.equalities, equality{a: a, b: b})
	}
}

// RejectNull notes that a term is not NULL in each row of the node.
func (n *Node) RejectNull(t Term) {
	if t.Scan != nil {
		n.equalities = append(n.equalities, equality{a: t, b: t})
	}
}

// OfTable returns a new scan of a table.
func OfTable(name string, columns []Column) Query {
	q := Query{Node: &Node{Scan: &Scan{Table: name}}}
	for _, c := range columns {
		q.Outputs = append(q.Outputs, Term{Scan: q.Scan, Column: c})
	}
	return q
}

// Opaque returns a query that reads some nodes, and about whose rows nothing is known.
func Opaque(nodes ...*Node) Query { return Query{Node: &Node{Optional: nodes}} }

// Join returns an inner join. on has its condition.
func Join(left, right, on *Node) *Node { return &Node{Required: []*Node{left, right, on}} }

// LeftJoin returns a left outer join. on has its condition.
func LeftJoin(left, right, on *Node) *Node {
	return &Node{Required: []*Node{left}, Optional: []*Node{{Required: []*Node{right, on}, nullable: true}}}
}

// AddScalar adds a subquery that is one side of an equality, and returns its value. It is sealed, because a second row
// is an error whatever its value.
func (n *Node) AddScalar(q Query) Term {
	n.Required = append(n.Required, &Node{Required: []*Node{q.Node}, Sealed: true})
	return q.Output(0)
}

// Union returns the UNION, INTERSECT or EXCEPT of two queries.
func Union(left, right Query) Query {
	columns := make([]Column, len(left.Outputs))
	for i, output := range left.Outputs {
		if output.Kind == right.Output(i).Kind {
			columns[i] = Column{Name: parameter(i), Kind: output.Kind}
		}
	}
	union := OfTable("", columns)
	for _, branch := range []Query{left, right} {
		n := &Node{Required: []*Node{branch.Node}}
		for i, output := range union.Outputs {
			n.Equate(output, branch.Output(i))
		}
		for i := range n.equalities {
			n.equalities[i].orNull = true
		}
		union.Optional = append(union.Optional, n)
	}
	return union
}

// Output returns the column with an index, or the zero Term.
func (q Query) Output(i int) Term {
	if i < 0 || i >= len(q.Outputs) {
		return Term{}
	}
	return q.Outputs[i]
}

func (n *Node) children() []*Node { return slices.Concat(n.Required, n.Optional) }

// contains reports whether a scan in the node passes a test.
func (n *Node) contains(test func(*Scan) bool) bool {
	return n.Scan != nil && test(n.Scan) ||
		slices.ContainsFunc(n.children(), func(child *Node) bool { return child.contains(test) })
}

// addGuarantees adds the equalities that hold for each row of the node to some others. An outer join counts as an inner
// one if they rule out its NULLs, and its condition may then do the same for a further join.
func (n *Node) addGuarantees(known []equality) []equality {
	for before := -1; before < len(known); {
		before = len(known)
		known = n.addEqualities(known, presentScans(known))
	}
	return known
}

// addEqualities is one pass of addGuarantees. present are the scans that are known to have a row.
func (n *Node) addEqualities(known []equality, present map[*Scan]bool) []equality {
	known = sliceutil.AppendNew(known, n.equalities...)
	for _, child := range n.Required {
		known = child.addEqualities(known, present)
	}
	for _, child := range n.Optional {
		if child.nullable && child.contains(func(s *Scan) bool { return present[s] }) {
			known = child.addEqualities(known, present)
		}
	}
	return known
}

// presentScans returns the scans with a column that is not NULL if some equalities hold.
func presentScans(known []equality) map[*Scan]bool {
	all, present := classesOf(known), map[*Scan]bool{}
	for _, e := range known {
		if e.orNull {
			continue
		}
		present[e.a.Scan] = true
		if i := all.index(e.a); i >= 0 {
			for _, t := range all[i] {
				present[t.Scan] = true
			}
		}
	}
	return present
}

// classes are disjoint sets of equal terms.
type classes [][]Term

func classesOf(equalities []equality) (all classes) {
	for _, e := range equalities {
		if e.a == e.b {
			continue
		}
		for _, t := range []Term{e.a, e.b} {
			if all.index(t) < 0 {
				all = append(all, []Term{t})
			}
		}
		if i, j := all.index(e.a), all.index(e.b); i != j {
			all[i] = append(all[i], all[j]...)
			all = slices.Delete(all, j, j+1)
		}
	}
	return all
}

func (all classes) index(t Term) int {
	return slices.IndexFunc(all, func(class []Term) bool { return slices.Contains(class, t) })
}

func (all classes) equal(a, b Term) bool {
	return a == b || all.index(a) >= 0 && all.index(a) == all.index(b)
}

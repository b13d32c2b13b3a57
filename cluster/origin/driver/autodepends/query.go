package autodepends

import (
	"slices"

	"duva/cluster/internal/sliceutil"
)

// MaxScans limits the scans that a driver creates for a query, counting each use of a view or WITH query separately.
// Beyond it, every table affects all keys.
const MaxScans = 200

// Query is a query, a subquery or a table.
type Query struct {
	*Node
	Outputs []Term // one per result column
}

// Node is a part of a query that yields rows.
type Node struct {
	Scan     *Scan   // nil if the node only combines other nodes
	Required []*Node // children that must have a matching row, as in an inner join or EXISTS
	Optional []*Node // other children, as in an outer join, NOT EXISTS or a subquery in an expression

	// Sealed means that a row can affect the result even if a condition outside the node rejects it, as with LIMIT.
	Sealed bool

	equalities []equality // true for every row of the node
	nullable   bool       // the node is the side of an outer join that is padded with NULLs
}

// Scan is one use of a table in a query. Scans are compared by pointer.
type Scan struct {
	Table string // as written in SQL; empty for the result of a union
}

// Term is a column of a scan, or a parameter. The zero value stands for any other expression.
type Term struct {
	Scan  *Scan
	Param int // n for the parameter $n, or 0
	Column
}

// Column describes a column. For a parameter, only Kind is set, plus Name if the query converts the parameter.
type Column struct {
	Name string // as in config.Dependency
	SQL  string // the name, quoted if necessary

	// Kind is the same for all types that agree on which values are equal. It is empty if unknown.
	Kind string

	Logged     bool   // the table's change events include the column
	Searchable bool   // a lookup can read the column in every row
	Cast       string // cast that converts a logged value to its spelling in keys, if one is needed
	Size       string // cast to its integer type, such as "::bigint", for comparisons with another width
}

// equality says that two terms are equal. If they are the same, it only says that the term is not NULL.
type equality struct {
	a, b   Term
	orNull bool // both may be NULL instead
}

// Equate records that a and b are equal and not NULL in every row of the node. It does nothing unless they have the
// same known Kind.
func (n *Node) Equate(a, b Term) {
	if a.Kind != "" && a.Kind == b.Kind {
		n.equalities = append(n.equalities, equality{a: a, b: b})
	}
}

// RejectNull records that t is not NULL in every row of the node.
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

// Opaque returns a query that reads nodes, but guarantees nothing about its rows.
func Opaque(nodes ...*Node) Query { return Query{Node: &Node{Optional: nodes}} }

// Join returns an inner join. The last argument holds the join condition.
func Join(left, right, on *Node) *Node { return &Node{Required: []*Node{left, right, on}} }

// LeftJoin returns a left outer join. The last argument holds the join condition.
func LeftJoin(left, right, on *Node) *Node {
	return &Node{Required: []*Node{left}, Optional: []*Node{{Required: []*Node{right, on}, nullable: true}}}
}

// AddScalar adds a scalar subquery that is one side of an equality, and returns its value. The subquery is sealed,
// because a second row causes an error whatever its value.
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

// Output returns result column i, or the zero Term if there is none.
func (q Query) Output(i int) Term {
	if i < 0 || i >= len(q.Outputs) {
		return Term{}
	}
	return q.Outputs[i]
}

func (n *Node) children() []*Node { return slices.Concat(n.Required, n.Optional) }

// contains reports whether any scan in the node's subtree satisfies test.
func (n *Node) contains(test func(*Scan) bool) bool {
	return n.Scan != nil && test(n.Scan) ||
		slices.ContainsFunc(n.children(), func(child *Node) bool { return child.contains(test) })
}

// addGuarantees adds the equalities that hold for every row of the node to the known ones. An outer join counts as an
// inner join if the equalities rule out its NULL-padded rows. Its condition then holds too, and may rule out those of
// another outer join, so addGuarantees repeats until it finds nothing new.
func (n *Node) addGuarantees(known []equality) []equality {
	for before := -1; before < len(known); {
		before = len(known)
		known = n.addEqualities(known, presentScans(known))
	}
	return known
}

// addEqualities is one pass of addGuarantees. The present set holds the scans that are known to have a row.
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

// presentScans returns the scans that must have a row, because the known equalities imply that one of their columns is
// not NULL.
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

// classes holds equivalence classes: disjoint sets of equal terms.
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

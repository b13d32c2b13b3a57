package autodepends

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func options(n *Node) string {
	return (&Result{Depends: Query{Node: n}.Dependencies(1, nil), Derived: true}).Options()
}

// where returns a node with some children and one equality.
func where(a, b Term, children ...*Node) *Node {
	n := &Node{Required: children}
	n.Equate(a, b)
	return n
}

func TestAnEqualityThatRejectsNullsMakesOuterJoinsInner(t *testing.T) {
	a, _, aK := scanOf("a")
	b, bID, bK := scanOf("b")
	c, cID, _ := scanOf("c")
	both := LeftJoin(LeftJoin(a, b, where(aK, bID)), c, where(bK, cID))
	assert.Equal(t, "depends 'a(k) SELECT k FROM b WHERE id = $1' depends 'b(k)' depends 'c(id)'",
		options(where(cID, firstStar, both)))

	both.Sealed = true
	assert.Equal(t, "depends 'a' depends 'b' depends 'c'", options(where(cID, firstStar, both)))
}

func TestAUnionKeepsTheNullsOfAnOuterJoin(t *testing.T) {
	a, _, aK := scanOf("a")
	b, bID, bK := scanOf("b")
	c, cID, cK := scanOf("c")
	on := where(aK, bK)
	on.Equate(bK, firstStar)
	union := Union(Query{LeftJoin(a, b, on), []Term{bID}}, Query{where(cK, firstStar, c), []Term{cID}})
	assert.Equal(t, "depends 'a' depends 'b(k)' depends 'c(k)'", options(union.Node))

	d, dID, _ := scanOf("d")
	assert.Contains(t, options(where(union.Output(0), dID, union.Node, d)), "depends 'a(k)'")
}

package autodepends

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/config"
)

var firstStar = Term{Param: 1, Kind: "integer"}

// scanOf returns a table with two columns.
func scanOf(table string) (n *Node, id, k Term) {
	column := func(name string) Column {
		return Column{Name: name, SQL: name, Kind: "integer", Logged: true, Searchable: true}
	}
	q := OfTable(table, []Column{column("id"), column("k")})
	return q.Node, q.Outputs[0], q.Outputs[1]
}

func TestWrittenDependenciesStayBesideDerivedOnes(t *testing.T) {
	a := &Analysis{Query: Opaque(), Tables: []string{"a"}}
	s := &config.Origin{Depends: []config.Dependency{{Table: Auto}, {Table: "b"}}}
	assert.Equal(t, "depends 'a' depends 'b'", a.Resolve(s, true, []Explicit{{Dependency: s.Depends[1]}}).Options())
}

func TestALookupMustFollowTheJoinsOfTheQuery(t *testing.T) {
	a, aID, aK := scanOf("a")
	b, _, bK := scanOf("b")
	on := new(Node)
	on.Equate(aK, firstStar)
	on.Equate(aID, bK)
	get := Query{Node: Join(a, b, on)}

	lookup, id, k := scanOf("a")
	lookup.Equate(id, firstStar)
	d := config.Dependency{Table: "b", Columns: []string{"k"}, Query: "SELECT"}
	assert.Empty(t, get.Check(1, []Explicit{{d, Query{lookup, []Term{k}}}}))
	assert.Len(t, get.Check(1, []Explicit{{d, Query{lookup, []Term{id}}}}), 1)
}

package querytree

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/origin/driver/autodepends"
	"duva/config"
)

// example has the essential fields for SELECT FROM t WHERE id = $1.
const example = `({QUERY :cteList ({COMMONTABLEEXPR :ctename duva_depends :ctequery {QUERY :hasAggs false
:rtable ({RANGETBLENTRY :eref {ALIAS :aliasname :a\ \} :colnames ("id")} :rtekind 0 :relid 16384})
:jointree {FROMEXPR :fromlist ({RANGETBLREF :rtindex 1}) :quals {OPEXPR :opno 96 :inputcollid 0
:args ({VAR :varno 1 :varattno 1 :varlevelsup 0} {PARAM :paramkind 0 :paramid 1 :paramtype 23})}}}})})`

func dependencies(detail string) []config.Dependency {
	id := autodepends.Column{Name: "id", Kind: "integer", Logged: true}
	schema := &Schema{Tables: []Table{{OID: "16384", Name: "t", Columns: []autodepends.Column{id}}}}
	names := &Names{Kinds: map[string]string{"23": "integer"}, Equalities: []string{"96"}}
	a := Parse([]string{"another notice", detail}).Analyze(schema, names)
	return a.Dependencies(1, a.Tables)
}

func TestAnUnknownOrIncompleteTreeAffectsAllKeys(t *testing.T) {
	assert.Equal(t, []config.Dependency{{Table: "t", Columns: []string{"id"}}}, dependencies(example))
	whole := []config.Dependency{{Table: "t"}}
	for word := range strings.FieldsSeq("FROMEXPR RANGETBLREF OPEXPR VAR PARAM rtekind relid opno varlevelsup") {
		assert.Equal(t, whole, dependencies(strings.Replace(example, word, "new", 1)), word)
	}
	for end := 0; end < len(example); end += 7 {
		assert.Equal(t, whole, dependencies(example[:end]))
	}
}

func TestAnUnknownPartOfATreeAffectsAllKeys(t *testing.T) {
	for _, tt := range []struct{ known, unknown string }{
		{":hasAggs false", ":targetList ({TARGETENTRY :expr {NEWEXPR :arg 1}})"},
		{":hasAggs false", ":newClause ({SORTGROUPCLAUSE :eqop 96})"},
		{":relid 16384}", ":relid 16384} {RANGETBLENTRY :rtekind 0 :relid 16384}"},
		{":relid 16384}", ":relid 16384} {RANGETBLENTRY :rtekind 99}"},
	} {
		tree := strings.Replace(example, tt.known, tt.unknown, 1)
		assert.Equal(t, []config.Dependency{{Table: "t"}}, dependencies(tree), tt.unknown)
	}
}

func FuzzNoTableIsLost(f *testing.F) {
	f.Add(example)
	f.Fuzz(func(t *testing.T, detail string) { assert.NotEmpty(t, dependencies(detail)) })
}

func TestTheConditionOfAnOuterJoinRestrictsOnlyItsOptionalSide(t *testing.T) {
	for kind, columns := range map[int][]string{innerJoin: {"id"}, leftJoin: nil, rightJoin: {"id"}} {
		join := fmt.Sprintf("JOINEXPR :jointype %d :larg {RANGETBLREF :rtindex 1} :rarg {FROMEXPR}", kind)
		tree := strings.Replace(example, "FROMEXPR :fromlist ({RANGETBLREF :rtindex 1})", join, 1)
		assert.Equal(t, []config.Dependency{{Table: "t", Columns: columns}}, dependencies(tree), kind)
	}
}

func TestEachKindOfFunctionIsLookedUp(t *testing.T) {
	for _, field := range []string{"funcid", "opfuncid", "aggfnoid", "winfnoid"} {
		tree := Parse([]string{strings.Replace(example, "opno", field, 1)})
		assert.Equal(t, []string{"{23}", "{96}", "{16384}"}, tree.OIDs(), field)
	}
}

package expandedquery

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/origin/driver/autodepends"
)

var testWord = regexp.MustCompile(`'[^']*'|\w+|\S`)

// translate translates an expanded query, in which $ stands for the beginning of a parameter.
func translate(sql string) (autodepends.Query, []int, error) {
	schema := &Schema{MariaDB: true, KeyKinds: map[string]bool{"integer": true, "binary(16)": true}}
	var columns []autodepends.Column
	for _, c := range [][2]string{{"id", "integer"}, {"k", "integer"}, {"u", "binary(16)"}, {"s", "loose"}} {
		columns = append(columns, autodepends.Column{Name: c[0], SQL: c[0], Kind: c[1], Logged: true, Searchable: true})
	}
	for _, name := range []string{"a", "b", "c"} {
		schema.Relations = append(schema.Relations, Relation{Table: name, SQL: name, Columns: columns})
	}
	view := testWord.FindAllString("select a.id AS id from a", -1)
	schema.Relations = append(schema.Relations, Relation{Table: "v", Columns: columns[:1], Definition: view})
	return Translate(testWord.FindAllString("from ("+strings.ReplaceAll(sql, "$", "@"+Variable)+")", -1), schema)
}

func dependencies(sql string) string {
	q, _, err := translate(sql)
	if err != nil {
		return "illegible"
	}
	r := autodepends.Result{Derived: true, Depends: q.Dependencies(1+min(1, strings.Count(sql, "$2")), nil)}
	return strings.NewReplacer("' depends '", "; ", "depends '", "", "'", "").Replace(r.Options())
}

var examples = []struct{ from, want string }{
	{"(a join b on(b.k = a.id)) where a.k = $1", "a(k); b(k) SELECT k FROM a WHERE id = $1"},
	{"a left join b on(b.k = a.id and a.id = $1)", "a; b(k)"},
	{"a anti join (b) on(b.k = a.id and b.k = $1)", "a; b(k)"},
	{"a semi join (b) where ((b.k = a.id) and (b.k = ($1)))", "a(id); b(k)"},
	{"a join b on(b.s = a.id) where a.id = $1", "a(id); b"},
	{"a join b on(a.id = b.id) where a.k = $1 and b.k = $2", "a; b"},
	{
		"a join c join b where a.k = $1 and a.id = $2 and b.k = $1 and c.k = $1 and b.u = a.u and c.s = b.s",
		"a(k,id); c(k,s) SELECT t2.k, t2.id FROM b t1 JOIN a t2 ON t2.k = t1.k AND t2.u = t1.u " +
			"WHERE t1.k = $1 AND t1.s = $2; b(k,u) SELECT k, id FROM a WHERE k = $1 AND u = $2",
	},
	{"a join a x where a.k = $1", "a"},
	{"a where a.k = $1 and a.id = 1 or a.id = 2", "a"},
	{"a where a.id between 1 and a.k = $1", "a"},
	{"a where a.k <= $1 and a.k <=> $1 and a.k = $1 + 1 and !(a.k = $1) and a.s = $1", "a"},
	{"a where a.u = unhex(replace($1,'-',''))", "a(u)"},
	{"a where a.u = unhex(replace($1,'0','')) and a.k = unhex($1)", "a"},
	{"(select a.k AS k from a limit 1) x where x.k = $1", "a"},
	{"(select a.k AS k from a group by k) x where x.k = $1", "a(k)"},
	{"(select a.k AS k from a group by a.id) x where x.k = $1", "a"},
	{"(select a.k AS k,count(0) AS n from a) x where x.k = $1", "a"},
	{"(select a.k AS k,(select max(a.id)) AS n from a) x where x.k = $1", "a"},
	{"(select a.k AS k from a union select b.k AS k from b limit 1) x where x.k = $1", "a; b"},
	{"(with w(k,id) as (select a.id AS id,a.k AS k from a) select 1 from w where w.k = $1) x", "a(id)"},
	{"v where a.id = $1", "a(id)"},
	{"v join b a where a.id = $1", "a; b"},
	{"a right join b on(a.k = $1)", "illegible"},
	{"unknown", "illegible"},
	{"a where a.k = $1 and a.id novel 1", "illegible"},
	{"a where a.k = $1 and a.qualify = 1 or a.id = 2", "a"},
	{"a where a.k = $1 and a.id or .5e0", "a"},
	{"(select a.k AS k,total(a.id) AS n from a) x where x.k = $1", "a"},
	{"a join b on(b.id = a.id) where a.k = $1 order by (match b.s against ('x' in boolean mode))", "a(k); b"},
	{"a where a.k = $1 and (a.id = 1 or (match a.s,a.u against ('x' in boolean mode)))", "a(k)"},
	{"a where a.k = $1 and (match a.s against ('x' in boolean mode)) > 1", "a"},
	{"a where a.k = $1 and (match a.s against ('x'))", "a"},
	{"a where a.k = $1 and (match a.s against ('x')) order by a.id", "a(k)"},
	{"a where a.k = $1 and (match a.s against ('x' with query expansion)) order by a.id", "a"},
	{"(with v as (select NULL AS id from DUAL where $view) select v.id AS id from v) x where x.id = $1", "a(id)"},
	{
		"(with w as (select x.id AS id from (with v as (select NULL AS id from DUAL where $view) " +
			"select v.id AS id from v) x) select 1 from w where w.id = $1) y",
		"a(id)",
	},
	{"a where a.k = $1 and (@n:=1)", "illegible"},
	{"a" + strings.Repeat(" join b", autodepends.MaxScans), "illegible"},
}

func TestOnlyProvenEqualitiesGiveExactKeys(t *testing.T) {
	for _, tt := range examples {
		assert.Equal(t, tt.want, dependencies("select 1 from "+tt.from), tt.from)
	}
}

func TestAStarIsNumericOnlyIfNoTextCanFindARow(t *testing.T) {
	for from, want := range map[string][]int{
		"a where a.k = $1 and a.s = $1":                                 {1},
		"a where a.k = $1 or (($1) <> a.id) or a.s = $2":                {1},
		"a where a.k = $1 union select 1 from b where b.id = $1":        {1},
		"a where a.k = $1 union select 1 from b where b.s = $1":         nil,
		"a where a.k = $1 union select 1 from b where lcase(b.s) = $1":  nil,
		"a left join b on(b.k = $1) where a.s = $1":                     nil,
		"a where a.k = $1 having count(0) < (select 1 from b where $1)": nil,
	} {
		_, got, err := translate("select 1 from " + from)
		assert.NoError(t, err, from)
		assert.Equal(t, want, got, from)
	}
}

func FuzzTranslate(f *testing.F) {
	for _, tt := range examples {
		f.Add("select 1 from " + tt.from)
	}
	f.Fuzz(func(t *testing.T, sql string) { assert.Equal(t, dependencies(sql), dependencies(sql)) })
}

package binlogcheck

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/origin/mysql/binlog"
)

func TestTheTablesOfAQueryAreFound(t *testing.T) {
	for query, want := range map[string]string{
		"select a, b from t x, o.`u v` order by a, b":                          "[s.t o.u v]",
		"SELECT 'from a' /* from b */ FROM (c JOIN d USING (i, j)), e":         "[s.c s.d s.e]",
		"SELECT (SELECT 1 FROM a), x FROM (SELECT y, z FROM b) q, c":           "[s.a s.b s.c]",
		"SELECT 1 FROM a JOIN b ON b.order = 1, c /*!80000 JOIN d */":          "[s.a s.b s.c s.d]",
		"SELECT 1 FROM a\n--\nJOIN b ON 1--1\n--\r\n, c --\x01 , d":            "[s.a s.b s.c]",
		"SELECT 1 FROM { OJ a LEFT JOIN b ON d = {d '2030-01-01'} }, c":        "[s.a s.b s.c]",
		"SELECT STRAIGHT_JOIN x, EXTRACT(DAY FROM a.d) FROM a STRAIGHT_JOIN b": "[s.a s.b]",
	} {
		assert.Equal(t, want, strings.ReplaceAll(fmt.Sprint(sources(query, "s")), "`", ""), query)
	}
}

const definition = `CREATE TABLE "t" ("a" text COMMENT 'ENGINE=x', PRIMARY KEY ("a"(5) DESC,"b"),
FOREIGN KEY ("a") REFERENCES "p" ("x") ON DELETE NO ACTION,
FOREIGN KEY ("b") REFERENCES "o"."q" ("y") ON DELETE SET NULL ON UPDATE CASCADE) ENGINE=InnoDB`

func TestKeysAreReadFromADefinition(t *testing.T) {
	var got table
	got.define(definition)
	parent := foreignKey{binlog.Name{Schema: "o", Table: "q"}, []string{"y"}, true, true}
	assert.Equal(t, table{engine: "InnoDB", key: []string{"a", "b"}, parents: []foreignKey{parent}}, got)
}

func FuzzWords(f *testing.F) {
	f.Add(definition)
	f.Fuzz(func(t *testing.T, sql string) {
		new(table).define(sql)
		shop().begin(0).analyze(sql, func(string) (string, error, error) { return sql, nil, nil })
		Target(binlog.Statement{SQL: sql})
		assert.LessOrEqual(t, len(callsAround(sql, "$1")), strings.Count(sql, "$1"))
		assert.LessOrEqual(t, len(sources(sql, "s")), len(sql))
	})
}

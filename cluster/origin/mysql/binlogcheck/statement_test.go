package binlogcheck

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/origin/mysql/binlog"
)

func TestOnlyAPlainStatementHasATarget(t *testing.T) {
	for sql, want := range map[string]bool{
		"INSERT INTO s.t(id, value) values (1,2) ON DUPLICATE KEY UPDATE value = 2": true,

		"/* app */ replace `t` VALUE (NOW(), 'f(x)'), (1, 2)": true,
		"UPDATE t SET a = (a + 1) WHERE id IN (1, 2)":         true,
		"DELETE FROM t":                              true,
		"UPDATE t, u SET u.a = 1":                    false,
		"UPDATE t JOIN u SET u.a = 1":                false,
		"DELETE FROM t USING u AS t":                 false,
		"INSERT t SELECT * FROM v":                   false,
		"INSERT t (SELECT a FROM v)":                 false,
		"INSERT t VALUES ((SELECT a FROM v))":        false,
		"INSERT t VALUES (f(1))":                     false,
		"INSERT t VALUES (s.now())":                  false,
		"INSERT t VALUES (s.in())":                   false,
		"INSERT t VALUES (`now`())":                  false,
		`INSERT t VALUES ('\', f(), '')`:             false,
		"UPDATE /*!99999 t SET a = 1 */ u SET a = 1": false,
		"SELECT `s`.`f`()":                           false,
	} {
		table, ok := Target(binlog.Statement{Schema: "s", SQL: sql})
		if assert.Equal(t, want, ok, sql) && ok {
			assert.Equal(t, binlog.Name{Schema: "s", Table: "t"}, table, sql)
		}
	}
}

//go:build interop

package mysql

import (
	"fmt"
	"strings"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func aReaderDerivesTheKeysOfORMs(db *fixture) {
	user := "deriver_" + db.Schema
	db.sql(fmt.Sprintf(`CREATE TABLE team (id binary(16) PRIMARY KEY, code varchar(9));
		CREATE TABLE player (team varchar(9), name text);
		CREATE VIEW squad (name, id) AS SELECT name AS id, id AS name FROM team JOIN player ON player.team = code;
		INSERT team VALUES (REPEAT('a', 16), 'red'), (REPEAT('b', 16), 'blue');
		CREATE USER %s; GRANT SELECT, SHOW VIEW ON * TO %[1]s;
		GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO %[1]s`, user))
	db.url = "mysql://" + user + db.url[strings.IndexByte(db.url, '@'):]
	db.follow("*", `depends auto get "SELECT name FROM squad JOIN team t USING (id) `+
		`WHERE id = UNHEX(REPLACE($1, '-', ''))"`)
	derived, warning := db.line.Dependencies()
	assert.Equal(db, "depends '`team`(id)' depends '`player`(team) SELECT `id` FROM `team` WHERE `code` = $1'",
		derived+warning)
	db.sql("INSERT player VALUES ('RED', 'Ada')")
	keys, err := db.sync()
	require.NoError(db, err)
	assert.Contains(db, keys, strings.Repeat("61", 16))
	assert.NotContains(db, keys, "62")
}

func aLockIsNotBlamedOnTheLookup(db *fixture) {
	const hint = "one column for each star"
	const line = "get 'SELECT id FROM t WHERE id = $1' depends 't(id) SELECT %s FROM t WHERE id = $1'"
	db.sql("CREATE TABLE t (id int PRIMARY KEY)")
	assert.ErrorContains(db, db.examine(fmt.Sprintf(line, "id, 2")), hint)
	db.sql("LOCK TABLES t WRITE")
	defer db.sql("UNLOCK TABLES")
	assert.NotContains(db, fmt.Sprint(db.examine(fmt.Sprintf(line, "id"))), hint)
}

//go:build interop

package mysql

import (
	"fmt"
	"strings"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/mysql/binlog"
)

func theKeysOfORMsAreFollowedInEachSpelling(db *fixture) {
	const id, other = "6ccd780c-baba-1026-9564-5b8c65602400", "7cCd780c-baba-4026-9564-5b8c656024db"
	digits := strings.ReplaceAll(id, "-", "")
	spellings := []string{id, digits, strings.ToUpper(id), "6C" + id[2:], "6C" + digits[2:], "{" + id + "}",
		"6ç" + id[2:], "6c-" + digits[2:], id + "x", id + "\x00", "\t" + id}
	kinds := [][2]string{
		{"char(36)", "$1"}, {"varchar(191) COLLATE utf8mb4_unicode_ci", "$1"}, {"char(32)", "REPLACE($1, '-', '')"},
		{"binary(16)", "UNHEX(REPLACE($1, '-', ''))"},
	}
	if db.Server.MariaDB() {
		kinds = append(kinds, [2]string{"uuid", "$1"})
	} else {
		kinds = append(kinds, [2]string{"binary(16)", "UUID_TO_BIN($1, 1)"})
	}
	for _, kind := range kinds {
		value := strings.ReplaceAll(kind[1], "$1", "'"+id+"'")
		db.sql(fmt.Sprintf("CREATE TABLE t (owner %s, v int); INSERT t VALUES (%s, 0)", kind[0], value))
		get := `timeout 1m get "SELECT v FROM t WHERE owner = ` + kind[1] + `" depends `
		all := []string{"t(owner)", `"t(owner) SELECT owner FROM t WHERE owner = $1"`}
		if kind[0] == "uuid" || kind[0] == "char(36)" {
			all = append(all, `"t(owner) SELECT $1"`)
		}
		for _, depends := range all {
			db.follow("*", get+depends)
			found := db.existing(append(spellings, other))
			require.Subset(db, found, []string{id, "6C" + id[2:]}, kind)
			db.sql("UPDATE t SET v = v + 1")
			reports, err := db.sync()
			require.NoError(db, err)
			assert.Subset(db, strings.Split(reports, " "), found, "%s, %s", kind, depends)
			assert.NotContains(db, reports, other, kind)
			db.line.Close()
		}
		db.sql("DROP TABLE t")
	}
	if db.Server.MariaDB() { // which stores some versions of UUIDs in another order
		const seventh = "018f3c5e-1a2b-7c3d-8e4f-5a6b7c8d9e0f"
		db.sql("CREATE TABLE t (id uuid PRIMARY KEY)")
		db.follow("*", "timeout 1m table t")
		db.expect(fmt.Sprintf("INSERT t VALUES ('%s'), ('%s')", seventh, id), seventh+" "+id)
		assert.Equal(db, []string{id}, db.existing(spellings))
	}
}

// existing loads some keys, and returns those that are neither absent nor refused.
func (db *fixture) existing(keys []string) (found []string) {
	for _, key := range keys {
		exists := make(chan bool)
		db.line.Load(db.key(key), func(f origin.Found, _ error) { exists <- f.Exists })
		if <-exists {
			found = append(found, key)
		}
	}
	return found
}

func aNewTypeOfTheKeyAppliesAtOnce(db *fixture) {
	for _, line := range []string{"table t", `get "SELECT id FROM t WHERE id = $1" depends t(id)`} {
		db.sql("DROP TABLE IF EXISTS t; CREATE TABLE t (id int PRIMARY KEY)")
		db.follow("*", "timeout 1m connections 1 "+line)
		assert.False(db, db.load("a").Exists)
		db.expect("ALTER TABLE t MODIFY id varchar(9)", "all")
		db.sql("INSERT t VALUES ('a')")
		assert.True(db, db.load("a").Exists, line)
		db.line.Close()
	}
}

const asStatements = "SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ; SET binlog_format = STATEMENT"

func aStatementOutdatesOnlyTheTablesThatItMayReach(db *fixture) {
	user := "plain_" + db.Schema
	db.sql(`CREATE TABLE t (id int PRIMARY KEY); CREATE VIEW v AS SELECT id FROM t;
CREATE TABLE other (id int AUTO_INCREMENT PRIMARY KEY); CREATE TABLE loud (id int);
CREATE TABLE child (id int PRIMARY KEY, FOREIGN KEY (id) REFERENCES other (id) ON DELETE CASCADE);
CREATE TRIGGER pass AFTER INSERT ON loud FOR EACH ROW INSERT t VALUES (NEW.id);
CREATE TABLE mysql.rds_heartbeat2 (id int PRIMARY KEY, value bigint);` + fmt.Sprintf(`CREATE USER %s;
GRANT SELECT ON %s.* TO %[1]s; GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO %[1]s;`, user, db.Schema) +
		asStatements)
	reader := newFixture(db.T, "mysql://"+user+db.url[strings.IndexByte(db.url, '@'):]) // who sees no triggers
	child := newFixture(db.T, db.url)
	db.follow("*", "table t")
	reader.follow("*", "table t")
	child.follow("*", "table child")
	for _, tt := range []struct{ sql, owner, reader, child string }{
		{"INSERT INTO mysql.rds_heartbeat2(id, value) values (1,2) ON DUPLICATE KEY UPDATE value = 2", "", "", ""},
		{"BEGIN; INSERT other VALUES (NULL); DELETE FROM other; COMMIT", "", "all", "all"},
		{"INSERT loud VALUES (1)", "all", "all", "all"},
		{"INSERT v VALUES (2)", "all", "all", "all"},
	} {
		db.expect(tt.sql, tt.owner)
		reader.expect("DO 0", tt.reader)
		child.expect("DO 0", tt.child)
	}
}

func aMigrationAfterAStatementVoidsItsAudit(db *fixture) {
	db.sql("CREATE TABLE t (id int PRIMARY KEY); CREATE TABLE other (id int)")
	db.follow("*", "table t")
	s := &logSource{monitor: db.monitor, origins: map[*driver.Origin]inspection{}}
	_, err := s.Inspect(db.line)
	require.NoError(db, err)
	write := binlog.Transaction{Statements: []binlog.Statement{{Schema: db.Schema, SQL: "DELETE FROM other"}}}
	write.ID, write.End = 1, 1
	s.audits.note(write)
	require.NoError(db, s.askCatalog())
	require.True(db, s.audits.waiting[1].isolated)
	assert.False(db, s.endAudit(1), "the stream may still bring a DROP TRIGGER")
	var migration binlog.Transaction
	migration.Doubt, migration.End = true, s.audits.waiting[1].answered
	s.audits.note(migration)
	assert.True(db, s.endAudit(1))
	db.expect("DO 0", "all")
}

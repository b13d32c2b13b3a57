//go:build interop

package mysql

func cascadesFromVersionedTablesAreFollowed(db *fixture) {
	if !db.Server.MariaDB() {
		db.Skip("only MariaDB has system versioning")
	}
	const period = `, since timestamp(6) AS ROW START, until timestamp(6) AS ROW END INVISIBLE, z int,
PERIOD FOR SYSTEM_TIME (since, until)`
	for _, tt := range []struct{ columns, migration, action string }{
		{"", "DO 0", "CASCADE"},
		{period, "DO 0", "SET NULL"},
		{", h int INVISIBLE, u text UNIQUE", "DO 0", "CASCADE"},
		{"", "SET system_versioning_alter_history = KEEP; ALTER TABLE a ADD w int", "CASCADE"},
	} {
		db.sql("CREATE TABLE a (id int PRIMARY KEY, v int" + tt.columns + ") WITH SYSTEM VERSIONING;" + tt.migration)
		db.sql(`CREATE TABLE b (id int PRIMARY KEY, a int,
FOREIGN KEY (a) REFERENCES a (id) ON DELETE ` + tt.action + `);
CREATE TABLE c (id int PRIMARY KEY, b int, FOREIGN KEY (b) REFERENCES b (id) ON DELETE CASCADE)`)
		db.sql("INSERT a (id) VALUES (1), (2); INSERT b VALUES (1, 1), (2, 2); INSERT c VALUES (1, 1), (2, 2)")
		for _, child := range []struct{ table, id string }{{"b", "1"}, {"c", "2"}} {
			db.follow("*", "table "+child.table)
			db.expect("INSERT a (id) VALUES (1"+child.id+"); UPDATE a SET v = "+child.id, "")
			db.expect("DELETE FROM a WHERE id = "+child.id, "all")
			db.line.Close()
		}
		db.sql("DROP TABLE c, b, a")
	}
}

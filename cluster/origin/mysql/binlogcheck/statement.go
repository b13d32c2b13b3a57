package binlogcheck

import (
	"regexp"
	"slices"
	"strings"

	"duva/cluster/origin/mysql/binlog"
)

var (
	// ambiguous matches SQL whose tokenization depends on the session's SQL mode, character set or version.
	ambiguous = regexp.MustCompile(`\\|/\*M?!|--|[[:^ascii:]]\x60`)
	plainName = regexp.MustCompile(`^[\w$-]+$`)
	// builtIn matches some common functions that have no side effects.
	builtIn = regexp.MustCompile(`(?i)^(now|current_timestamp|utc_timestamp|unix_timestamp|from_unixtime|concat|` +
		`coalesce|if|ifnull|greatest|least|lower|upper|md5|rand|uuid|unhex|name_const)$`)
)

// Target returns the one table that a logged statement writes. ok is false unless it is a plain INSERT, REPLACE, UPDATE
// or DELETE: a stored function may change any table, and a subquery may call one through a view.
func Target(s binlog.Statement) (table binlog.Name, ok bool) {
	w := split(s.SQL)
	switch {
	case w.takeOneOf("INSERT", "REPLACE"):
		w.take("IGNORE")
		w.take("INTO")
		table = w.name(s.Schema)
		w.list()
		ok = w.takeOneOf("VALUES", "VALUE", "SET")
	case w.take("UPDATE"):
		w.take("IGNORE")
		table = w.name(s.Schema)
		ok = w.take("SET")
	case w.take("DELETE", "FROM"):
		table = w.name(s.Schema)
		ok = len(w) == 0 || w.takeOneOf("WHERE", "ORDER", "LIMIT")
	}
	for i, text := range w {
		stored := text == "(" && w.calls(i) && (!builtIn.MatchString(w[i-1]) || i > 1 && w[i-2] == ".")
		if stored || text == "[" || strings.EqualFold(text, "SELECT") || strings.EqualFold(text, "TABLE") {
			return table, false
		}
	}
	return table, ok && plainName.MatchString(table.Schema+table.Table) && !ambiguous.MatchString(s.SQL)
}

// ofRDS reports whether table is internal to Amazon RDS. Such a table may be hidden from users, but it is in the mysql
// schema, which allows no triggers.
func ofRDS(table binlog.Name) bool {
	return table.Schema == "mysql" && strings.HasPrefix(table.Table, "rds_")
}

// Concerns reports whether a write to an isolated table may change one of the origin's rows; see Inspector.Isolated.
func (d *Description) Concerns(table binlog.Name) bool {
	return d.Watches[table.Folded()] != nil || d.unwatchedParents && !ofRDS(table)
}

// Isolated reports whether a write to table is certain to affect no other table, except through foreign keys.
func (i *Inspector) Isolated(table binlog.Name) bool {
	const (
		triggers = "SELECT trigger_name FROM information_schema.triggers " +
			"WHERE event_object_schema = $1 AND event_object_table = $2"
		engine = "SELECT engine FROM information_schema.tables WHERE table_schema = $1 AND table_name = $2"
		// If the server has such a setting, foreign key cascades may fire the child tables' triggers.
		cascades = "SHOW VARIABLES LIKE '%cascade_triggers'"
	)
	if table.Schema != "mysql" {
		seesTriggers := i.initialGrants.cover(table) && i.Ask.triggerGrants().cover(table)
		if !seesTriggers || !i.Ask.none(triggers, table.Schema, table.Table) || !i.Ask.none(cascades) {
			return false
		}
	}
	rows, err := i.Ask(1, engine, table.Schema, table.Table)
	if len(rows) != 1 {
		return len(rows) == 0 && err == nil && ofRDS(table)
	}
	return slices.Contains([]string{"InnoDB", "MyISAM", "Aria", "MEMORY"}, rows[0][0]) // a view has no engine
}

// none reports whether query succeeds and returns no rows.
func (ask Ask) none(query string, args ...string) bool {
	rows, err := ask(1, query, args...)
	return len(rows) == 0 && err == nil
}

// grants holds the objects on which the user has a privilege. An empty schema or table name is a wildcard.
type grants map[binlog.Name]bool

func (g grants) cover(table binlog.Name) bool {
	return g[table] || g[binlog.Name{Schema: table.Schema}] || g[binlog.Name{}]
}

const triggerGrantsQuery = `SELECT s, t FROM (
SELECT grantee, privilege_type, table_schema s, table_name t FROM information_schema.table_privileges
UNION ALL SELECT grantee, privilege_type, table_schema, '' FROM information_schema.schema_privileges
UNION ALL SELECT grantee, privilege_type, '', '' FROM information_schema.user_privileges) g
WHERE privilege_type = 'TRIGGER' AND CAST(REPLACE(grantee, '''', '') AS BINARY) = CAST(CURRENT_USER() AS BINARY)`

// triggerGrants returns the objects whose triggers the user is certain to see in the catalog. On error, it returns
// none.
func (ask Ask) triggerGrants() grants {
	g := grants{}
	rows, _ := ask(2, triggerGrantsQuery)
	for _, row := range rows {
		g[binlog.Name{Schema: strings.ReplaceAll(row[0], `\_`, "_"), Table: row[1]}] = true
	}
	if g[binlog.Name{}] && !ask.none("SHOW VARIABLES WHERE Variable_name = 'partial_revokes' AND Value = 'ON'") {
		delete(g, binlog.Name{})
	}
	return g
}

package binlogcheck

import "duva/cluster/origin/mysql/binlog"

// TableName parses a table name from the settings. schema is the default schema.
func TableName(sql, schema string) binlog.Name {
	w := split(sql)
	return w.name(schema)
}

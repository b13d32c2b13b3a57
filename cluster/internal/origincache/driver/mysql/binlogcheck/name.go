package binlogcheck

import "duva/cluster/internal/origincache/driver/mysql/binlog"

// TableName reads the name of a table in the settings, for which schema is the default.
func TableName(sql, schema string) binlog.Name {
	w := split(sql)
	return w.name(schema)
}

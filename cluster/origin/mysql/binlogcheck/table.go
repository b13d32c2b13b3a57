package binlogcheck

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"duva/cluster/origin/mysql/binlog"
)

// table is a table's definition, as read from the catalog.
type table struct {
	name    binlog.Name
	engine  string
	columns []column // those visible to the user
	key     []string
	parents []foreignKey // foreign keys whose actions change this table's rows

	versioned bool     // WITH SYSTEM VERSIONING
	period    []string // the ROW START and ROW END columns; nil if they are implicit
}

type column struct {
	binlog.Column
	name, kind, fullType, collation, extra string
}

// foreignKey says which changes to a parent table cascade to the child.
type foreignKey struct {
	parent             binlog.Name
	columns            []string // the referenced columns
	onDelete, onUpdate bool
}

const columnsQuery = `SELECT column_name, data_type, column_type, collation_name, extra,
CAST(ordinal_position AS CHAR), CAST(character_octet_length AS CHAR)
FROM information_schema.columns WHERE table_schema = $1 AND table_name = $2 ORDER BY ordinal_position`

// describe describes a table. It takes the keys from SHOW CREATE TABLE, because information_schema hides them from a
// read-only user.
func (ask Ask) describe(name binlog.Name) (table, error) {
	t := table{name: name}
	rows, err := ask(2, "SHOW CREATE TABLE "+name.String())
	if err != nil {
		return t, fmt.Errorf("%w: check the name, or GRANT REFERENCES ON %s to the user", err, name)
	}
	for _, row := range rows {
		t.define(row[1])
	}
	rows, err = ask(7, columnsQuery, name.Schema, name.Table)
	for _, row := range rows {
		c := column{name: row[0], kind: row[1], fullType: row[2], collation: row[3], extra: row[4]}
		ordinal, _ := strconv.Atoi(row[5])
		c.At, c.Unsigned = max(ordinal-1, 0), strings.Contains(c.fullType, "unsigned")
		c.Latin = c.collation != "" && !strings.HasPrefix(c.collation, "utf8")
		c.UUID = c.kind == "uuid"
		if width, _ := strconv.ParseUint(row[6], 10, 8); c.kind == "binary" {
			c.Width = int(width)
		}
		t.columns = append(t.columns, c)
	}
	return t, err
}

// define parses the engine and the keys from the output of SHOW CREATE TABLE.
func (t *table) define(sql string) {
	for w := split(sql); len(w) > 0; {
		switch {
		case w.take("PRIMARY", "KEY"):
			t.key = w.list()
		case w.take("ENGINE", "="):
			t.engine = cmp.Or(t.engine, w.next())
		case w.take("WITH", "SYSTEM", "VERSIONING"):
			t.versioned = true
		case w.take("PERIOD", "FOR", "SYSTEM_TIME"):
			t.period = w.list()
		case w.take("REFERENCES"):
			key := foreignKey{parent: w.name(t.name.Schema), columns: w.list()}
			key.onDelete = w.take("ON", "DELETE") && w.changesRows()
			key.onUpdate = w.take("ON", "UPDATE") && w.changesRows()
			if key.onDelete || key.onUpdate {
				t.parents = append(t.parents, key)
			}
		default:
			w.next()
		}
	}
}

// rowEnd returns a versioned table's ROW END column. Implicit period columns are hidden in the catalog, and come last
// in the binlog.
func (t *table) rowEnd() (end binlog.Column) {
	for _, c := range t.columns {
		if len(t.period) == 2 && strings.EqualFold(c.name, t.period[1]) {
			return binlog.Column{At: c.At}
		}
		end.At = c.At + 2
	}
	return end
}

// changesRows consumes a foreign key's action, and reports whether it changes the child's rows.
func (w *words) changesRows() bool {
	if w.take("RESTRICT") || w.take("NO", "ACTION") {
		return false
	}
	w.take("SET")
	w.next()
	return true
}

// find returns the named columns. Each must pass check, which may also modify it.
func (t *table) find(names []string, check func(*column) error) (found []binlog.Column, err error) {
	for _, name := range names {
		i := slices.IndexFunc(t.columns, func(c column) bool { return strings.EqualFold(c.name, name) })
		if i < 0 {
			return nil, fmt.Errorf("%s has no column %s: check the name and the user's grants", t.name, name)
		}
		c := t.columns[i]
		if err := check(&c); err != nil {
			return nil, fmt.Errorf("the column %s of %s %w", name, t.name, err)
		}
		found = append(found, c.Column)
	}
	return found, nil
}

// checkDecodable returns an error unless the binlog decoder can build keys from the column.
func (c *column) checkDecodable() error {
	const advice = "use get, and name other columns or only the table in depends"
	hasSuffix := func(suffix string) bool { return strings.HasSuffix(c.kind, suffix) }
	known := []string{"int", "char", "text", "binary", "blob", "date", "datetime", "timestamp", "uuid"}
	charset, _, _ := strings.Cut(c.collation, "_")
	switch {
	case !slices.ContainsFunc(known, hasSuffix) || hasSuffix("point") || strings.Contains(c.fullType, "zerofill"):
		return fmt.Errorf("has the type %s, which follow log cannot read: %s", c.fullType, advice)
	case slices.Contains([]string{"ucs2", "utf16", "utf16le", "utf32", "swe7"}, charset):
		return fmt.Errorf("has the character set %s: convert it to utf8mb4", charset)
	case strings.Contains(c.extra, "VIRTUAL"):
		return fmt.Errorf("is virtual: %s", advice)
	}
	return nil
}

// checkComparable is like checkDecodable, but for a column that the user's query compares with a wildcard, so its
// collation matters too. It sets Trimmed for a text column.
func (c *column) checkComparable() error {
	c.Trimmed = c.collation != ""
	return cmp.Or(c.checkDecodable(), c.keyType().check())
}

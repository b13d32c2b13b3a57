package binlogcheck

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"duva/cluster/origin/driver/keyvariants"
	"duva/cluster/origin/driver/sqlrows"
	"duva/cluster/origin/mysql/binlog"
	"duva/config"
)

// Description is the result of inspecting an origin: what to watch in the binlog, and whether that covers all its
// changes.
type Description struct {
	Watches     map[binlog.Name][]binlog.Watch // as in binlog.Tables
	Fingerprint string                         // changes if a table, view or function in use is redefined
	Views       string                         // the definitions of the views that the origin's query reads
	Err         error                          // why some of the origin's changes cannot be followed
	Spelling    keyvariants.Rule

	// unwatchedParents means that foreign keys cascade into the origin's tables, but that the parent tables are not
	// watched, because this server logs cascaded rows.
	unwatchedParents bool
}

// Inspector inspects the origins of one database.
type Inspector struct {
	Ask           Ask
	Server        Server
	Schema        string // the default schema, from the URL
	Only, Ignored string // binlog-do-db and binlog-ignore-db, comma-separated

	initialGrants grants // TRIGGER privileges at the first Inspect; later grants may not apply to this session
}

// inspection is an origin's Description while it is being built.
type inspection struct {
	*Inspector
	Description
	originIndex int
	tables      map[binlog.Name]table
	read        map[binlog.Name]bool // names in the settings, and those that findOmissions has checked

	functions  map[string][][]string // see functionsOf
	harmless   map[binlog.Name]bool  // see isHarmless
	unfollowed []string              // as in autodepends.Analysis
}

func (i *Inspector) begin(originIndex int) *inspection {
	return &inspection{
		Inspector: i, originIndex: originIndex, tables: map[binlog.Name]table{}, read: map[binlog.Name]bool{},
		functions: map[string][][]string{}, harmless: map[binlog.Name]bool{},
	}
}

// Inspect checks an origin against the catalog. originIndex is stored in each resulting watch.
func (i *Inspector) Inspect(originIndex int, s *config.Origin) Description {
	if i.initialGrants == nil {
		i.initialGrants = i.Ask.triggerGrants()
	}
	in := i.begin(originIndex)
	in.Watches = map[binlog.Name][]binlog.Watch{}
	if s.Table != "" {
		t := in.source(s.Table)
		if t.key == nil {
			in.refuse(fmt.Errorf("%s has no primary key: add one, or use get and depends", t.name))
		}
		in.watch(t, binlog.Watch{}, t.key, (*column).checkDecodable)
	}
	for source, d := range s.Depends {
		check := (*column).checkComparable
		if d.Query != "" {
			check = (*column).checkDecodable
		}
		in.watch(in.source(d.Table), binlog.Watch{Source: source}, d.Columns, check)
	}
	in.findOmissions(s.Get)
	in.findCalls(s.Get, i.Schema)
	in.findSpelling(s)
	return in.Description
}

func (in *inspection) refuse(err error) { in.Err = cmp.Or(in.Err, err) }

// source describes a table that the origin's settings name.
func (in *inspection) source(sql string) table {
	w := split(sql)
	name := w.name(in.Schema)
	in.read[name.Folded()] = true
	return in.table(name)
}

// table describes a table. It also watches every ancestor whose foreign keys cascade into it without being logged.
func (in *inspection) table(name binlog.Name) table {
	if t, known := in.tables[name]; known {
		return t
	}
	t, err := in.Ask.describe(name)
	in.tables[name] = t
	in.Fingerprint += fmt.Sprintln(t)
	listed := func(schemas string) bool { return slices.Contains(strings.Split(schemas, ","), name.Schema) }
	switch {
	case err != nil:
		in.refuse(err)
	case t.engine == "":
		in.refuse(fmt.Errorf("%s is a view: use get and name its tables in depends, or rely on ttl", name))
	case t.engine != "InnoDB":
		in.refuse(fmt.Errorf("%s has the engine %s: run ALTER TABLE %[1]s ENGINE = InnoDB", name, t.engine))
	case in.Only != "" && !listed(in.Only) || in.Only == "" && listed(in.Ignored):
		in.refuse(fmt.Errorf("the binlog leaves out %s: change binlog-do-db or binlog-ignore-db", name))
	}
	if in.Server.logsCascades() {
		in.unwatchedParents = in.unwatchedParents || t.parents != nil
	} else {
		for _, key := range t.parents {
			w := binlog.Watch{OnDelete: key.onDelete, OnUpdate: key.onUpdate}
			parent := in.table(key.parent)
			in.watch(parent, w, key.columns, func(*column) error { return nil })
			if key.onDelete && parent.versioned { // MariaDB logs a deletion as an update of ROW END
				w = binlog.Watch{Origin: in.originIndex, Columns: []binlog.Column{parent.rowEnd()}, OnUpdate: true}
				in.Watches[parent.name.Folded()] = append(in.Watches[parent.name.Folded()], w)
			}
		}
	}
	return t
}

// watch adds a watch on the named columns. If one is missing or the check function rejects it, watch records an error,
// and the watch has no columns.
func (in *inspection) watch(t table, w binlog.Watch, columns []string, check func(*column) error) {
	found, err := t.find(columns, check)
	in.refuse(err)
	w.Origin, w.Columns = in.originIndex, found
	in.Watches[t.name.Folded()] = append(in.Watches[t.name.Folded()], w)
}

const (
	kindQuery = "SELECT table_type FROM information_schema.tables WHERE table_schema = $1 AND table_name = $2"
	viewQuery = "SELECT view_definition FROM information_schema.views WHERE table_schema = $1 AND table_name = $2"
)

// findOmissions records an error if query reads a table that has no dependency, directly or through a view.
func (in *inspection) findOmissions(query string) {
	names := sources(query, in.Schema)
	for i, direct := 0, len(names); i < len(names); i++ {
		name := names[i]
		if in.read[name.Folded()] {
			continue
		}
		in.read[name.Folded()] = true
		switch kind := in.value(kindQuery, name); {
		case kind == "VIEW":
			names = append(names, in.sourcesOfView(name)...)
		case kind != "" || i >= direct: // a view may read a table that the user cannot see
			in.refuse(fmt.Errorf("the query also reads %s: add an option depends for each table", name))
		}
	}
}

// sourcesOfView returns the tables and views that a view reads. Its stored definition qualifies each with a schema.
func (in *inspection) sourcesOfView(view binlog.Name) []binlog.Name {
	definition := in.value(viewQuery, view)
	if definition == "" {
		in.refuse(fmt.Errorf("the tables of a view are hidden: GRANT SELECT, SHOW VIEW ON %s to the user", view))
	}
	columns, err := in.Ask(7, columnsQuery, view.Schema, view.Table) // MySQL's definition omits the column list
	in.refuse(err)
	in.Fingerprint += fmt.Sprintln(definition, columns)
	in.findCalls(definition, view.Schema)
	in.Views += definition + "\n"
	return slices.DeleteFunc(sources(definition, ""), func(n binlog.Name) bool { return n.Schema == "" })
}

// value runs a single-value query about name. It returns "" if there is no row.
func (in *inspection) value(query string, name binlog.Name) string {
	rows, err := in.Ask(1, query, name.Schema, name.Table)
	in.refuse(err)
	if len(rows) == 0 {
		return ""
	}
	return rows[0][0]
}

// CheckLookup returns an error unless a dependency's query returns one column per wildcard, with values that can be
// mapped to keys. It reads no rows.
func (ask Ask) CheckLookup(query string, wildcards int) error {
	types, err := ask.resultTypes(query, wildcards)
	for i, k := range types {
		if err := k.check(); err != nil {
			return fmt.Errorf("the column %d of the query %w", i+1, err)
		}
	}
	return err
}

// LookupQuery returns a query for up to limit distinct results of a dependency's query, spelled as in keys.
func LookupQuery(query string, wildcards, limit int) string {
	columns := sqlrows.Numbered(wildcards, "IF(CHARSET(star#) = 'binary', CONCAT(star#), RTRIM(star#))")
	return fmt.Sprint(with(query, wildcards), "DISTINCT ", columns, " FROM duva_stars LIMIT ", limit)
}

// with returns the start of a statement that selects from a user's query. The query may end with a semicolon or a
// comment.
func with(query string, wildcards int) string {
	query = strings.TrimRight(query, "; \t\r\n")
	return "WITH duva_stars (" + sqlrows.Numbered(wildcards, "star#") + ") AS (" + query + "\n) SELECT "
}

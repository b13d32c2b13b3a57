package postgres

import (
	"cmp"
	"fmt"
	"strconv"

	"duva/cluster/internal/pgtrigger"
	"duva/cluster/netio/internal/driver"
	"duva/cluster/netio/internal/driver/changes"
	"duva/cluster/netio/internal/driver/postgres/catalog"
)

// watchOf returns the trigger of a line's i-th dependency.
func watchOf(l *driver.Line, i int) pgtrigger.Watch {
	d := &l.Settings.Depends[i]
	return pgtrigger.Watch{Pattern: l.Settings.Pattern, Table: d.Table, Columns: d.Columns}
}

// watchSQL returns the SQL that creates the triggers of a line's dependencies.
func (m *monitor) watchSQL(l *driver.Line) (sql string, err error) {
	tables, err := m.describeTables(l)
	if err = cmp.Or(err, catalog.CheckDependencies(tables)); err != nil {
		return "", err
	}
	settings, err := m.text(pgtrigger.SettingsQuery)
	if err != nil {
		return "", err
	}
	for i, t := range tables {
		sql += watchOf(l, i).Trigger(t.Parts[0].Path, settings).SQL()
	}
	return sql, nil
}

// watchFault is triggerFault for a line with dependencies.
func (m *monitor) watchFault(l *driver.Line) error {
	tables, err := m.describeTables(l)
	if err == nil {
		err = m.dependsFault(l, tables)
	}
	if err != nil {
		return err
	}
	for i, t := range tables {
		part, err := m.text(pgtrigger.LackingQuery, t.Name, watchOf(l, i).Name(), strconv.FormatBool(t.HasFormats()))
		if err != nil || part != "" {
			return cmp.Or(err, fmt.Errorf("the table %s has no trigger for this line: see ORIGIN SQL", part))
		}
	}
	return nil
}

// watchers has the dependencies of some lines by the names of their triggers, as changes without values.
type watchers map[string][]changes.Change

func newWatchers(lines []*driver.Line) watchers {
	w := watchers{}
	for _, l := range lines {
		for i := range l.Settings.Depends {
			name := watchOf(l, i).Name()
			w[name] = append(w[name], changes.Change{Line: l.Number, Source: i})
		}
	}
	return w
}

// add adds the changes in a notice of pgtrigger.Channel to a commit.
func (w watchers) add(commit *changes.Commit, notice []byte) {
	name, values := pgtrigger.ParseNotice(notice)
	for _, change := range w[name] {
		change.Values = values
		commit.Add(change)
	}
}

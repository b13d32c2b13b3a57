package postgres

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"duva/cluster/origin/driver"
	"duva/cluster/origin/driver/autodepends"
	"duva/cluster/origin/driver/changes"
	"duva/cluster/origin/postgres/catalog"
	"duva/cluster/origin/postgres/pgwire"
	"duva/config"
)

// watchOf describes the trigger for a dependency.
func watchOf(o *driver.Origin, d config.Dependency) pgwire.Watch {
	return pgwire.Watch{Pattern: o.Settings.Pattern, Table: d.Table, Columns: d.Columns}
}

// watchSQL returns the SQL that creates the triggers for o's dependencies.
func (m *monitor) watchSQL(o *driver.Origin) (sql string, err error) {
	tables, err := m.describeTables(o)
	if err = cmp.Or(err, catalog.CheckDependencies(tables)); err != nil {
		return "", err
	}
	settings, err := m.text(pgwire.SettingsQuery)
	if err != nil {
		return "", err
	}
	for i, t := range tables {
		sql += watchOf(o, m.followed(o)[i]).Trigger(t.Parts[0].Path, settings).SQL()
	}
	return sql, nil
}

// checkWatches returns an error if the triggers for o's dependencies would miss changes.
func (m *monitor) checkWatches(o *driver.Origin) error {
	if err := m.fitTriggers(o); err != nil {
		return err
	}
	tables, err := m.describeTables(o)
	if err == nil {
		err = m.checkDepends(o, tables)
	}
	if err != nil {
		return err
	}
	for i, t := range tables {
		trigger := watchOf(o, m.followed(o)[i]).Name()
		part, err := m.text(pgwire.MissingTriggerQuery, t.Name, trigger, strconv.FormatBool(t.HasFormats()))
		if err != nil || part != "" {
			return cmp.Or(err, fmt.Errorf("the table %s has no trigger for this line: see ORIGIN SQL", part))
		}
	}
	return nil
}

// fitTriggers adapts o's derived dependencies to the installed triggers. If a table only has the trigger without
// columns, it gets a dependency without columns, so that each change invalidates all keys. This keeps an origin
// followed when a new release or a migration makes its derived dependencies more precise.
func (m *monitor) fitTriggers(o *driver.Origin) error {
	d, ok := m.derivations[o]
	if !ok || !d.Derived {
		return nil
	}
	fitted := *d.exact
	fitted.Depends = slices.Clone(fitted.Depends)
	for i, exact := range d.exact.Depends {
		for _, choice := range []config.Dependency{exact, {Table: exact.Table}} {
			lacking, err := m.text(pgwire.MissingTriggerQuery, choice.Table, watchOf(o, choice).Name(), "false")
			if err != nil {
				return err
			}
			if lacking == "" {
				fitted.Depends[i] = choice
				break
			}
		}
	}
	d.Result = &fitted
	m.derivations[o] = d
	return nil
}

// watchers maps trigger notifications to the origins' dependencies. It is immutable.
type watchers struct {
	triggers map[string][]changes.Change // Change templates without Values, by trigger name
	derived  changes.OriginSet           // origins with "depends auto", whose dependencies can change
	version  uint64                      // see changes.Commit
}

func newWatchers(origins []*driver.Origin, version uint64) *watchers {
	w := &watchers{triggers: map[string][]changes.Change{}, version: version}
	for _, o := range origins {
		if slices.ContainsFunc(o.Settings.Depends, autodepends.IsAuto) {
			w.derived.Add(o.Index)
		}
		for i, d := range o.Depends() {
			name := watchOf(o, d).Name()
			w.triggers[name] = append(w.triggers[name], changes.Change{Origin: o.Index, Source: i})
		}
	}
	return w
}

// add adds the changes in a pgwire.WatchChannel notification to commit.
func (w *watchers) add(commit *changes.Commit, notice []byte) {
	name, values := pgwire.ParseWatchNotice(notice)
	for _, change := range w.triggers[name] {
		if w.derived.Has(change.Origin) {
			commit.Version = cmp.Or(commit.Version, w.version)
		}
		change.Values = values
		commit.Add(change)
	}
}

package mysql

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"duva/cluster/internal/origins/driver"
	"duva/cluster/internal/origins/driver/mysql/followed"
	"duva/cluster/internal/origins/driver/mysql/mytable"
	"duva/cluster/internal/origins/driver/mysql/mywire"
	"duva/cluster/internal/outbound"
	"duva/cluster/origin"
	"duva/config"
)

// Lookup implements driver.Source.
func (m *monitor) Lookup(l *driver.Line, d *config.Dependency, rows [][][]byte) (stars [][][]byte, all bool, _ error) {
	n := strings.Count(l.Settings.Pattern, "*")
	err := m.confined(func() (err error) {
		stars, err = m.queryEach(n, followed.LookupQuery(d.Query, n, driver.MostResults+1), rows...)
		return err
	})
	return stars, err != nil, m.broken
}

// lookupFault returns the reason why the query of a dependency would miss keys, or nil.
func (m *monitor) lookupFault(l *driver.Line, d *config.Dependency) error {
	withNulls := followed.Ask(func(columns int, sql string, _ ...string) ([][]string, error) {
		return texts(m.queryEach(columns, sql, make([][]byte, len(d.Columns))))
	})
	err := m.confined(func() error { return withNulls.CheckLookup(d.Query, strings.Count(l.Settings.Pattern, "*")) })
	if err != nil {
		return fmt.Errorf("depends %s: %w", d.Table, err)
	}
	return nil
}

// starColumns returns the columns from which the option depends makes keys, or nil. For each star, a number or time
// takes precedence over a string, because it allows fewer keys. misfit means that two of them spell a key differently.
func (c *conn) starColumns(l *driver.Line, deadline time.Time) (stars []mywire.Column, misfit, err error) {
	for _, d := range l.Depends() {
		if d.Columns == nil {
			continue
		}
		table := followed.TableName(d.Table, c.db.target.Database)
		query := cmp.Or(d.Query, "SELECT "+mytable.QuoteAll(d.Columns)+" FROM "+table.String())
		s, err := c.prepare(deadline, query, len(d.Columns))
		switch {
		case origin.IsOutage(mytable.Verdict(err)):
			return nil, nil, err
		case err != nil || len(s.Columns) != strings.Count(l.Settings.Pattern, "*"):
			continue // the feed reports a wrong dependency
		case stars == nil:
			stars = slices.Clone(s.Columns)
		}
		for i, column := range s.Columns {
			switch {
			case column.IsString():
			case stars[i].IsString():
				stars[i] = column
			case !column.SpellsLike(&stars[i]):
				misfit = fmt.Errorf("depends %s: %s has another type than %s, so their keys differ: "+
					"convert it in a query with CAST", d.Table, column.Name, stars[i].Name)
			}
		}
	}
	return stars, misfit, nil
}

// misfit returns that result of starColumns for the tables as they are now.
func (m *monitor) misfit(l *driver.Line) error {
	deadline := time.Now().Add(outbound.ConnectTime)
	m.conn.keepStatements(0, deadline) // their columns may precede a migration
	_, misfit, err := m.conn.starColumns(l, deadline)
	if !refusedByServer(err) {
		m.broken = cmp.Or(m.broken, err)
	}
	return cmp.Or(err, misfit)
}

// confined runs a user's SQL with a limit on the time of each statement.
func (m *monitor) confined(run func() error) error {
	set, limit := "SET max_execution_time = ", fmt.Sprint(driver.LookupTime.Milliseconds())
	if m.Server.MariaDB() {
		set, limit = "SET max_statement_time = ", fmt.Sprint(driver.LookupTime.Seconds())
	}
	if _, err := m.ask(0, set+limit); err != nil {
		return err
	}
	defer m.ask(0, set+"DEFAULT") // a failure shows in m.broken
	return run()
}

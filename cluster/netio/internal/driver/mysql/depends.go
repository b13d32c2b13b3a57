package mysql

import (
	"fmt"
	"strings"

	"duva/cluster/netio/internal/driver"
	"duva/cluster/netio/internal/driver/mysql/followed"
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

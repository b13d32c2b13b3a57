package mysql

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin"
	"duva/cluster/origin/driver"
	"duva/cluster/origin/driver/keyvariants"
	"duva/cluster/origin/mysql/binlogcheck"
	"duva/cluster/origin/mysql/mytable"
	"duva/cluster/origin/mysql/mywire"
	"duva/config"
)

// Lookup implements driver.Source.
func (m *monitor) Lookup(o *driver.Origin, d *config.Dependency,
	rows [][][]byte) (wildcards [][][]byte, all bool, _ error) {
	n := strings.Count(o.Settings.Pattern, "*")
	err := m.withTimeout(func() (err error) {
		wildcards, err = m.queryEach(n, binlogcheck.LookupQuery(d.Query, n, driver.MaxResults+1), rows...)
		return err
	})
	return wildcards, err != nil, m.broken
}

// checkLookup returns an error unless d's query is valid and its results can be mapped to keys.
func (m *monitor) checkLookup(o *driver.Origin, d *config.Dependency) error {
	withNulls := binlogcheck.Ask(func(columns int, sql string, _ ...string) ([][]string, error) {
		return texts(m.queryEach(columns, sql, make([][]byte, len(d.Columns))))
	})
	err := m.withTimeout(func() error { return withNulls.CheckLookup(d.Query, strings.Count(o.Settings.Pattern, "*")) })
	if err != nil {
		return fmt.Errorf("depends %s: %w", d.Table, err)
	}
	return nil
}

// wildcardTypes describes the values that an origin's dependencies produce for the wildcards in its keys.
type wildcardTypes struct {
	// columns has one entry per wildcard. A number or time type takes precedence over a string type. It is nil if no
	// valid dependency has columns.
	columns  []mywire.Column
	strings  map[int]bool // indexes of the wildcards for which some dependency produces a string
	mismatch error        // set if two dependencies spell a key differently
}

// mixed reports whether wildcard i is a number or a time that may also be used as a string.
func (t *wildcardTypes) mixed(i int, query string) bool {
	return !t.columns[i].IsString() && (t.strings[i] || binlogcheck.Uses(query, i, true) > 1)
}

// wildcardTypes describes o's wildcards.
func (c *conn) wildcardTypes(o *driver.Origin, deadline time.Time) (t wildcardTypes, err error) {
	t.strings = map[int]bool{}
	for _, d := range o.Depends() {
		if d.Columns == nil {
			continue
		}
		table := binlogcheck.TableName(d.Table, c.db.target.Database)
		query := cmp.Or(d.Query, "SELECT "+mytable.QuoteAll(d.Columns)+" FROM "+table.String())
		s, err := c.prepare(deadline, query, len(d.Columns))
		switch {
		case origin.IsOutage(mytable.Classify(err)):
			return wildcardTypes{}, err
		case err != nil || len(s.Columns) != strings.Count(o.Settings.Pattern, "*"):
			continue // the feed reports invalid dependencies
		case t.columns == nil:
			t.columns = slices.Clone(s.Columns)
		}
		for i, column := range s.Columns {
			switch {
			case column.IsString():
				t.strings[i] = true
			case t.columns[i].IsString():
				t.columns[i] = column
			case !column.SpellsLike(&t.columns[i]):
				t.mismatch = fmt.Errorf("depends %s: %s has another type than %s, so their keys differ: "+
					"convert it in a query with CAST", d.Table, column.Name, t.columns[i].Name)
			}
		}
	}
	return t, nil
}

// wildcardColumns returns the columns whose formats o's wildcard values must have, or nil. A mixed wildcard (see
// wildcardTypes.mixed) may be any string, unless inspection has shown that only a number or a time can match.
func (c *conn) wildcardColumns(o *driver.Origin, deadline time.Time) ([]mywire.Column, error) {
	t, err := c.wildcardTypes(o, deadline)
	rule := o.Spelling()
	for i := range t.columns {
		if t.mixed(i, o.Settings.Get) && (rule == nil || rule[i]&keyvariants.Coerced != 0) {
			t.columns[i] = mywire.Column{Kind: mywire.Binary}
		}
	}
	return t.columns, err
}

// addCoercions marks the mixed wildcards (see wildcardTypes.mixed) as coerced in desc.Spelling, except those that can
// match only as numbers or times. It returns an error if, with the current schema, two dependencies spell a key
// differently.
func (m *monitor) addCoercions(o *driver.Origin, desc *binlogcheck.Description) error {
	deadline := time.Now().Add(outbound.ConnectTime)
	// Close the prepared statements, whose column types may predate a migration.
	m.conn.keepStatements(0, deadline)
	t, err := m.conn.wildcardTypes(o, deadline)
	for i, column := range t.columns {
		if !t.mixed(i, o.Settings.Get) || slices.Contains(m.numeric[o], i+1) {
			continue
		}
		if desc.Spelling[i] |= keyvariants.Coerced; !column.Spells([]byte("1")) {
			desc.Spelling[i] |= keyvariants.Punctuated
		}
		desc.Fingerprint += fmt.Sprint(desc.Spelling)
	}
	return cmp.Or(m.noteFailure(err), t.mismatch)
}

// withTimeout calls run, which executes the user's SQL, with a statement timeout in effect.
func (m *monitor) withTimeout(run func() error) error {
	set, limit := "SET max_execution_time = ", fmt.Sprint(driver.LookupTimeout.Milliseconds())
	if m.Server.MariaDB() {
		set, limit = "SET max_statement_time = ", fmt.Sprint(driver.LookupTimeout.Seconds())
	}
	if _, err := m.ask(0, set+limit); err != nil {
		return err
	}
	defer m.ask(0, set+"DEFAULT") // a failure is recorded in m.broken
	return run()
}

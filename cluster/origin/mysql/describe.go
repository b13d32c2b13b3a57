package mysql

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"duva/cluster/origin/driver"
	"duva/cluster/origin/mysql/binlogcheck"
	"duva/cluster/origin/mysql/mytable"
	"duva/cluster/origin/mysql/mywire"
	"duva/config"
)

// A table's description is reread when it reaches these ages, or after an error. Loads can use an older one than
// stores, because a loaded value takes its columns from the query's result.
const (
	ageForLoads  = 10 * time.Second
	ageForStores = time.Second
)

// minQueryTimeout is a lower bound for the statement timeout that limitStatements sets. It leaves List enough time to
// read a page.
const minQueryTimeout = 10 * time.Second

// describedOrigin is a connection's cached description of an origin.
type describedOrigin struct {
	*mytable.Mapping
	read, serverTime time.Time // when it was read, by our clock and by the server's
	knowsRepeated    bool      // findRepeated has set Repeated
}

// now returns the server's current time, which determines when rows expire.
func (d *describedOrigin) now() time.Time { return d.serverTime.Add(time.Since(d.read)) }

// ageFor returns the maximum age of a description for batch. It returns 0 if d says that a key cannot exist, but was
// read before that key's load was requested, because a migration may have changed the key's type. d may be nil.
func (d *describedOrigin) ageFor(batch []*driver.Load) time.Duration {
	for _, load := range batch {
		if d != nil && d.read.Before(load.RequestedAt()) && !d.MayExist(load.Key.Stars) {
			return 0
		}
	}
	return ageForLoads
}

// describe returns a description of o that is younger than age.
func (c *conn) describe(o *driver.Origin, age time.Duration, deadline time.Time) (*describedOrigin, error) {
	if o.MigratedSince(c.renewed) {
		c.renewed = time.Now()
		clear(c.described)
		c.keepStatements(0, deadline)
	}
	if d := c.described[o]; d != nil && time.Since(d.read) < age {
		return d, nil
	}
	s := &session{conn: c, deadline: deadline}
	results, err := s.run(mytable.Request{SQL: c.limitStatements(o)},
		mytable.Request{SQL: "SELECT UTC_TIMESTAMP(6)"})
	if err != nil || len(results[1].Rows) != 1 || len(results[1].Columns) != 1 {
		return nil, cmp.Or(err, errors.New("the server does not tell its time"))
	}
	d, facts := &describedOrigin{read: time.Now()}, results[1].Rows[0]
	if d.serverTime, err = time.Parse(time.DateTime, string(facts[0])); err != nil {
		return nil, err
	}
	switch {
	case o.Settings.Table != "":
		name := binlogcheck.TableName(o.Settings.Table, c.db.target.Database)
		d.Mapping, err = mytable.OfTable(s.run, &o.Settings, name.Schema, name.Table)
	default:
		var columns []mywire.Column
		columns, err = c.wildcardColumns(o, deadline)
		settings := o.Settings
		settings.Get = binlogcheck.ExpandLists(settings.Get)
		d.Mapping = mytable.OfQuery(&settings, columns)
	}
	if err != nil {
		return nil, err
	}
	c.described[o] = d
	return d, nil
}

func (c *conn) isMariaDB() bool { return strings.Contains(c.greeting.Version, "MariaDB") }

// findRepeated sets d.Repeated to the wildcards that the query uses more than once, except those that can match rows
// only as numbers or times. That takes several statements, so it isn't called until a load raises a warning.
func (c *conn) findRepeated(d *describedOrigin, settings *config.Origin) (err error) {
	var repeated, numeric []int
	query := binlogcheck.ExpandLists(settings.Get)
	for i := range strings.Count(settings.Pattern, "*") {
		// Loads ignore truncation warnings about the wildcards in d.Repeated. With MySQL, that is unsafe for an IN list
		// that ExpandLists left alone: MySQL may coerce the list's strings to numbers too, so any string would match
		// the first row. Such a list therefore counts as several uses only with MariaDB.
		if binlogcheck.Uses(query, i, c.isMariaDB()) > 1 {
			repeated = append(repeated, i)
		}
	}
	if repeated != nil {
		m := &monitor{conn: c}
		m.Ask, m.Schema = m.ask, c.db.target.Database
		if m.Server, err = m.Ask.DescribeServer(); err == nil {
			numeric = m.NumericParams(query, m.trace)
		}
		if m.broken != nil {
			return m.broken
		}
	}
	d.Repeated = slices.DeleteFunc(repeated, func(i int) bool { return slices.Contains(numeric, i+1) })
	d.knowsRepeated = true
	return nil
}

// limitStatements returns the SQL that sets the server's lock and statement timeouts. They exceed the timeouts of o and
// of the origins described earlier on c, up to a limit of one day.
func (c *conn) limitStatements(o *driver.Origin) string {
	c.timeout = min(max(c.timeout, o.Settings.Timeout), 24*time.Hour)
	locks := fmt.Sprintf("SET lock_wait_timeout = %d, innodb_lock_wait_timeout = %[1]d", c.timeout/time.Second+1)
	seconds := int64(max(c.timeout, minQueryTimeout)/time.Second) + 1
	if c.isMariaDB() {
		return fmt.Sprintf("%s, max_statement_time = %d", locks, seconds)
	}
	return fmt.Sprintf("%s, max_execution_time = %d", locks, 1000*seconds)
}

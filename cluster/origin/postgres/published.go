package postgres

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"duva/cluster/origin/driver"
	"duva/cluster/origin/postgres/catalog"
	"duva/cluster/origin/postgres/pgoutput"
)

// publishedOrigin is a logSource's state for one origin.
type publishedOrigin struct {
	tables []catalog.Table

	// A transaction that wrote to a table before it was published may commit afterwards, and the stream omits those
	// rows. So an error from publishedTables makes the origin unsettled. Once its tables pass the checks again, we list
	// the transactions that are writing to them, and the origin stays unsettled until those have ended.
	unsettled bool
	writers   string // SQL array of those transactions' IDs; empty until they are listed
}

// openWriters lists the open transactions that have written to the tables $1. If $2 is not empty, it only considers the
// transactions in $2.
const openWriters = `SELECT array_agg(DISTINCT virtualtransaction) FROM pg_locks
WHERE relation = ANY ($1::oid[]) AND mode = 'RowExclusiveLock'
AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
AND coalesce(virtualtransaction = ANY (nullif($2, '')::text[]), true)`

// Inspect implements driver.Source.
func (s *logSource) Inspect(o *driver.Origin) (driver.Status, error) {
	before := s.version
	status, err := s.inspect(o, s.fingerprint, s.diagnose)
	if s.version != before {
		s.tables.Store(s.watches())
	}
	return status, err
}

func (s *logSource) diagnose(o *driver.Origin) (err error) {
	p := s.origins[o]
	if p.tables, err = s.publishedTables(o); err != nil {
		p.unsettled, p.writers = true, ""
	}
	if err != nil || !p.unsettled {
		return err
	}
	var oids []string
	for _, t := range p.tables {
		for _, part := range t.Parts {
			oids = append(oids, strconv.FormatUint(part.OID, 10))
		}
	}
	p.writers, err = s.text(openWriters, "{"+strings.Join(oids, ",")+"}", p.writers)
	if err != nil || p.writers != "" {
		return cmp.Or(err, errOpenWriters)
	}
	p.unsettled = false
	return nil
}

// watches returns the tables and columns that the origins watch, for the decoder.
func (s *logSource) watches() *pgoutput.Tables {
	all := &pgoutput.Tables{Version: s.version, Watches: map[uint64][]pgoutput.Watch{}}
	for o, p := range s.origins {
		for i, t := range p.tables {
			w := pgoutput.Watch{Origin: o.Index, Source: i}
			for _, name := range t.Watched {
				w.Columns = append(w.Columns, pgoutput.Column{Name: name, Output: t.Outputs[name]})
			}
			for _, part := range t.Parts {
				all.Watches[part.OID] = append(all.Watches[part.OID], w)
			}
		}
	}
	return all
}

// describe describes the server and o's tables. It returns the tables even if the server rejects o's statements.
func (m *monitor) describe(o *driver.Origin) (server catalog.Server, tables []catalog.Table, err error) {
	if server, err = m.ask[catalog.Server](catalog.ServerQuery, ""); err != nil {
		return server, nil, err
	}
	tables, err = m.describeTables(o)
	return server, tables, err
}

// describeTables describes o's tables. It returns them even if the server rejects o's statements.
func (m *monitor) describeTables(o *driver.Origin) (tables []catalog.Table, err error) {
	if _, err := m.refreshDerivation(o); err != nil {
		return nil, err
	}
	for _, d := range m.followed(o) {
		t, err := m.ask[catalog.Table](catalog.TableQuery, d.Table)
		if err != nil {
			return nil, err
		}
		if t.Watched = d.Columns; o.Settings.Table != "" {
			t.Watched = t.Key
		}
		tables = append(tables, t)
	}
	_, err = m.statements(o)
	return tables, err
}

// publishedTables returns o's tables, and an error if the stream would omit some of their changes.
func (m *monitor) publishedTables(o *driver.Origin) (tables []catalog.Table, err error) {
	server, tables, err := m.describe(o)
	if err == nil {
		err = cmp.Or(m.checkDepends(o, tables), server.Check())
	}
	hasFormats := false
	for _, t := range tables {
		err = cmp.Or(err, t.Check())
		hasFormats = hasFormats || t.HasFormats()
	}
	if err == nil && hasFormats && o.Settings.FollowURL != "" {
		err = m.compareFormats(o)
	}
	return tables, err
}

// compareFormats returns an error unless the sessions that load o's keys format values the same way as the monitor's.
func (m *monitor) compareFormats(o *driver.Origin) error {
	const query = "SELECT " + catalog.KeyFormats
	theirs, err := askLoader(o, func(loader *monitor) (string, error) { return loader.text(query) })
	if err != nil {
		return err
	}
	ours, err := m.text(query)
	if err == nil && ours != theirs {
		err = fmt.Errorf("the primary writes keys with the time zone and formats %q, and loads with %q: "+
			"give both URLs the same options", ours, theirs)
	}
	return err
}

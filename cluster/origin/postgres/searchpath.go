package postgres

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"duva/cluster/origin/driver"
	"duva/cluster/origin/postgres/catalog"
)

// A name must resolve to the same table for the monitor as for the loads, whose URL may have a different search_path.
// If both use the same role, the monitor adopts the loads' path. With different roles, adopting it would let the loads'
// role choose which functions the monitor runs. So the monitor keeps its own path, and compares the relations that the
// two sessions lock for the query.

// sessionQuery returns a session struct as JSON.
const sessionQuery = `SELECT json_build_object(
'Path', replace(replace(current_setting('search_path'), '"$user"', '$user'), '$user', quote_ident(current_user)),
'Defaults', ARRAY(SELECT xmin FROM pg_db_role_setting ORDER BY setdatabase, setrole)::text,
'Reloaded', pg_conf_load_time())`

// session holds a session's search_path. Its other fields change whenever the default for new sessions may have
// changed.
type session struct {
	Path string
	// Defaults changes with ALTER ROLE and ALTER DATABASE. A standby has the same value once it has replayed them.
	Defaults string
	Reloaded string // changes with the configuration file
}

// loadSession is what a monitor knows about the sessions that load from one URL.
type loadSession struct {
	session           // as last read from such a session, but Reloaded is the monitor's value at that time
	err     error     // error from the last attempt to query such a session
	retry   time.Time // earliest next attempt after an error
}

// askLoader opens a new session like those that load o's keys, and calls the given function on it.
func askLoader[T any](o *driver.Origin, ask func(*monitor) (T, error)) (result T, err error) {
	loader, err := o.Dial()
	if err != nil {
		return result, fmt.Errorf("open a connection to compare the settings of loads: %w", err)
	}
	defer loader.Close()
	return ask(newMonitor(loader.(*conn)))
}

// adoptPath sets the monitor's search_path for queries about o. It rereads the loads' path if that may have changed.
func (m *monitor) adoptPath(o *driver.Origin) error {
	ours, err := m.ask[session](sessionQuery)
	if err != nil {
		return err
	}
	if m.path = ours.Path; len(m.loaders) == 0 { // first call: the monitor's own session shows the path for its URL
		m.ownPath, m.loaders[cmp.Or(o.Settings.FollowURL, o.Settings.URL)] = ours.Path, &loadSession{session: ours}
	}
	theirs := cmp.Or(m.loaders[o.Settings.URL], new(loadSession))
	m.loaders[o.Settings.URL] = theirs
	began := time.Now()
	if (theirs.Defaults != ours.Defaults || theirs.Reloaded != ours.Reloaded) && began.After(theirs.retry) {
		s, err := askLoader(o, func(loader *monitor) (session, error) { return loader.ask[session](sessionQuery) })
		if theirs.err = err; err == nil {
			theirs.session = session{s.Path, s.Defaults, ours.Reloaded}
		} else { // back off, so that an unresponsive server doesn't stall the feed's other origins
			theirs.retry = time.Now().Add(4 * time.Since(began))
		}
	}
	return cmp.Or(m.setPath(m.pathFor(o)), theirs.err)
}

// pathFor returns the search_path for queries about o.
func (m *monitor) pathFor(o *driver.Origin) string {
	if theirs := m.loaders[o.Settings.URL]; theirs != nil && theirs.Reloaded != "" && m.sameRoleAsLoads(o) {
		return theirs.Path
	}
	return m.ownPath
}

func (m *monitor) setPath(path string) (err error) {
	if path != m.path {
		if _, err = m.query("SELECT set_config('search_path', $1, false)", path); err == nil {
			m.path = path
		}
	}
	return err
}

// namesakesQuery lists other relations that have the same name as one of the relations $1 or $2, in a schema that may
// be on the search_path $3. It includes the schema's xmin, so that the result changes with the schema's privileges.
const namesakesQuery = `SELECT string_agg(concat(o.oid, ' ', n.xmin, ' ', $3::text), ',' ORDER BY o.oid)
FROM pg_class c JOIN pg_class o USING (relname) JOIN pg_namespace n ON n.oid = o.relnamespace
WHERE c.oid = ANY (nullif($1, '')::oid[] || to_regclass(nullif($2, ''))::oid) AND o.oid <> c.oid
AND strpos(lower(replace($3, '""', '"')), lower(nspname)) > 0`

// namesakes returns a fingerprint of the same-named relations that o's loads might find instead of the monitor's, or ""
// if there are none.
func (m *monitor) namesakes(o *driver.Origin) (string, error) {
	theirs := m.loaders[o.Settings.URL]
	if theirs == nil || m.sameRoleAsLoads(o) {
		return "", nil
	}
	return m.text(namesakesQuery, m.derivations[o].oids, o.Settings.Table, theirs.Path)
}

// compareTables returns an error if o's query reads a relation in the loads' sessions that it doesn't read in the
// monitor's.
func (m *monitor) compareTables(o *driver.Origin) error {
	if namesakes, err := m.namesakes(o); namesakes == "" {
		return err
	}
	get, stars := o.Settings.Get, numWildcards(o)
	if o.Settings.Table != "" {
		get, stars = "SELECT FROM "+o.Settings.Table, 0
	}
	relations := func(of *monitor) ([]string, error) {
		reads, _, err := of.probe[catalog.Reads](catalog.ReadsQuery(get, stars), stars)
		return reads.Paths(), err
	}
	ours, err := relations(m)
	if err != nil {
		return err
	}
	theirs, err := askLoader(o, relations)
	for _, path := range theirs {
		if !slices.Contains(ours, path) {
			return fmt.Errorf("loads read %s, but the role that follows the changes finds other tables: "+
				"give both URLs the same role or search_path, or name each table with its schema", path)
		}
	}
	return err
}

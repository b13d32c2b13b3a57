//go:build processes

package processes

import (
	"bufio"
	"flag"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/postgres/pgtest"
	"duva/resp/proctest"
)

var syncRounds = flag.Int("sync.rounds", 200, "rounds of UPDATE, ORIGIN SYNC and GET in each mode")

// syncWriters is the number of clients, each of which has its own row.
const syncWriters = 20

// startCounters starts a database, and returns the setting for its table.
func startCounters(t testing.TB, options string) (db *pgtest.Server, setting []string) {
	db = pgtest.Start(t, "wal_level = logical")
	db.SQL("CREATE TABLE counters (id int PRIMARY KEY, n int); " +
		"INSERT INTO counters SELECT generate_series(0, 99), 0")
	return db, strings.Fields("--origin n:* " + db.URL("") + " table counters ttl 1h timeout 1m " + options)
}

// followCounters prepares the database, and waits until all servers receive its changes.
func (s *servers) followCounters(db *pgtest.Server) {
	sql, err := proctest.Ask(s.addresses[0], "ORIGIN", "SQL", "n:*")
	require.NoError(s.t, err)
	db.SQL(string(sql.Text))
	for i := range s.addresses {
		s.await(func() bool { return s.originFigure(i, "following") == 1 }, "server %d does not follow", i)
	}
}

// originFigure returns a number from the line of the only origin in INFO.
func (s *servers) originFigure(i int, name string) (n int) {
	info, err := proctest.Ask(s.addresses[i], "INFO", "origin")
	require.NoError(s.t, err)
	_, rest, _ := strings.Cut(string(info.Text), ","+name+"=")
	_, err = fmt.Sscanf(rest, "%d", &n)
	require.NoError(s.t, err, name)
	return n
}

// counterSession connects to the database. increment changes a row, and returns it as JSON.
func counterSession(t testing.TB, db *pgtest.Server) (increment func(id int) string, end func()) {
	psql := db.Psql(db.URL(""), "")
	psql.Args = append(psql.Args, "-Atq", "-v", "ON_ERROR_STOP=1", "-f", "-")
	in, err := psql.StdinPipe()
	require.NoError(t, err)
	out, err := psql.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, psql.Start())
	rows := bufio.NewScanner(out)
	increment = func(id int) string {
		fmt.Fprintf(in, "UPDATE counters SET n = n + 1 WHERE id = %d RETURNING to_json(counters);\n", id)
		rows.Scan()
		return rows.Text()
	}
	return increment, func() {
		assert.NoError(t, in.Close())
		assert.NoError(t, psql.Wait())
	}
}

// syncAt runs the rounds at one server. Half of the writers name their key.
func (s *servers) syncAt(db *pgtest.Server, server int) {
	var all sync.WaitGroup
	for id := range syncWriters {
		c := proctest.Connect(s.t, "tcp", s.addresses[server])
		increment, end := counterSession(s.t, db)
		all.Go(func() {
			defer end()
			key, ok := "n:"+strconv.Itoa(id), true
			for i := 0; ok && i < *syncRounds/syncWriters; i++ {
				row := increment(id)
				assert.NoError(s.t, c.Send([]string{"ORIGIN", "SYNC", "30000", key}[:3+id%2], []string{"GET", key}))
				_, err := c.Receive()
				got, _ := c.Receive()
				ok = assert.NoError(s.t, err) && assert.JSONEq(s.t, row, string(got.Text))
			}
		})
	}
	all.Wait()
	for i := range s.addresses {
		assert.Zero(s.t, s.originFigure(i, "wrong"), "verify has raised a false alarm")
		slow, err := proctest.Ask(s.addresses[i], "SLOWLOG", "GET", "-1")
		require.NoError(s.t, err)
		assert.NotContains(s.t, slow.String(), "SYNC", "a wait is no slow command")
	}
}

func TestProcessesServeNoOldReadAfterOriginSync(t *testing.T) { // origin:O20
	for _, follow := range []string{"log", "yes"} {
		t.Run(follow, func(t *testing.T) {
			t.Parallel()
			db, setting := startCounters(t, "verify 100 follow "+follow)
			alone := startStandalone(t, setting...)
			alone.followCounters(db)
			alone.syncAt(db, 0)
			alone.kill(0)

			r := startTrio(t, setting...)
			r.followCounters(db)
			_, followers := r.roles()
			r.syncAt(db, followers[0])

			r.order(r.addresses[0], "CLUSTER", "SPLIT", "SLOT", "0", "FORCE")
			r.await(func() bool {
				info, err := proctest.Ask(r.addresses[0], "INFO", "cluster")
				return err == nil && field(string(info.Text), "cluster_size") == 3
			}, "the children do not get a leader each")
			r.awaitReplicas()
			r.syncAt(db, followers[1])
		})
	}
}

func TestProcessesHandOverTheirRowsWhenTheyStop(t *testing.T) {
	db, setting := startCounters(t, "follow log lag 1m write through")
	r := startTrio(t, setting...)
	r.followCounters(db)
	leader, followers := r.roles()
	readAll := func() {
		r.order(r.addresses[followers[0]], "SET", "n:99", `{"n":1}`) // the leader has opened its outboxes
		for id := range 99 {
			_, err := proctest.Ask(r.addresses[followers[0]], "GET", "n:"+strconv.Itoa(id))
			require.NoError(t, err)
		}
	}
	readAll()
	r.end(leader, syscall.SIGTERM)
	readAll()
	assert.Zero(t, r.originFigure(followers[0], "loads")+r.originFigure(followers[1], "loads"))
}

// startBonuses is startCounters for a query that reads another table through a function, which depends cannot know.
func startBonuses(t *testing.T) (db *pgtest.Server, setting []string) {
	db, _ = startCounters(t, "")
	db.SQL(`CREATE TABLE bonus AS SELECT 0 AS n;
		CREATE FUNCTION bonus() RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN (SELECT n FROM bonus); END'`)
	setting = strings.Fields("--origin n:* " + db.URL("") + " as hash follow log lag 1m verify 10 ttl 1h timeout 1m")
	return db, append(setting, "depends", "counters(id)", "get", "SELECT n + bonus() AS n FROM counters WHERE id = $1")
}

// plantWrongValue changes that table, and waits until verify has found the old value.
func (s *servers) plantWrongValue(db *pgtest.Server) {
	_, err := proctest.Ask(s.addresses[0], "HGETALL", "n:7")
	require.NoError(s.t, err)
	s.await(func() bool { return s.originFigure(0, "verified") > 0 }, "nothing is verified")
	require.Zero(s.t, s.originFigure(0, "wrong"))
	db.SQL("UPDATE bonus SET n = 5")
	s.await(func() bool { return s.originFigure(0, "wrong") == 1 }, "verify misses the value")
}

func TestProcessesFindAPlantedValue(t *testing.T) {
	db, setting := startBonuses(t)
	s := startStandalone(t, setting...)
	s.followCounters(db)
	s.plantWrongValue(db)
	got, err := proctest.Ask(s.addresses[0], "HGET", "n:7", "n")
	require.NoError(t, err)
	assert.Equal(t, "5", string(got.Text))
}

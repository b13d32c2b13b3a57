//go:build processes

package processes

import (
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/origin/postgres/pgtest"
	"duva/resp"
	"duva/resp/proctest"
)

var joinRounds = flag.Int("joins.rounds", 3, "the faults among the random changes to tables with cached joins")

const filmIDs = 20 // all tables have ids from 1 to this one

const filmSchema = `
CREATE TABLE film (id int PRIMARY KEY, title text, secret text);
CREATE TABLE actor (id int PRIMARY KEY, name text);
CREATE TABLE part (film int REFERENCES film ON UPDATE CASCADE ON DELETE CASCADE,
	actor int REFERENCES actor ON UPDATE CASCADE ON DELETE CASCADE, PRIMARY KEY (film, actor));
CREATE TABLE rental (id int PRIMARY KEY, film int REFERENCES film ON UPDATE CASCADE ON DELETE SET NULL, price int)
	PARTITION BY RANGE (id);
CREATE TABLE early PARTITION OF rental FOR VALUES FROM (1) TO (10);
CREATE TABLE late (price int, film int, id int NOT NULL);
ALTER TABLE rental ATTACH PARTITION late DEFAULT;
INSERT INTO film SELECT i, 'f' || i FROM generate_series(1, 16) i;
INSERT INTO actor SELECT i, 'a' || i FROM generate_series(1, 16) i;
INSERT INTO part SELECT f.id, a.id FROM film f, actor a WHERE (f.id + a.id) % 5 = 0;
INSERT INTO rental SELECT i, i, i FROM generate_series(1, 16) i`

// filmChanges have a ? for each random id.
var filmChanges = []string{
	"INSERT INTO film VALUES (?, 'f?'), (?, 'f?'), (?, 'f?') ON CONFLICT DO NOTHING",
	"INSERT INTO actor VALUES (?, 'a?'), (?, 'a?'), (?, 'a?') ON CONFLICT DO NOTHING",
	"INSERT INTO part SELECT f.id, a.id FROM film f, actor a WHERE f.id IN (?, ?, ?) AND a.id IN (?, ?, ?) " +
		"ON CONFLICT DO NOTHING",
	"INSERT INTO rental VALUES (?, ?, ?), (?, ?, ?) ON CONFLICT DO NOTHING",
	"UPDATE film SET title = 'f?' WHERE id = ?",
	"UPDATE actor SET name = 'a?' WHERE id = ?",
	"UPDATE film SET id = ? WHERE id = ?",
	"UPDATE actor SET id = ? WHERE id = ?",
	"UPDATE part SET film = ? WHERE film = ?",
	"UPDATE rental SET id = ? WHERE id = ?",
	"UPDATE rental SET film = ? WHERE id = ?",
	"UPDATE rental SET price = ? WHERE film = ?",
	"DELETE FROM film WHERE id = ?",
	"DELETE FROM actor WHERE id = ?",
	"DELETE FROM part WHERE actor = ?",
	"DELETE FROM rental WHERE id = ?",
	"IF ? = 1 THEN TRUNCATE early; END IF",
}

// filmLines are the cached queries. truth has the reply to read for the id i, with commas between its elements.
var filmLines = []struct {
	name, read, truth string
	options           []string
}{{
	name: "film", read: "GET",
	truth:   "SELECT row_to_json(r)::text FROM (SELECT id, title FROM film WHERE id = i) r",
	options: []string{"table", "film", "columns", "id,title"},
}, {
	name: "cast", read: "LRANGE 0 -1",
	truth: "SELECT string_agg(name, ',' ORDER BY name) FROM part JOIN actor a ON a.id = part.actor WHERE film = i",
	options: []string{
		"get", "SELECT name FROM part JOIN actor a ON a.id = part.actor WHERE film = $1 ORDER BY 1",
		"rows", "100", "as", "list",
		"depends", "part(film)", "depends", "actor(id) SELECT film FROM part WHERE actor = $1",
	},
}, {
	name: "earnings", read: "ZRANGE 0 -1 WITHSCORES",
	truth: "SELECT string_agg(id || ',' || price, ',' ORDER BY price, id::text) " +
		"FROM part JOIN rental USING (film) WHERE actor = i",
	options: []string{
		"get", "SELECT id, price FROM part JOIN rental USING (film) WHERE actor = $1", "rows", "100", "as", "zset",
		"depends", "part(actor)", "depends", "rental(film) SELECT actor FROM part WHERE film = $1",
	},
}, {
	name: "priced", read: "GET",
	truth: "SELECT to_json(ARRAY(SELECT title FROM rental JOIN film f ON f.id = film WHERE price = i ORDER BY 1))",
	options: []string{
		"get", "SELECT title FROM rental JOIN film f ON f.id = film WHERE price = $1 ORDER BY 1", "rows", "100",
		"depends", "rental(price)", "depends", "film",
	},
}}

// followModes are the values of the option follow, and the first parts of the keys.
var followModes = []string{"log", "yes"}

// No value expires here, so each missed change stays until a comparison or the option verify finds it.
func TestProcessesKeepJoinsEqualToTheirQueries(t *testing.T) {
	f := startFilms(t)
	defer f.keepReading()()
	for round := range *joinRounds {
		f.change(10)
		f.compare()
		f.requireNoAlarm() // before a restart resets the counters
		victim := f.random.IntN(len(f.procs))
		if round%3 == 1 {
			f.change(10)
			f.db.Crash()
			f.change(10)
		} else {
			var ending sync.WaitGroup
			ending.Go(func() { f.end(victim, []syscall.Signal{0: syscall.SIGKILL, 2: syscall.SIGTERM}[round%3]) })
			f.change(30)
			ending.Wait()
			f.start(victim)
			f.change(10)
			f.awaitReady(victim)
		}
		f.compare()
	}
	f.await(func() bool { return f.total("origin_verified_total") > 0 }, "no key is verified")
	f.requireNoAlarm()
}

// films is a cluster that caches filmLines in each of the followModes.
type films struct {
	*servers
	db     *pgtest.Server
	random *rand.Rand
}

func startFilms(t *testing.T) *films {
	f := &films{newServers(t, 3), pgtest.Start(t, "wal_level = logical"), rand.New(rand.NewPCG(*seed, 0))}
	f.db.SQL(filmSchema)
	var patterns []string
	for _, mode := range followModes {
		for _, l := range filmLines {
			pattern := mode + ":" + l.name + ":*"
			patterns = append(patterns, pattern)
			f.settings = slices.Concat(f.settings, []string{"--origin", pattern, f.db.URL(""), "follow", mode},
				strings.Fields("ttl 0 absent 1h timeout 30s verify 20"), l.options)
		}
	}
	f.form(len(f.procs))
	for _, pattern := range patterns {
		sql, err := proctest.Ask(f.addresses[0], "ORIGIN", "SQL", pattern)
		require.NoError(t, err)
		f.db.SQL(string(sql.Text))
	}
	f.compare()
	return f
}

// change runs random transactions. Those that break a constraint or meet a deadlock are rolled back.
func (f *films) change(transactions int) {
	var sql string
	for range transactions {
		sql += "DO $$BEGIN "
		for range 1 + f.random.IntN(2) {
			sql += filmChanges[f.random.IntN(len(filmChanges))] + "; "
		}
		sql += "EXCEPTION WHEN integrity_constraint_violation OR deadlock_detected THEN END$$; SELECT pg_sleep(0.01);\n"
	}
	for strings.Contains(sql, "?") {
		sql = strings.Replace(sql, "?", strconv.Itoa(1+f.random.IntN(filmIDs)), 1)
	}
	f.db.SQL(sql)
}

// filmRead returns the command that reads a key.
func filmRead(mode string, line, id int) []string {
	l := &filmLines[line]
	return slices.Insert(strings.Fields(l.read), 1, fmt.Sprintf("%s:%s:%d", mode, l.name, id))
}

// keepReading makes loads race with the changes and the faults.
func (f *films) keepReading() (stop func()) {
	var stopped atomic.Bool
	var readers sync.WaitGroup
	for _, address := range f.addresses {
		readers.Go(func() {
			c := proctest.ClusterClient{Home: address}
			defer c.Close()
			for !stopped.Load() {
				mode := followModes[rand.IntN(len(followModes))]
				_, _ = c.Do(filmRead(mode, rand.IntN(len(filmLines)), 1+rand.IntN(filmIDs))...)
				pause(time.Millisecond)
			}
		})
	}
	return func() {
		stopped.Store(true)
		readers.Wait()
	}
}

// compare requires that each key equals its query after an ORIGIN SYNC. It repeats only commands that fail.
func (f *films) compare() {
	for _, address := range f.addresses {
		f.order(address, "ORIGIN", "SYNC", "10000")
	}
	c := proctest.ClusterClient{Home: f.addresses[0]}
	defer c.Close()
	do := func(args ...string) (v resp.Value) {
		f.until(func() (err error) {
			v, err = c.Do(args...)
			return err
		})
		return v
	}
	for line, l := range filmLines {
		truths := f.db.SQL(fmt.Sprintf("SELECT (%s) FROM generate_series(1, %d) i", l.truth, filmIDs))
		for i, want := range strings.Split(truths, "\n") {
			for _, mode := range followModes {
				read := filmRead(mode, line, i+1)
				v := do(read...)
				require.Equal(f.t, want, string(v.Text)+strings.Join(textsOf(v), ","), "%s, seed %d", read, *seed)
			}
		}
	}
}

func (f *films) requireNoAlarm() { require.Zero(f.t, f.total("origin_wrong_total"), "seed %d", *seed) }

// total returns the sum of a metric over all servers and lines.
func (f *films) total(metric string) (sum float64) {
	for _, address := range f.web {
		reply, err := http.Get("http://" + address + "/metrics")
		require.NoError(f.t, err)
		text, err := io.ReadAll(reply.Body)
		reply.Body.Close()
		require.NoError(f.t, err)
		require.Contains(f.t, string(text), metric+"{")
		for line := range strings.Lines(string(text)) {
			if words := strings.Fields(line); strings.Contains(line, metric+"{") {
				n, err := strconv.ParseFloat(words[len(words)-1], 64)
				require.NoError(f.t, err)
				sum += n
			}
		}
	}
	return sum
}

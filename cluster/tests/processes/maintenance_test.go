//go:build processes

package processes

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"duva/cluster/tests/porttest"
	"duva/resp"
	"duva/resp/proctest"
)

const (
	lockTime = 30 * time.Second
	wideID   = 1 << 32 // needs a bigint

	// trustedCheck is the time for which ORIGIN SYNC relies on a check of the address, as the manual states.
	trustedCheck = 500 * time.Millisecond
)

// No value expires and none is verified, so each missed change stays until the next comparison.
func TestProcessesDoNoHarmToADatabaseUnderMaintenance(t *testing.T) {
	t.Parallel()
	for name, start := range map[string]func(*testing.T) *databasePair{
		"PostgreSQL": startPostgresPair,
		"MariaDB":    startMariaDBPair,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := startMaintenance(t, start(t))
			defer m.keepReading()()
			for _, step := range []struct {
				name string
				do   func()
			}{
				{"the start", func() {}},
				{"a lock", m.lock},
				{"a wider key", m.widenKey},
				{"a swap of tables", m.swapTable},
				{"a restart", m.primary.restart},
				{"a switchover", m.switchOver},
			} {
				t.Log(step.name)
				step.do()
				for range 3 {
					m.changeAndCompare()
				}
			}
			t.Logf("the database has counted at most %d sessions", m.mostSessions)
		})
	}
}

// maintenance is three nodes that cache the rows of a table, and a join of it.
type maintenance struct {
	*trio
	*databasePair
	address      *porttest.Proxy
	mostSessions int
}

func startMaintenance(t *testing.T, pair *databasePair) *maintenance {
	m := &maintenance{databasePair: pair, address: porttest.NewProxy(t, pair.primary.address)}
	schema := `CREATE TABLE item (id int PRIMARY KEY, shelf int, n int); CREATE INDEX by_shelf ON item (shelf);
		CREATE TABLE shelf (id int PRIMARY KEY, n int); INSERT INTO shelf VALUES (0, 0), (1, 0), (2, 0);`
	for id := range 30 {
		schema += fmt.Sprintf("INSERT INTO item VALUES (%d, %d, 0);", id, id%3)
	}
	m.primary.sql(schema)
	line := fmt.Sprintf(m.url, m.address.Address) + " follow log ttl 0 absent 1h verify 0 connections 4"
	settings := strings.Fields("--origin item:* " + line + " table item columns n --origin sum:* " + line)
	m.trio = startTrio(t, append(settings, "depends", "auto",
		"get", "SELECT item.n + shelf.n FROM item JOIN shelf ON shelf.id = item.shelf WHERE item.id = $1")...)
	m.publish()
	return m
}

// publish prepares the database as the manual says.
func (m *maintenance) publish() {
	for _, pattern := range []string{"item:*", "sum:*"} {
		m.primary.sql(string(m.answer(m.addresses[0], "ORIGIN", "SQL", pattern).Text))
	}
}

// answer repeats a command while it returns an error.
func (m *maintenance) answer(address string, args ...string) (v resp.Value) {
	m.until(func() (err error) {
		v, err = proctest.Ask(address, args...)
		return err
	})
	return v
}

// keepReading lets 51 clients read cached keys, and keys that each need a load.
func (m *maintenance) keepReading() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var readers sync.WaitGroup
	for i := range 51 {
		c := proctest.Connect(m.t, "tcp", m.addresses[i%3])
		readers.Go(func() {
			for ctx.Err() == nil {
				id := rand.IntN([]int{30, 1 << 30}[rand.IntN(2)])
				_, _ = c.Do("GET", []string{"item:", "sum:"}[i%2]+strconv.Itoa(id)) // loads fail during maintenance
				pause(100 * time.Millisecond)
			}
		})
	}
	return func() {
		cancel()
		readers.Wait()
	}
}

func (m *maintenance) lock() {
	session := m.primary.client()
	session.Stdin = strings.NewReader(fmt.Sprintf(m.lockSQL, lockTime.Seconds()))
	holder := proctest.Start(m.t, session)
	for !holder.Ended() {
		m.primary.sql("UPDATE shelf SET n = n + 1 WHERE id = 1") // its lookup needs the locked table
		m.countSessions()
		pause(500 * time.Millisecond)
	}
	require.NoError(m.t, holder.Wait())
}

func (m *maintenance) widenKey() {
	m.primary.sql(fmt.Sprintf("%s; INSERT INTO item VALUES (%d, 0, 0)", m.widenSQL, wideID))
}

func (m *maintenance) swapTable() {
	m.primary.sql(`CREATE TABLE draft (id bigint PRIMARY KEY, shelf int, n int); CREATE INDEX again ON draft (shelf);
		INSERT INTO draft SELECT id, shelf, n + 1000 FROM item;` + m.swapSQL)
	if _, err := proctest.Ask(m.addresses[0], "ORIGIN", "SYNC", "10000"); err == nil {
		m.compare() // PostgreSQL does not publish the new table yet, so SYNC may fail
	}
	m.publish()
}

// switchOver leaves the former primary running and writable, with its connections.
func (m *maintenance) switchOver() {
	const query = "SELECT sum(n) FROM shelf"
	want := m.primary.sql("UPDATE shelf SET n = n + 1;" + query)
	m.await(func() bool { return m.standby.sql(query) == want }, "the standby does not catch up")
	m.primary, m.standby = m.standby, m.primary
	m.primary.sql(m.promoteSQL)
	m.address.Switch(m.primary.address)
	pause(trustedCheck)
}

func (m *maintenance) changeAndCompare() {
	m.primary.sql(fmt.Sprintf("UPDATE item SET n = n + 1 WHERE id %% 4 = %d; UPDATE shelf SET n = n + 1 WHERE id = %d",
		rand.IntN(4), rand.IntN(3)))
	m.order(m.addresses[rand.IntN(3)], "ORIGIN", "SYNC", "10000")
	m.compare()
	m.countSessions()
}

func (m *maintenance) compare() {
	rows := m.primary.sql("SELECT item.id, item.n, item.n + shelf.n FROM item JOIN shelf ON shelf.id = item.shelf")
	for i, row := range strings.Split(rows, "\n") {
		id, want, _ := strings.Cut(row, "|")
		got := m.answer(m.addresses[i%3], "MGET", "item:"+id, "sum:"+id)
		require.Equal(m.t, want, strings.Join(textsOf(got), "|"), "the keys of item %s", id)
	}
}

func (m *maintenance) countSessions() {
	sessions, err := strconv.Atoi(m.primary.sql(m.sessionsSQL))
	require.NoError(m.t, err)
	require.Positive(m.t, sessions)
	require.LessOrEqual(m.t, sessions, len(m.addresses)*m.sessionsPerNode)
	m.mostSessions = max(m.mostSessions, sessions)
}

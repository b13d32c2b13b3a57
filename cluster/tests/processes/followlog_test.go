//go:build processes

package processes

import (
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/postgres/pgtest"
	"duva/cluster/tests/porttest"
	"duva/resp/proctest"
)

const accountRows = 200_000

// accounts is a database with one table, and servers that follow its log.
type accounts struct {
	*servers
	db *pgtest.Server
}

// newAccounts starts only the database. Besides account:*, there are keys whose load updates a row.
func newAccounts(b *testing.B, nodes int, settings ...string) *accounts {
	a := &accounts{newServers(b, nodes), pgtest.Start(b, append(settings, "wal_level = logical")...)}
	a.db.SQL(fmt.Sprintf(`CREATE TABLE accounts (id int PRIMARY KEY, n int) WITH (fillfactor = 80);
		INSERT INTO accounts SELECT generate_series(1, %d), 0; VACUUM ANALYZE accounts;
		CREATE PUBLICATION duva FOR TABLE accounts`, accountRows))
	a.settings = strings.Fields("--origin account:* " + a.db.URL("") + " table accounts follow log ttl 0 timeout 1m")
	a.settings = append(a.settings, "--origin", "update:*", a.db.URL(""), "timeout", "1m",
		"get", "UPDATE accounts SET n = $1 WHERE id = 1 RETURNING n")
	return a
}

// follow starts the servers, and waits for their streams.
func (a *accounts) follow() {
	if len(a.procs) == 1 {
		a.start(0)
		a.awaitWrites()
	} else {
		a.form(len(a.procs))
	}
	a.askAll("ORIGIN", "SYNC", "60000")
}

// askAll repeats a command at each server until it succeeds, and returns the sum of the replies.
func (a *accounts) askAll(args ...string) (sum int64) {
	for _, address := range a.addresses {
		a.until(func() error {
			v, err := proctest.Ask(address, args...)
			sum += v.Int
			return err
		})
	}
	return sum
}

// requireFreshSample compares each thousandth key with its row.
func (a *accounts) requireFreshSample() {
	c := proctest.ClusterClient{Home: a.addresses[0]}
	defer c.Close()
	for row := range strings.FieldsSeq(a.db.SQL("SELECT id, row_to_json(a) FROM accounts a WHERE id % 1000 = 0")) {
		id, want, _ := strings.Cut(row, "|")
		v, err := c.Do("GET", "account:"+id)
		require.NoError(a.t, err)
		require.Equal(a.t, want, string(v.Text))
	}
}

func (a *accounts) awaitNoSlot() {
	a.await(func() bool { return a.db.SQL("SELECT count(*) FROM pg_replication_slots") == "0" }, "a slot remains")
}

// updates returns the commits per second of pgbench, which updates random rows other than the first for 5 s.
func (a *accounts) updates(options ...string) float64 {
	script := fmt.Sprintf("\\set id random(2, %d)\nUPDATE accounts SET n = n + 1 WHERE id = :id;\n", accountRows)
	output := a.db.Bench(append(options, "-n", "-c", "32", "-T", "5", "-f", a.db.File("update.sql", script))...)
	rate, err := strconv.ParseFloat(regexp.MustCompile(`tps = ([\d.]+)`).FindStringSubmatch(output)[1], 64)
	require.NoError(a.t, err)
	return rate
}

// BenchmarkFollowLogCommits alternates between no server and some that follow.
func BenchmarkFollowLogCommits(b *testing.B) {
	for _, nodes := range []int{1, 3} {
		b.Run(fmt.Sprint("nodes=", nodes), func(b *testing.B) { measureCommits(b, nodes) })
	}
}

func measureCommits(b *testing.B, nodes int) {
	a := newAccounts(b, nodes, "fsync = on")
	settings := a.settings
	var alone, followed float64
	for b.Loop() {
		alone += a.updates()
		a.servers = newServers(b, nodes)
		a.settings = settings
		a.follow()
		followed += a.updates()
		for i := range nodes {
			a.kill(i)
		}
		a.awaitNoSlot()
	}
	b.ReportMetric(alone/float64(b.N), "alone-commits/s")
	b.ReportMetric(100*followed/alone, "%-kept")
}

// BenchmarkFollowLogLag measures from the reply to an UPDATE until GET has the new row, beside 1,000 commits a second.
func BenchmarkFollowLogLag(b *testing.B) {
	a := newAccounts(b, 1, "fsync = on")
	a.follow()
	c := proctest.Connect(b, "tcp", a.addresses[0])
	get := func(key string) string {
		v, err := c.Do("GET", key)
		require.NoError(b, err)
		return string(v.Text)
	}
	var lags []time.Duration
	for b.Loop() {
		ended := make(chan struct{}, 1)
		go func() {
			defer func() { ended <- struct{}{} }()
			a.updates("--rate", "1000")
		}()
		for len(ended) == 0 {
			want := `{"id":1,"n":` + get("update:"+strconv.Itoa(1+len(lags))) + "}"
			start := time.Now()
			for get("account:1") != want {
				require.Less(b, time.Since(start), *proctest.Patience, "the change is missed")
				pause(100 * time.Microsecond)
			}
			lags = append(lags, time.Since(start))
		}
	}
	slices.Sort(lags)
	b.ReportMetric(1000*lags[len(lags)/2].Seconds(), "p50-ms")
	b.ReportMetric(1000*lags[len(lags)*99/100].Seconds(), "p99-ms")
}

// BenchmarkFollowLogLargeUpdate measures from a commit until its rows have left the cache of three nodes. The smaller
// number of rows is deleted key by key.
func BenchmarkFollowLogLargeUpdate(b *testing.B) {
	for _, rows := range []int{60_000, accountRows} {
		b.Run(strconv.Itoa(rows), func(b *testing.B) {
			a := newAccounts(b, 3)
			a.follow()
			var taken time.Duration
			for b.Loop() {
				a.askAll("ORIGIN", "FILL", "account:*")
				require.EqualValues(b, accountRows+tags, a.askAll("DBSIZE")) // see awaitWrites
				a.db.SQL("UPDATE accounts SET n = n + 1 WHERE id <= " + strconv.Itoa(rows))
				start := time.Now()
				a.askAll("ORIGIN", "SYNC", "60000")
				taken += time.Since(start)
				a.requireFreshSample()
			}
			b.ReportMetric(taken.Seconds()/float64(b.N), "s/update")
		})
	}
}

// BenchmarkFollowLogFrozenNode measures how long the slot of a stopped process remains while its socket is full.
func BenchmarkFollowLogFrozenNode(b *testing.B) {
	a := newAccounts(b, 1)
	a.follow()
	var taken time.Duration
	for b.Loop() {
		a.procs[0].Signal(syscall.SIGSTOP)
		start := time.Now()
		a.db.SQL("UPDATE accounts SET n = n + 1")
		a.awaitNoSlot()
		taken += time.Since(start)
		a.procs[0].Signal(syscall.SIGCONT)
		a.askAll("ORIGIN", "SYNC", "60000")
	}
	b.ReportMetric(taken.Seconds()/float64(b.N), "s/slot")
}

func TestProcessesCheckWhetherLinesCanBeFollowed(t *testing.T) {
	db := pgtest.Start(t)
	db.SQL("CREATE TABLE t (id int PRIMARY KEY)")
	args := []string{"--check", "--dir", t.TempDir()}
	for _, mode := range []string{"no", "yes", "log"} {
		args = append(args, "--origin", mode+":*", db.URL(""), "table", "t", "follow", mode)
	}
	output, err := exec.Command(porttest.Program(t), args...).CombinedOutput()
	require.NoError(t, err, "the server would start: %s", output)
	assert.Contains(t, string(output), "origin yes:* cannot be followed: the table t has no trigger: see ORIGIN SQL")
	assert.Contains(t, string(output), "origin log:* cannot be followed: wal_level is replica: run ALTER SYSTEM")
	assert.NotContains(t, string(output), "warning: origin no:*")
}

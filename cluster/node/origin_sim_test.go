package node_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node/nodetest"
)

// withOrigin are settings for a world with a simulated database behind the keys row:*.
func withOrigin(options string) []string {
	return []string{"--origin row:* http://simulated/$1 " + options}
}

func TestNobodyReadsAnOldRowAfterItsKeyWasDeleted(t *testing.T) { // origin:O4
	nodetest.Run(t, nodetest.Options{Node: maybeRefusing, Part: 2, SettingsOf: func(seed uint64) []string {
		ttl := 1 + seed%100
		if seed%5 == 0 {
			ttl = 5000 // such values are loaded ahead
		}
		all := withOrigin(fmt.Sprintf("ttl %dms absent %dms", ttl, 1+seed%30))
		if seed%3 == 0 {
			all = append(all, "--maxmemory", "200kb", "--maxmemory-policy", "noeviction")
		}
		return all
	}}, func(t *testing.T, w *nodetest.World) {
		w.Origin.Slow = w.UpTo(50 * time.Millisecond)
		w.Origin.Fails = []int{0, 0, 3, 50}[w.Rand.IntN(4)]
		rows := nodetest.NewRows(w)
		keys := []string{"row:a", "row:b", "row:c", "row:d"}[:1+w.Rand.IntN(4)]
		var all []*nodetest.Peer
		for _, key := range keys {
			all = append(all, rows.Writer(key, 100))
		}
		for i := range 4 {
			all = append(all, rows.Reader(strconv.Itoa(i), 200, keys))
		}
		w.Await("all clients are done", time.Hour, func() bool {
			for _, p := range all {
				if !p.Done() {
					return false
				}
			}
			return true
		})
		if !w.Failed() && rows.Read == 0 {
			w.Failf("no client has read a row")
		}
	})
}

func TestAMissingKeyIsLoadedOnceForAllClients(t *testing.T) { // origin:O2, origin:O3
	nodetest.Run(t, nodetest.Options{Node: maybeLogged, Seeds: 10, Settings: withOrigin("ttl 1h")}, func(t *testing.T, w *nodetest.World) {
		w.Origin.Slow = time.Second
		for range 3 {
			w.Origin.Change("row:a")
		}
		var all []*nodetest.Pipeline
		for range 50 {
			all = append(all, w.Pipeline([]string{"GET", "row:a"}, []string{"STRLEN", "row:a"}))
		}
		other := w.Pipeline([]string{"SET", "b", "w"}, []string{"GET", "b"}, []string{"GET", "a"})
		other.Wait()
		assert.Equal(t, []string{"+OK", `"w"`, "nil"}, other.Replies)
		assert.Less(t, w.Elapsed(), 100*time.Millisecond, "clients of other keys must not wait")
		for _, p := range all {
			assert.Equal(t, []string{`"v3"`, ":2"}, p.Wait())
		}
		assert.Equal(t, 1, w.Origin.Loads["row:a"])
	})
}

func TestCommandsOnMissingKeysSeeTheRow(t *testing.T) { // origin:O11, origin:O13, origin:O15
	nodetest.Run(t, nodetest.Options{Node: maybeLogged, Seeds: 10, Settings: withOrigin("ttl 1h absent 1s")}, func(t *testing.T, w *nodetest.World) {
		for _, key := range []string{"row:a", "row:b", "row:c", "row:d", "row:e", "row:f"} {
			w.Origin.Change(key)
		}
		for _, tt := range []struct {
			command []string
			want    string
		}{
			{[]string{"EXISTS", "row:a"}, ":0"},
			{[]string{"APPEND", "row:a", "x"}, ":3"},
			{[]string{"SETNX", "row:b", "x"}, ":0"},
			{[]string{"SET", "row:c", "x", "GET"}, `"v1"`},
			{[]string{"GETDEL", "row:d"}, `"v1"`},
			{[]string{"GET", "row:d"}, `"v1"`}, // only the cache has lost it
			{[]string{"SET", "row:e", "x"}, "+OK"},
			{[]string{"GET", "row:e"}, `"x"`},
			{[]string{"RENAME", "row:f", "other"}, "+OK"},
			{[]string{"GET", "other"}, `"v1"`},
			{[]string{"GET", "row:none"}, "nil"},
			{[]string{"SETNX", "row:none", "x"}, ":1"},
			{[]string{"GET", "row:none"}, `"x"`},
			{[]string{"FLUSHALL"}, "+OK"},
			{[]string{"GET", "row:a"}, `"v1"`},
		} {
			assert.Equal(t, []string{tt.want}, w.Pipeline(tt.command).Wait(), "%q", tt.command)
		}
		assert.Equal(t, 0, w.Origin.Loads["row:e"], "SET needs no old value")
		assert.Equal(t, 1, w.Origin.Loads["row:none"])
		together := w.Pipeline([]string{"WATCH", "row:d"}, []string{"GET", "row:d"}, []string{"MULTI"}, []string{"GET", "row:b"}, []string{"SET", "row:d", "x"}, []string{"GET", "row:d"}, []string{"EXEC"})
		assert.Equal(t, `["v1" +OK "x"]`, together.Wait()[6], "the load of a missing key must not touch it")
	})
}

func TestKeysInUseAreLoadedAhead(t *testing.T) { // origin:O16
	o := nodetest.Options{Node: maybeLogged, Seeds: 10, Settings: withOrigin("ttl 20s stale 60s")}
	o.SettingsOf = func(seed uint64) []string {
		return []string{"--maxmemory-policy", []string{"allkeys-lhd", "noeviction", "noeviction"}[seed%3]}
	}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		w.Origin.Slow = time.Second
		w.Origin.Change("row:a")
		w.Origin.Change("row:b")
		c := w.Direct()
		read := func(d time.Duration, want string) {
			for range d / time.Second {
				began := w.Elapsed()
				if got := c.Do("GET", "row:a").String(); got != want || w.Elapsed() != began {
					w.Failf("GET returned %s after %v, want %s at once", got, w.Elapsed()-began, want)
				}
				w.RunFor(time.Second)
			}
		}
		c.Do("GET", "row:a")
		c.Do("GET", "row:b")
		read(5*time.Minute, `"v1"`)
		assert.Equal(t, 1, w.Origin.Loads["row:b"], "nobody uses it")
		assert.LessOrEqual(t, w.Origin.Loads["row:a"], 1+300/15)

		w.Origin.Change("row:a")
		for range 20 {
			c.Do("GET", "row:a")
			w.RunFor(time.Second)
		}
		read(10*time.Second, `"v2"`)

		w.Origin.Fails = 1
		read(time.Minute, `"v2"`)
		w.RunFor(3 * time.Minute)
		assert.Equal(t, "-ORIGIN row:* is down: connection refused", c.Do("GET", "row:a").String())
	})
}

func TestNobodyWaitsForAnOriginThatIsDown(t *testing.T) { // origin:O12
	nodetest.Run(t, nodetest.Options{Node: maybeLogged, Seeds: 10, Settings: withOrigin("ttl 1h")}, func(t *testing.T, w *nodetest.World) {
		w.Origin.Slow = time.Second
		w.Origin.Fails = 1
		w.Origin.Change("row:a")
		c := w.Direct()
		for i := range 5 {
			c.Do("GET", fmt.Sprint("row:none", i))
		}
		get := func() string {
			w.RunFor(2 * time.Second)
			began := w.Elapsed()
			reply := c.Do("GET", "row:a").String()
			if strings.HasPrefix(reply, "-ORIGIN") {
				assert.Equal(t, began, w.Elapsed(), "the error must come at once")
			}
			return reply
		}
		for range 5 {
			assert.Equal(t, "-ORIGIN row:* is down: connection refused", get())
		}
		assert.Greater(t, w.Origin.Loads["row:none4"], 10, "the server must find out whether the origin works again")
		w.RunFor(time.Second)
		c.Do("GET", "row:")
		assert.Contains(t, get(), "-ORIGIN", "a load that does not reach the origin must not end the outage")
		w.Origin.Fails = 0
		assert.Equal(t, `"v1"`, get(), "the first client after the outage needs no second attempt")
	})
}

func TestWhatClientsDoDuringALoadCounts(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Node: maybeLogged, Seeds: 10, Settings: withOrigin("ttl 20s absent 1s")}, func(t *testing.T, w *nodetest.World) {
		w.Origin.Slow = time.Second
		w.Origin.Change("row:a")
		c := w.Direct()
		c.Do("GET", "row:a")
		for w.Origin.Loads["row:a"] < 2 { // the load before the value expires
			w.RunFor(100 * time.Millisecond)
			c.Do("GET", "row:a")
		}
		w.Origin.Change("row:a")
		c.Do("EXPIRE", "row:a", "1000")
		w.RunFor(5 * time.Second)
		assert.Equal(t, `:995`, c.Do("TTL", "row:a").String())

		c.Do("CLIENT", "PAUSE", "1000000", "WRITE")
		w.Origin.Change("row:b")
		assert.Equal(t, `"v1"`, c.Do("GET", "row:b").String())
		w.RunFor(2 * time.Second)
		assert.Equal(t, ":0", c.Do("EXISTS", "row:b").String(), "nothing may change during a pause")
		assert.Equal(t, `"v1"`, c.Do("GET", "row:b").String())
	})
}

func TestCommandsThatKeepAnExistingKeySeeTheRow(t *testing.T) { // origin:O15
	for _, tt := range []struct {
		command []string
		want    string
	}{
		{[]string{"COPY", "s", "row:a"}, ":0"},
		{[]string{"COPY", "s", "row:a", "REPLACE"}, ":1"},
		{[]string{"COPY", "s", "row:none"}, ":1"},
		{[]string{"RENAMENX", "s", "row:a"}, ":0"},
		{[]string{"MSETNX", "t", "x", "row:a", "x"}, ":0"},
		{[]string{"SETNX", "row:a", "x"}, ":0"},
		{[]string{"RESTORE", "row:a", "0", "x"}, "-BUSYKEY Target key name already exists."},
	} {
		nodetest.Run(t, nodetest.Options{Node: maybeLogged, Seeds: 2, Settings: withOrigin("ttl 1h")}, func(t *testing.T, w *nodetest.World) {
			w.Origin.Change("row:a")
			assert.Equal(t, []string{"+OK", tt.want}, w.Pipeline([]string{"SET", "s", "x"}, tt.command).Wait(), "%q", tt.command)
		})
	}
}

// A transaction for which a client waits runs as a whole, too.
func TestATransactionForAWaitingClientLoadsItsKeysFirst(t *testing.T) { // origin:O15, conv:B2
	nodetest.Run(t, nodetest.Options{Node: maybeLogged, Seeds: 10, Settings: withOrigin("ttl 1h")}, func(t *testing.T, w *nodetest.World) {
		w.Origin.Slow = 100 * time.Millisecond
		w.Origin.Change("row:a")
		worker := w.Pipeline([]string{"BLPOP", "jobs", "1"})
		w.RunFor(10 * time.Millisecond)
		both := w.Pipeline([]string{"MULTI"}, []string{"RPUSH", "jobs", "x"}, []string{"GET", "row:a"}, []string{"EXEC"})
		w.RunFor(10 * time.Millisecond)
		assert.Equal(t, []string{":0"}, w.Pipeline([]string{"EXISTS", "jobs"}).Wait(), "a half of the transaction has run")
		assert.Equal(t, `[:1 "v1"]`, both.Wait()[3])
		assert.Equal(t, []string{`["jobs" "x"]`}, worker.Wait())
	})
}

func TestAKeyThatIsWrittenAllTheTimeCanBeRead(t *testing.T) { // origin:O4
	nodetest.Run(t, nodetest.Options{Node: maybeLogged, Seeds: 20, Settings: withOrigin("ttl 1h absent 1h")}, func(t *testing.T, w *nodetest.World) {
		w.Origin.Slow = 40 * time.Millisecond
		rows := nodetest.NewRows(w)
		writer := rows.Writer("row:a", 5000)
		readers := []*nodetest.Peer{rows.Reader("1", 20, []string{"row:a"}), rows.Reader("2", 20, []string{"row:a"})}
		w.Await("the readers are done", time.Hour, func() bool { return readers[0].Done() && readers[1].Done() || writer.Done() })
		assert.Zero(t, rows.Down, "no client may get an error")
	})
}

func TestLoadedValuesWithoutRoomAreLimited(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Node: maybeLogged, Seeds: 4, SettingsOf: func(seed uint64) []string {
		timeout := []string{"10s", "100ms"}[seed%2]
		return append(withOrigin("ttl 1h absent 1h timeout "+timeout), "--maxmemory", "1mb", "--maxmemory-policy", "noeviction")
	}}, func(t *testing.T, w *nodetest.World) {
		w.Origin.Size = 4 << 20
		w.Origin.Slow = 10 * time.Millisecond
		var all []*nodetest.Pipeline
		for i := range 40 {
			w.Origin.Change(fmt.Sprint("row:", i))
		}
		w.Direct().Do("GET", "row:0")
		for i := range 40 {
			all = append(all, w.Pipeline([]string{"STRLEN", fmt.Sprint("row:", i)}))
		}
		most := 0
		w.Await("all clients have their replies", time.Minute, func() bool {
			n, done := w.Direct().Do("DBSIZE").Int, true
			most = max(most, int(n))
			for _, p := range all {
				done = done && len(p.Replies) == 1
			}
			return done
		})
		assert.LessOrEqual(t, most, 8, "they have 32 MB")
		replies := map[string]int{}
		for _, p := range all {
			replies[p.Replies[0]]++
		}
		if w.Config.Origins[0].Timeout < time.Second {
			assert.Positive(t, replies["-ORIGIN row:* is busy"])
			delete(replies, "-ORIGIN row:* is busy")
		}
		assert.Len(t, replies, 1)
		assert.Positive(t, replies[":4194304"])
	})
}

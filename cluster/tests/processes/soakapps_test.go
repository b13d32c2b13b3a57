//go:build processes && clients

package processes

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/postgres/pgtest"
	"duva/resp/proctest"
)

// These are the applications of BenchmarkSoak. A command without a reply may take effect or not, even after later ones.

const soakProducts = 1000

var countProducts = strings.Fields("FT.SEARCH shop @kind:{product} LIMIT 0 0")

// paced returns a step that runs some twenty times a second.
func paced(step soakStep) soakStep {
	return func(c *proctest.Client, n int) error {
		pause(rand.N(100 * time.Millisecond))
		return step(c, n)
	}
}

// catalogue renames products. A search finds each by its new name, and never misses one.
func (s *soak) catalogue() *soakApp {
	app, version := &soakApp{name: "searches"}, 0
	rename := func() (write []string, key, name string) {
		version++
		key, name = fmt.Sprint("doc:product", version%soakProducts), fmt.Sprint("model", version)
		return []string{"HSET", key, "kind", "product", "title", name, "price", strconv.Itoa(version)}, key, name
	}
	setUp := [][]string{strings.Fields("FT.CREATE shop PREFIX 1 doc: SCHEMA kind TAG title TEXT price NUMERIC")}
	for range soakProducts {
		write, _, _ := rename()
		setUp = append(setUp, write)
	}
	_, err := sendPipeline(s.connect(), setUp...)
	require.NoError(s, err)
	app.clients = []soakStep{paced(func(c *proctest.Client, _ int) error {
		write, key, name := rename()
		got, err := sendPipeline(c, write, []string{"FT.SEARCH", "shop", name, "NOCONTENT"}, countProducts)
		if err != nil {
			return err
		}
		if !slices.Equal(textsOf(got[1])[1:], []string{key}) || got[2].List[0].Int != soakProducts {
			return fmt.Errorf("after %q, the searches return %v", write, got[1:])
		}
		app.checks.Add(1)
		return nil
	})}
	return app
}

// pages keeps the memory full of indexed hashes with a TTL. No write is refused, and a page is whole or absent.
func (s *soak) pages() *soakApp {
	app, last := &soakApp{name: "pages"}, 0
	key := func(n int) string { return fmt.Sprint("doc:page", n) }
	body := func(n int) string { return strings.Repeat(fmt.Sprintf("%09d ", n), 5<<(n%9)) }
	step := func(c *proctest.Client, _ int) error {
		var writes [][]string
		for range 10 {
			last++
			writes = append(writes, []string{"HSET", key(last), "title", fmt.Sprint("page", last), "body", body(last)},
				[]string{"EXPIRE", key(last), strconv.Itoa(1 + rand.N(1000))})
		}
		if _, err := sendTransaction(c, writes...); err != nil {
			return err
		}
		old := last - rand.N(min(last, 40_000))
		got, err := c.Do("HGET", key(old), "body")
		if err != nil || got.Null {
			return err
		}
		if string(got.Text) != body(old) {
			return fmt.Errorf("%s has %d bytes that begin with %.40q", key(old), len(got.Text), got.Text)
		}
		app.checks.Add(1)
		return nil
	}
	for c := s.connect(); s.metric("redis_evicted_keys_total") == 0; {
		for n := range 100 {
			require.NoError(s, step(c, n))
		}
	}
	app.clients = []soakStep{paced(step)}
	return app
}

// jobs is a reliable queue. Each acknowledged job is completed exactly once, and has its data.
func (s *soak) jobs() *soakApp {
	const complete = `
		if redis.call('LREM', 'active', 1, ARGV[1]) == 0 then return 0 end
		assert(redis.call('DEL', 'job:' .. ARGV[1]) == 1, 'the job has no data')
		assert(redis.call('SETBIT', 'completed', ARGV[1], 1) == 0, 'the job runs twice')
		return 1`
	app, last := &soakApp{name: "jobs"}, 0
	var acknowledged []int
	produce := func(c *proctest.Client, _ int) error {
		last++
		id := strconv.Itoa(last)
		_, err := sendTransaction(c, []string{"HSET", "job:" + id, "task", "mail"}, []string{"LPUSH", "waiting", id})
		if err == nil {
			acknowledged = append(acknowledged, last)
		}
		return err
	}
	work := func(c *proctest.Client, _ int) error { // it also completes the jobs of interrupted workers
		got, err := sendPipeline(c,
			strings.Fields("BLMOVE waiting active RIGHT LEFT 1"), strings.Fields("LRANGE active 0 -1"))
		if err != nil {
			return err
		}
		for _, id := range textsOf(got[1]) {
			completed, err := c.Do("EVAL", complete, "0", id)
			if err != nil {
				return err
			}
			app.checks.Add(completed.Int)
		}
		return nil
	}
	app.clients = []soakStep{paced(produce), work, work, work}
	app.finally = func(c *proctest.Client) {
		for before := int64(-1); before != app.checks.Load(); {
			before = app.checks.Load()
			require.NoError(s, work(c, 0))
		}
		assert.Empty(s, s.missingBits(c, "completed", acknowledged), "these jobs are lost")
	}
	return app
}

// missingBits returns the offsets at which a bitmap has no bit.
func (s *soak) missingBits(c *proctest.Client, key string, offsets []int) []int {
	bits, err := c.Do("GET", key)
	require.NoError(s, err)
	isSet := func(at int) bool { return at/8 < len(bits.Text) && bits.Text[at/8]&(0x80>>(at%8)) != 0 }
	return slices.DeleteFunc(slices.Clone(offsets), isSet)
}

// ledger sets a new bit with each write. No acknowledged one is ever missing, and in the end each node has all.
func (s *soak) ledger() *soakApp {
	app, acknowledged := &soakApp{name: "writes"}, make([][]int, 3) // the offsets, by client
	key := func(client int) string { return fmt.Sprint("ledger", client) }
	for i := range acknowledged {
		last := 0
		app.clients = append(app.clients, paced(func(c *proctest.Client, _ int) error {
			last++
			if _, err := c.Do("SETBIT", key(i), strconv.Itoa(last), "1"); err != nil {
				return err
			}
			acknowledged[i] = append(acknowledged[i], last)
			app.checks.Add(1)
			count, err := c.Do("BITCOUNT", key(i))
			if err == nil && int(count.Int) < len(acknowledged[i]) {
				return fmt.Errorf("%s has %d of %d acknowledged writes", key(i), count.Int, len(acknowledged[i]))
			}
			return err
		}))
	}
	app.finally = func(*proctest.Client) {
		for node, address := range s.addresses {
			c := proctest.Connect(s, "tcp", address)
			for i, offsets := range acknowledged {
				assert.Empty(s, s.missingBits(c, key(i), offsets), "node %d has lost these writes to %s", node, key(i))
			}
		}
	}
	return app
}

// limiter is a sliding window. No second has more permits than the limit.
func (s *soak) limiter() *soakApp {
	const limit, ask = 10, `
		local time = redis.call('TIME')
		local micros = string.format('%06d', time[2])
		redis.call('ZREMRANGEBYSCORE', KEYS[1], 0, (time[1] - 1) .. micros)
		if redis.call('ZCARD', KEYS[1]) >= tonumber(ARGV[1]) then return false end
		redis.call('ZADD', KEYS[1], time[1] .. micros, time[1] .. micros)
		return time[1] .. micros`
	app, permits := &soakApp{name: "permits"}, make([][]int, 3) // their times, by client
	for i := range permits {
		app.clients = append(app.clients, paced(func(c *proctest.Client, _ int) error {
			got, err := c.Do("EVAL", ask, "1", "window", strconv.Itoa(limit))
			if err == nil && !got.Null {
				permits[i] = append(permits[i], integerOf(got))
				app.checks.Add(1)
			}
			return err
		}))
	}
	app.finally = func(*proctest.Client) {
		all := slices.Sorted(slices.Values(slices.Concat(permits...)))
		for i := limit; i < len(all); i++ {
			require.GreaterOrEqual(s, all[i]-all[i-limit], 1_000_000, "too many permits: %v", all[i-limit:i+1])
		}
	}
	return app
}

// lock has one owner at a time. A second owner would replace the token of the first.
func (s *soak) lock() *soakApp {
	const release = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0"
	const ttl, lease = "5", 4500 * time.Millisecond // a cluster may expire a key half a second early
	app := &soakApp{name: "locks"}
	step := paced(func(c *proctest.Client, _ int) error {
		token, until := fmt.Sprint(rand.Uint64()), time.Now().Add(lease)
		if got, err := c.Do("SET", "lock", token, "NX", "EX", ttl); err != nil || got.Null {
			return err
		}
		pause(50 * time.Millisecond)
		released, err := c.Do("EVAL", release, "1", "lock", token)
		if err != nil || time.Now().After(until) {
			return err
		}
		if released.Int != 1 {
			return fmt.Errorf("the owner has lost the lock %v before the end of its lease", time.Until(until))
		}
		app.checks.Add(1)
		return nil
	})
	app.clients = []soakStep{step, step, step}
	return app
}

// news has subscribers. While one is connected, it gets the messages of a publisher's connection once and in order.
func (s *soak) news() *soakApp {
	app, connection := &soakApp{name: "messages"}, 0
	app.clients = []soakStep{paced(func(c *proctest.Client, n int) error {
		if n == 0 {
			connection++
		}
		_, err := c.Do("PUBLISH", "news", fmt.Sprint(connection, n))
		return err
	})}
	for range 6 {
		last := map[int]int{} // by connection of the publisher
		app.clients = append(app.clients, func(c *proctest.Client, n int) error {
			if n == 0 {
				clear(last)
				_, err := c.Do("SUBSCRIBE", "news")
				return err
			}
			message, err := c.Receive()
			if err != nil {
				return err
			}
			var from, number int
			_, err = fmt.Sscan(string(message.List[2].Text), &from, &number)
			if before, ok := last[from]; err != nil || ok && number != before+1 {
				return fmt.Errorf("%v follows number %d", message, before)
			}
			last[from] = number
			app.checks.Add(1)
			return nil
		})
	}
	return app
}

// rows updates cached rows in the database. After ORIGIN SYNC, the cache has the new one.
func (s *soak) rows(db *pgtest.Server) *soakApp {
	app := &soakApp{name: "rows"}
	increment, end := counterSession(s, db)
	s.Cleanup(end)
	app.clients = []soakStep{paced(func(c *proctest.Client, n int) error {
		id := rand.N(100)
		key, want := fmt.Sprint("n:", id), increment(id)
		got, err := sendPipeline(c, []string{"ORIGIN", "SYNC", "30000", key}[:3+n%2], []string{"GET", key})
		if err != nil {
			return err
		}
		if string(got[1].Text) != want {
			return fmt.Errorf("the database has %s, but the cache has %v", want, got[1])
		}
		app.checks.Add(1)
		return nil
	})}
	app.finally = func(*proctest.Client) {
		assert.Equal(s, "t", db.SQL("SELECT count(*) <= 3 FROM pg_replication_slots"), "a slot has outlived its node")
	}
	return app
}

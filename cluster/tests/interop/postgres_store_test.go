//go:build interop

package interop

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/cluster/origin/postgres/pgtest"
	"duva/config"
)

// openWriter opens an origin that accepts writes.
func openWriter(t testing.TB, line config.Origin) origin.Origin {
	line.Through = true
	return openOrigin(t, line)
}

// store stores a batch and returns the index of the refused write and the error.
func store(o origin.Origin, outbox string, from, to uint64, writes ...origin.Write) (refused int, err error) {
	done := make(chan struct{})
	o.Store(outbox, from, to, writes, func(n int, e error) {
		refused, err = n, e
		close(done)
	})
	<-done
	return refused, err
}

func set(value string, stars ...string) origin.Write {
	return origin.Write{Key: keyOf(stars...), Value: []byte(value)}
}

func del(stars ...string) origin.Write { return origin.Write{Key: keyOf(stars...), Delete: true} }

func TestPostgresStoresTheFieldsOfNewColumns(t *testing.T) { // origin:O5
	s := pgtest.Start(t)
	s.SQL("CREATE TABLE t (id int PRIMARY KEY, a text)")
	o := openWriter(t, config.Origin{URL: s.URL(""), Table: "t"})
	_, err := store(o, "t", 0, 1, set(`{"a":"x"}`, "1"))
	require.NoError(t, err)
	s.SQL("ALTER TABLE t ADD b text")
	_, err = store(o, "t", 1, 2, set(`{"a":"x","b":"y"}`, "1"))
	require.NoError(t, err)
	assert.Equal(t, "1|x|y", s.SQL("SELECT * FROM t"))
}

func TestPostgresLoadsNeedNoRightToWrite(t *testing.T) {
	s := pgtest.Start(t)
	s.SQL(`
		REVOKE CREATE ON SCHEMA public FROM PUBLIC;
		CREATE USER app PASSWORD 'secret';
		CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1); GRANT SELECT ON t TO app`)
	o := openWriter(t, config.Origin{URL: strings.Replace(s.URL(""), "postgres:secret", "app:secret", 1), Table: "t"})
	assert.Equal(t, "1", loadAll(o, keyOf("1"))[0].String())
}

func TestPostgresStoresRows(t *testing.T) {
	s := pgtest.Start(t)
	s.SQL(`
		CREATE TABLE users (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, name text UNIQUE, age int DEFAULT 7, twice int GENERATED ALWAYS AS (age * 2) STORED);
		CREATE TABLE sessions (a text, b text, "Da""ta" text, expires_at timestamptz, PRIMARY KEY (b, a))`)
	o := openWriter(t, config.Origin{URL: s.URL(""), Table: "users"})
	rows := func() string { return s.SQL("SELECT * FROM users ORDER BY id") }
	refused, err := store(o, "users", 0, 3, set(`{"id":1,"name":"Ada","age":36,"twice":0}`, "1"), set(`{"name":"Bob","age":5}`, "2"), set(`{"name":"Eve"}`, "3"))
	require.NoError(t, err)
	assert.Equal(t, -1, refused)
	assert.Equal(t, "1|Ada|36|72\n2|Bob|5|10\n3|Eve|7|14", rows())
	_, err = store(o, "users", 3, 5, set(`{"name":"Zoe"}`, "2"), del("3"))
	require.NoError(t, err)
	want := "1|Ada|36|72\n2|Zoe|5|10"
	assert.Equal(t, want, rows())

	for _, tt := range []struct {
		write  origin.Write
		reason string
	}{
		{set(`{"name":"Ada"}`, "4"), `duplicate key value violates unique constraint "users_name_key"`},
		{set(`{"id":5}`, "4"), "the value has another primary key than the key, or the key has another form than the column"},
		{set(`{}`, "04"), "the value has another primary key than the key, or the key has another form than the column"},
		{set(`{}`, "x"), `invalid input syntax for type integer: "x"`},
		{set(`{"age":"old"}`, "4"), `invalid input syntax for type integer: "old"`},
		{set(`text`, "4"), "the value is no JSON object with the columns of the table users"},
		{set(`7`, "4"), "the value is no JSON object with the columns of the table users"},
		{set(`{"nmae":"Ada"}`, "4"), `the table users has no column "nmae"`},
		{origin.Write{Key: keyOf("4"), Fields: [][]byte{[]byte("a"), []byte("b")}}, "the keys of this line are JSON objects; with the option as hash they are hashes"},
	} {
		refused, err := store(o, "users", 5, 8, set(`{"name":"new"}`, "9"), tt.write, del("1"))
		assert.Equal(t, origin.Refused{Reason: tt.reason}, err)
		assert.Equal(t, 1, refused)
		assert.Equal(t, want, rows(), "a refused batch must change nothing")
	}

	for _, from := range []uint64{0, 3, 4, 6} {
		_, err = store(o, "users", from, from+1, del("1"))
		if from == 4 {
			assert.NoError(t, err, "this batch was stored before")
		} else {
			assert.Equal(t, origin.Elsewhere{Last: 5}, err)
		}
		assert.Equal(t, want, rows(), "each write must be stored once")
	}
	s.Restart()
	_, err = store(o, "users", 5, 6, del("2"))
	assert.NoError(t, err)
	assert.Equal(t, "1|Ada|36|72", rows())

	o = openWriter(t, config.Origin{URL: s.URL(""), Table: "sessions", As: "hash", Expires: "expires_at", Pattern: "s:*:*"})
	w := origin.Write{Key: keyOf("x", "y"), Fields: [][]byte{[]byte(`Da"ta`), []byte(`a"\,{}' b`)}, TTL: time.Hour}
	_, err = store(o, "sessions", 0, 1, w)
	require.NoError(t, err)
	assert.Equal(t, `y|x|a"\,{}' b|t`, s.SQL(`SELECT a, b, "Da""ta", expires_at BETWEEN now() + '59 min' AND now() + '61 min' FROM sessions`))
	got := loadAll(o, keyOf("x", "y"))[0]
	assert.Equal(t, `["a" "y" "b" "x" "Da\"ta" "a\"\\,{}' b"]`, got.String())
	w.TTL = 0
	_, err = store(o, "sessions", 1, 2, w)
	require.NoError(t, err)
	assert.Zero(t, loadAll(o, keyOf("x", "y"))[0].found.TTL)
	w.Key = keyOf(strings.Repeat("x", 1_000_000), "y")
	_, err = store(o, "sessions", 2, 3, w)
	assert.ErrorContains(t, err, "index row")
	assert.False(t, origin.IsOutage(err), "a long key must not hold up all other writes")

	o = openWriter(t, config.Origin{URL: s.URL(""), Pattern: "n:*", Get: "SELECT age FROM users WHERE name = $1",
		Set: "INSERT INTO users (name, age) VALUES ($1, $2) ON CONFLICT (name) DO UPDATE SET age = $2 RETURNING age", Del: "DELETE FROM users WHERE name = $1"})
	_, err = store(o, "names", 0, 3, set("1", "Ada"), set("2", "Bo"), del("Ada"))
	require.NoError(t, err)
	assert.Equal(t, "Bo|2|4", s.SQL("SELECT name, age, twice FROM users"))
	assert.Equal(t, "2", loadAll(o, keyOf("Bo"))[0].String())
}

func BenchmarkPostgresStores(b *testing.B) {
	s := pgtest.Start(b, "fsync = on")
	s.SQL("CREATE TABLE kv (id int PRIMARY KEY, v text)")
	for _, size := range []int{1, 16, 256} {
		b.Run(fmt.Sprint("writes=", size), func(b *testing.B) {
			done := make(chan error)
			for outbox := range 4 {
				name := fmt.Sprint(outbox, " ", size)
				o := openWriter(b, config.Origin{URL: s.URL(""), Table: "kv", Connections: 1})
				writes := make([]origin.Write, size)
				go func() {
					var err error
					at := uint64(0)
					_, err = store(o, name, 0, 0)
					if e, ok := err.(origin.Elsewhere); ok {
						at, err = e.Last, nil
					}
					for n := 0; n < b.N/4 && err == nil; n += size {
						for i := range writes {
							writes[i] = set(`{"v":"a value"}`, fmt.Sprint((n+i)%100_000*4+outbox))
						}
						_, err = store(o, name, at, at+uint64(size), writes...)
						at += uint64(size)
					}
					done <- err
				}()
			}
			for range 4 {
				require.NoError(b, <-done)
			}
			b.ReportMetric(float64(b.N)/b.Elapsed().Seconds(), "writes/s")
		})
	}
}

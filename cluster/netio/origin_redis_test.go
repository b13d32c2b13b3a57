package netio

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/config"
	"duva/resp"
)

func TestKeysOfAnOldServerAreLoaded(t *testing.T) {
	old := startNode(t, "tcp", "--requirepass", "old secret")
	p := old.dial()
	for _, command := range []string{
		"AUTH|old secret", "SET|text|other", "SELECT|3", "SET|text|hello", "SET|number|41", "SET|soon|x|PX|4102444800000", "SET|\x00\r\n|binary", "RPUSH|list|a|b|c", "SADD|set|1|2",
		"HSET|hash|f|v", "ZADD|sorted|1.5|m", "SET|large|" + strings.Repeat("0123456789abcdef", 20_000),
	} {
		assert.NotContains(t, p.do(strings.Split(command, "|")...), "-", "%.40q", command)
	}
	now := startNode(t, "tcp", "--origin", "*", "redis://:old%20secret@"+old.addr.String()+"/3", "timeout", "1m")
	q := now.dial()
	for _, command := range []string{
		"GET|text", "GET|none", "LRANGE|list|0|-1", "SMEMBERS|set", "HGETALL|hash", "ZRANGE|sorted|0|-1|WITHSCORES", "GET|soon", "PEXPIRETIME|text", "GET|\x00\r\n", "GET|large", "MGET|text|none|number|large", "LPUSH|text|x",
	} {
		args := strings.Split(command, "|")
		assert.Equal(t, p.do(args...), q.do(args...), "%q", command)
	}
	left, _, err := resp.Decode([]byte(q.do("PTTL", "soon")))
	require.NoError(t, err)
	assert.InDelta(t, 4102444800000, left.Int, 60_000, "a key must keep its lifetime")
	assert.Equal(t, ":42\r\n", q.do("INCR", "number"))
	assert.Equal(t, bulk("41"), p.do("GET", "number"), "a command here must change nothing there")
}

func TestRedisFailuresHaveReasons(t *testing.T) {
	old := startNode(t, "tcp", "--requirepass", "secret")
	at := old.addr.String()
	old.dial().do("AUTH", "secret")
	for url, want := range map[string]string{
		"redis://:wrong@" + at:          "WRONGPASS invalid username-password pair or user is disabled.",
		"redis://" + at:                 "NOAUTH Authentication required.",
		"redis://:secret@" + at + "/77": "ERR DB index is out of range",
		"redis://:secret@127.0.0.1:1":   "connection refused",
	} {
		err := loadError(t, "* "+url+" timeout 1m", "a")
		assert.EqualError(t, err, want, url)
		assert.True(t, origin.IsOutage(err), url)
	}
}

func TestRedisOriginsUseTLS(t *testing.T) {
	old := startNode(t, "tls")
	old.ask("SET", "a", "x")
	f := newTLSFiles(t)
	own := "&cert=" + f.cert + "&key=" + f.key
	for parameters, want := range map[string]string{
		"?" + own: "unknown authority", "?cacert=" + f.roots: "certificate required", "?cacert=" + f.roots + own: "", "?insecure=yes" + own: "",
	} {
		err := loadError(t, "* rediss://"+old.addr.String()+parameters+" timeout 1m", "a")
		if want == "" {
			assert.NoError(t, err, parameters)
		} else {
			assert.ErrorContains(t, err, want, parameters)
		}
	}
}

func TestChangesInAnOldServerAreSeen(t *testing.T) { // origin:O17
	old := startNode(t, "tcp")
	now := startNode(t, "tcp", "--origin", "user:*", "redis://"+old.addr.String(), "follow", "yes", "timeout", "1m")
	now.until("notices", func() bool { return strings.Contains(now.ask("ORIGIN", "LIST"), " up  ") })
	for i := range 20 {
		value := strings.Repeat("x", i)
		old.ask("SET", "user:1", value)
		now.until("the new value", func() bool { return now.ask("GET", "user:1") == bulk(value) })
	}
	old.ask("FLUSHALL")
	now.until("no value", func() bool { return now.ask("GET", "user:1") == "$-1\r\n" })
}

func TestWritesAreInTheOldServerBeforeTheirReply(t *testing.T) { // origin:O18
	for _, follow := range []string{"no", "yes"} {
		old := startNode(t, "tcp")
		old.ask("SET", "soon", "1", "EX", "1000")
		old.ask("RPUSH", "old", "a", "b")
		now := startNode(t, "tcp", "--origin", "*", "redis://"+old.addr.String(), "write", "through", "follow", follow, "timeout", "1m")
		if follow == "yes" {
			now.until("notices", func() bool { return strings.Contains(now.ask("ORIGIN", "LIST"), " up  ") })
		}
		p, q := old.dial(), now.dial()
		for _, tt := range []struct{ write, want, read string }{
			{"SET|text|hello", "+OK\r\n", "GET|text"},
			{"APPEND|text| world", ":11\r\n", "GET|text"},
			{"SET|text|brief|PXAT|4102444800000", "+OK\r\n", "EXPIRETIME|text"},
			{"PERSIST|text", ":1\r\n", "TTL|text"},
			{"INCR|soon", ":2\r\n", "GET|soon"},
			{"EXISTS|old|none", ":1\r\n", "EXISTS|old"},
			{"PEXPIREAT|old|4102444800000", ":1\r\n", "EXPIRETIME|old"},
			{"RPUSH|old|c", ":3\r\n", "LRANGE|old|0|-1"},
			{"RPUSH|old|d", ":4\r\n", "EXPIRETIME|old"},
			{"SADD|set|1|2|x", ":3\r\n", "SCARD|set"},
			{"HSET|hash|f|v", ":1\r\n", "HGETALL|hash"},
			{"ZADD|sorted|1.5|m|2|n", ":2\r\n", "ZRANGE|sorted|0|-1|WITHSCORES"},
			{"LPOP|old", "$1\r\na\r\n", "LRANGE|old|0|-1"},
			{"BLPOP|old|0", "*2\r\n$3\r\nold\r\n$1\r\nb\r\n", "LRANGE|old|0|-1"},
			{"GETEX|text|PXAT|4102444900000", bulk("brief"), "EXPIRETIME|text"},
			{"EXPIRE|hash|-1", ":1\r\n", "EXISTS|hash"},
			{"DEL|set", ":1\r\n", "EXISTS|set"},
			{"SET|\x00\r\n|binary", "+OK\r\n", "GET|\x00\r\n"},
			{"MSET|{a}1|x|{a}2|y", "+OK\r\n", "MGET|{a}1|{a}2"},
		} {
			require.Equal(t, tt.want, q.do(strings.Split(tt.write, "|")...), "%q", tt.write)
			read := strings.Split(tt.read, "|")
			assert.Equal(t, p.do(read...), q.do(read...), "%q, then %q", tt.write, tt.read)
		}
		left, _, err := resp.Decode([]byte(p.do("TTL", "soon")))
		require.NoError(t, err)
		assert.InDelta(t, 1000, left.Int, 60, "INCR must not change the lifetime")
		assert.Equal(t, p.do("DBSIZE"), q.do("DBSIZE"), "a server that follows the other one must not forget what it has written itself")
	}
}

// loadError opens an origin with the settings in a line, loads a key and returns the error.
func loadError(t *testing.T, line, key string) error {
	cfg, err := config.Load([]string{"--origin " + line}, nil, nil)
	require.NoError(t, err)
	all, err := OpenOrigins(cfg.Origins)
	require.NoError(t, err)
	defer all[0].Close()
	stars, ok := origin.NewPattern(cfg.Origins[0].Pattern).Match(nil, []byte(key))
	require.True(t, ok)
	result := make(chan error, 1)
	all[0].Load(origin.Key{Name: []byte(key), Stars: stars}, func(_ origin.Found, err error) { result <- err })
	return <-result
}

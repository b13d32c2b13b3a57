//go:build interop

package interop

import (
	"flag"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
)

var movedKeys = flag.Int("moved.keys", 5000, "the number of keys that TestARunningRedisMovesHereWithoutAStop moves")

// application is a client that uses keys of all types, and moves from one server to another.
type application struct {
	name   string
	server atomic.Pointer[testClient]
	rounds atomic.Int64
	stop   atomic.Bool
	done   chan struct{}
}

// run sends commands until stop is set. Each reply depends on the commands before it, whichever server had them.
func (a *application) run(t *testing.T) {
	defer close(a.done)
	key := func(name string) string { return a.name + ":" + name }
	for n := int(a.rounds.Load()) + 1; !a.stop.Load() && !t.Failed(); n++ {
		p := a.server.Load()
		element, number := fmt.Sprint("element ", n), fmt.Sprintf(":%d\r\n", n)
		for _, tt := range []struct {
			want    string
			command []string
		}{
			{number, []string{"INCR", key("counter")}},
			{"+OK\r\n", []string{"SET", key(fmt.Sprint("text:", n%50)), element, "EX", "10000"}},
			{bulk(element), []string{"GET", key(fmt.Sprint("text:", n%50))}},
			{":1\r\n", []string{"PERSIST", key(fmt.Sprint("text:", n%50))}},
			{fmt.Sprintf(":%d\r\n", min(n, 11)), []string{"RPUSH", key("list"), element}},
			{"+OK\r\n", []string{"LTRIM", key("list"), "-10", "-1"}},
			{":1\r\n", []string{"SADD", key("set"), element}},
			{number, []string{"HINCRBY", key("hash"), "field", "1"}},
			{bulk(fmt.Sprint(n)), []string{"ZINCRBY", key("sorted"), "1", "member"}},
			{":1\r\n", []string{"EXPIRE", key("sorted"), "10000"}},
			{":1\r\n", []string{"EXISTS", key("set")}},
			{":1\r\n", []string{"SETNX", key("deleted"), "x"}},
			{":1\r\n", []string{"DEL", key("deleted")}},
		} {
			if !assert.Equal(t, tt.want, p.do(tt.command...), "%q", tt.command) {
				return
			}
		}
		a.rounds.Store(int64(n))
	}
}

func TestARunningRedisMovesHereWithoutAStop(t *testing.T) { // origin:O18
	for _, log := range []string{"no", "yes"} {
		t.Run("appendonly "+log, func(t *testing.T) { moveFromRedis(t, log) })
	}
}

func moveFromRedis(t *testing.T, log string) {
	redis, address := oldRedis(t)
	redis.pipeline(*movedKeys, func(i int) string {
		key := fmt.Sprint("key:", i)
		switch i % 5 {
		case 0:
			return request("RPUSH", key, "a", fmt.Sprint(i))
		case 1:
			return request("SADD", key, "a", fmt.Sprint(i))
		case 2:
			return request("HSET", key, "a", fmt.Sprint(i))
		case 3:
			return request("ZADD", key, "1.5", fmt.Sprint(i))
		}
		return request("SET", key, fmt.Sprint("value ", i), "EX", "100000")
	})
	now := startProcess(t, "--enable-debug-command", "yes", "--appendonly", log, "--origin", "*", "redis://"+address, "write", "through", "follow", "yes", "timeout", "1m")
	now.until("notices", func() bool { return strings.Contains(now.ask("ORIGIN", "LIST"), " up  ") })

	var all []*application
	start := func() {
		for _, a := range all {
			a.stop.Store(false)
			a.done = make(chan struct{})
			go a.run(t)
		}
	}
	stop := func() {
		for _, a := range all {
			a.stop.Store(true)
			<-a.done
		}
	}
	more := func() { // until each application has used its server
		for _, a := range all {
			before := a.rounds.Load()
			now.until("further rounds", func() bool { return t.Failed() || a.rounds.Load() > before+3 })
		}
	}
	for i := range 4 {
		a := &application{name: fmt.Sprint("application:", i)}
		a.server.Store(dial(t, "unix", redis.RemoteAddr().String()))
		all = append(all, a)
	}
	start()
	more()
	for _, a := range all {
		a.server.Store(now.dial())
		more()
	}
	p := now.dial()
	loaded := p.do("ORIGIN", "FILL", "*")
	assert.Greater(t, decoded(loaded).Int, int64(*movedKeys/2), loaded)
	more()
	stop() // FILL counts a key that a client sets and deletes meanwhile
	assert.Equal(t, ":0\r\n", p.do("ORIGIN", "FILL", "*"), "the cache must have kept all keys while clients wrote")
	assert.Equal(t, redis.do("DBSIZE"), p.do("DBSIZE"))
	digest := redis.do("DEBUG", "DIGEST")
	assert.Equal(t, digest, p.do("DEBUG", "DIGEST"))

	start()
	more()
	assert.Equal(t, "+OK\r\n", p.do("ORIGIN", "REMOVE", "*"))
	assert.Equal(t, "*0\r\n", p.do("ORIGIN", "LIST"))
	more()
	stop()
	for _, a := range all { // the line may have been removed between SETNX and DEL
		redis.do("DEL", a.name+":deleted")
	}
	assert.Equal(t, redis.do("DBSIZE"), p.do("DBSIZE"))
	assert.NotEqual(t, redis.do("DEBUG", "DIGEST"), p.do("DEBUG", "DIGEST"), "the old server must not have the last writes")
}

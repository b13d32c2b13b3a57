package node_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node/nodetest"
)

// The wall clock steps by an hour. This must change only dates: the deadlines of keys and the times that commands
// show. Durations use a monotonic clock.
func TestStepOfTheWallClockChangesNoDuration(t *testing.T) {
	o := nodetest.Options{Seeds: 2, Settings: []string{"--timeout", "600", "--save", "10 1", "--client-output-buffer-limit", "normal 0 1kb 60"}}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		step := time.Hour
		if w.Seed()%2 == 0 {
			step = -time.Hour
		}
		idle, me := w.Direct(), w.Direct()
		defer idle.Close()
		defer me.Close()
		slow := w.Node.Connect("10.0.0.9:1", "10.0.0.2:7000")
		slow.Open()
		defer slow.Close()
		slow.Push(make([]byte, 2000))
		idle.Do("PING")
		me.Do("SET", "day", "v", "EX", "86400")
		w.RunFor(3 * time.Second)
		w.World.Node("node").Ahead += step
		me.Do("PING")
		w.RunFor(2 * time.Second)

		facts := me.Text("INFO", "everything")
		assert.Equal(t, 5, fact(t, facts, "uptime_in_seconds"))
		assert.Equal(t, 0, fact(t, facts, "rdb_saves"))
		assert.Empty(t, slow.DisconnectReason(), "the soft limit allows 60 seconds")
		assert.Greater(t, fact(t, facts, "instantaneous_ops_per_sec"), -1)
		assert.InDelta(t, 86395-step.Seconds(), me.Int("TTL", "day"), 1, "a deadline is a date, so it follows the wall clock")
		clients := me.Text("CLIENT", "LIST")
		assert.Equal(t, 3, strings.Count(clients, " age=5 "), clients)
		assert.Equal(t, 2, strings.Count(clients, " idle=5 "), clients)
		assert.EqualValues(t, 0, me.Int("CLIENT", "KILL", "MAXAGE", "6", "SKIPME", "no"))

		w.RunFor(7 * time.Second)
		facts = me.Text("INFO", "persistence")
		assert.Equal(t, 1, fact(t, facts, "rdb_saves"), "the save point is reached after 10 seconds")
		assert.Equal(t, 0, fact(t, facts, "rdb_last_bgsave_time_sec"))
		assert.Equal(t, w.Now().Add(step).Unix()-1, me.Int("LASTSAVE"), "LASTSAVE returns a date, which follows the wall clock")
		w.RunFor(50 * time.Second)
		assert.NotEmpty(t, slow.DisconnectReason(), "the 60 seconds of the soft limit are over")
		w.RunFor(5 * time.Minute)
		me.Do("PING")
		w.RunFor(5 * time.Minute)
		assert.EqualValues(t, 1, strings.Count(me.Text("CLIENT", "LIST"), "\n"), "the timeout has closed the other connection")
	})
}

// After a suspension of the process or the machine, clients may have sent input that the node has not read yet.
func TestTimeoutExcludesSuspensionOfTheServer(t *testing.T) {
	o := nodetest.Options{Seeds: 2, Settings: []string{"--timeout", "2"}}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		c := w.Node.Connect("10.0.0.9:1", "10.0.0.2:7000")
		c.Open()
		defer c.Close()
		w.RunFor(1100 * time.Millisecond)
		w.World.Node("node").Pause(4 * time.Second)
		w.RunFor(4500 * time.Millisecond)
		assert.Empty(t, c.DisconnectReason())
		w.RunFor(2 * time.Second)
		assert.Equal(t, "idle for longer than the timeout", c.DisconnectReason())
	})
}

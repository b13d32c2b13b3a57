package node_test

// Simulations of commands for operators: statistics, SLOWLOG, CLIENT KILL, log lines.

import (
	"bytes"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/actor"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
)

func TestCommandsOfAllActorsAreCounted(t *testing.T) { // seed:C10
	late := func(owner int) time.Duration { return time.Duration(owner) * time.Millisecond }
	o := nodetest.Options{Settings: []string{"--requirepass", "p"}, Node: fakes(node.Fakes{Late: late}), Seeds: 20}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		one := w.Pipeline(words("GET a"), words("AUTH p"), words("MSET a 1 b 2 c 3 d 4"), words("GET a"), words("GET b"), words("INCR c"), words("PING"), words("KEYS *"),
			words("SET d x"), words("INCR d"), words("GET"), words("DBSIZE"))
		one.Wait()
		info := w.Pipeline(words("AUTH p"), words("INFO commandstats errorstats"), words("CONFIG RESETSTAT"), words("INFO commandstats errorstats"))
		info.Wait()
		lines := func(reply string) string {
			text := regexp.MustCompile(`cmdstat_(\S+?):calls=(\d+),\S+?rejected_calls=(\d+),failed_calls=(\d+)|errorstat_(\w+):count=(\d+)`).FindAllStringSubmatch(reply, -1)
			var all []string
			for _, m := range text {
				all = append(all, strings.Trim(strings.Join(m[1:], " "), " "))
			}
			return strings.Join(all, ", ")
		}
		assert.ElementsMatch(t, strings.Split("get 2 2 0, auth 2 0 0, mset 1 0 0, set 1 0 0, incr 2 0 1, ping 1 0 0, keys 1 0 0, dbsize 1 0 0, ERR 2, NOAUTH 1", ", "),
			strings.Split(lines(info.Replies[1]), ", "))
		assert.Equal(t, "config|resetstat 1 0 0", lines(info.Replies[3]))
	})
}

func TestSlowlogHidesASecretAfterATypingError(t *testing.T) {
	o := nodetest.Options{Settings: []string{"--slowlog-log-slower-than", "0"}, Seeds: 1}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		defer d.Close()
		logged := map[string]string{
			"CONFIG SET requirpass pw":               `["CONFIG" "SET" "(redacted)" "(redacted)"]`,
			"CONFIG SET requirepass pw1 pw2":         `["CONFIG" "SET" "requirepass" "(redacted)" "(redacted)"]`,
			"CONFIG SET TimeOut 0 lua-time-limit 10": `["CONFIG" "SET" "TimeOut" "0" "lua-time-limit" "10"]`,
		}
		for _, command := range slices.Sorted(maps.Keys(logged)) {
			want := logged[command]
			d.Do(words(command)...)
			assert.Equal(t, want, d.Do("SLOWLOG", "GET", "1").List[0].List[3].String())
		}
	})
}

func TestSlowlogKeepsTheNewest(t *testing.T) { // seed:C10
	o := nodetest.Options{Settings: []string{"--slowlog-log-slower-than", "0", "--slowlog-max-len", "4"}, Seeds: 10}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		defer d.Close()
		long := strings.Repeat("x", 130)
		many := append(words("DEL"), strings.Fields(strings.Repeat("k ", 40))...)
		d.Do("CLIENT", "SETNAME", "me")
		for _, args := range [][]string{words("GET a"), words("AUTH default secret"), {"SET", "k", long}, many, words("CONFIG SET requirepass secret origin redis://u:secret@h"), words("HELLO 3 AUTH default secret SETNAME me")} {
			d.Do(args...)
		}
		got := d.Do("SLOWLOG", "GET", "-1")
		var all []string
		for i, e := range got.List {
			assert.EqualValues(t, 6-i, e.List[0].Int, "ids count up")
			assert.Equal(t, w.Millis()/1000, e.List[1].Int)
			assert.Zero(t, e.List[2].Int)
			assert.Equal(t, "10.0.0.3:9999 me", string(e.List[4].Text)+" "+string(e.List[5].Text))
			var line []string
			for _, arg := range e.List[3].List {
				line = append(line, string(arg.Text))
			}
			all = append(all, strings.Join(line, " "))
		}
		assert.Equal(t, []string{
			"HELLO 3 AUTH (redacted) (redacted) SETNAME me", "CONFIG SET requirepass (redacted) origin (redacted)",
			"DEL" + strings.Repeat(" k", 30) + " ... (10 more arguments)", "SET k " + long[:128] + "... (2 more bytes)",
		}, all)
		assert.EqualValues(t, 4, d.Int("SLOWLOG", "LEN"))
		d.Do("CONFIG", "SET", "slowlog-max-len", "2")
		assert.EqualValues(t, 2, d.Int("SLOWLOG", "LEN"))
		d.Do("CONFIG", "SET", "slowlog-log-slower-than", "-1")
		d.Do("SLOWLOG", "RESET")
		d.Do("GET", "a")
		assert.Zero(t, d.Int("SLOWLOG", "LEN"))
	})
}

func TestKilledClientsAreNotListed(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 5}, func(t *testing.T, w *nodetest.World) {
		one, two := w.Direct(), w.Direct()
		defer two.Close()
		defer one.Close()
		assert.EqualValues(t, 2, strings.Count(one.Text("CLIENT", "LIST"), "\n"))
		assert.EqualValues(t, 1, one.Int("CLIENT", "KILL", "SKIPME", "yes"))
		assert.EqualValues(t, 1, strings.Count(one.Text("CLIENT", "LIST"), "\n"))
		assert.EqualValues(t, 0, one.Int("CLIENT", "KILL", "SKIPME", "yes"))
	})
}

func TestWrongPasswordsAreLoggedOnceASecond(t *testing.T) {
	var log bytes.Buffer
	o := nodetest.Options{Settings: []string{"--requirepass", "p"}, Seeds: 1, Node: func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
		log.Reset()
		ports.Logger = slog.New(slog.NewTextHandler(&log, nil))
		return node.New(sys, cfg, ports)
	}}
	nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		for range 1000 {
			d.Do("AUTH", "x")
			d.Do("HELLO", "3", "AUTH", "default", "y")
		}
		w.RunFor(3 * time.Second)
		assert.Equal(t, 1, strings.Count(log.String(), "wrong password"))
		assert.Contains(t, log.String(), "count=2000 last=10.0.0.3:9999")
		d.Close()
	})
}

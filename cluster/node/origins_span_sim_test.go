package node_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/node/nodetest"
)

func TestTransfersBetweenAnyRowsKeepTheSum(t *testing.T) { // origin:O5
	options := nodetest.Options{Node: maybeLogged, Seeds: 24, Settings: withWrites("ttl 1h timeout 5s")}
	nodetest.Run(t, options, func(t *testing.T, w *nodetest.World) {
		waitForLog(w)
		w.RunFor(2 * time.Second)
		keys := words("row:1 row:2 row:3 row:4 row:5 row:6")
		for _, key := range keys {
			w.Origin.Values[key] = "0"
		}
		sum := func(values string) (n int) {
			for _, value := range words(values) {
				amount, _ := strconv.Atoi(strings.Trim(value, `["]`))
				n += amount
			}
			return n
		}
		rows := func() string {
			var values []string
			for _, key := range keys {
				values = append(values, w.Origin.Values[key])
			}
			return fmt.Sprintf("%q", values)
		}
		w.Origin.Slow, w.Origin.Fails = w.UpTo(10*time.Millisecond), []int{0, 0, 10}[w.Rand.IntN(3)]
		w.Origin.Refuses = func(value string) bool { return value == "-3" }
		w.Origin.Rival = func() { assert.Zero(t, sum(rows()), "in the origin") }
		read := append([]string{"MGET"}, keys...)
		var clients []*nodetest.Pipeline
		for range 8 {
			var commands [][]string
			for range 8 {
				from, to := keys[w.Rand.IntN(len(keys))], keys[w.Rand.IntN(len(keys))]
				commands = append(commands, [][]string{{"MULTI"}, {"DECR", from}, {"INCR", to}, {"EXEC"}, read}...)
			}
			clients = append(clients, w.Pipeline(commands...))
		}
		for _, c := range clients {
			for replies := c.Wait(); len(replies) > 0; replies = replies[5:] {
				if w.Origin.Fails == 0 {
					require.Regexp(t, `^\[:|breaks a constraint`, replies[3])
				}
				require.Zero(t, sum(replies[4]), replies[4])
			}
		}
		w.Origin.Fails = 0
		w.RunFor(2 * time.Second)
		assert.NotEmpty(t, w.Origin.History)
		assert.Equal(t, rows(), w.Pipeline(read).Wait()[0])
	})
}

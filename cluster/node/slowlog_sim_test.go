package node_test

import (
	"bytes"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster/node"
	"duva/cluster/node/nodetest"
	"duva/config"
)

// pausingLog lets 50 ms pass in the turn that logs the word "stall".
type pausingLog struct{ w *nodetest.World }

func (l *pausingLog) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("stall")) {
		l.w.Host().Elapse(50 * time.Millisecond)
	}
	return len(line), nil
}

func TestSlowlogAndCommandstatsNameTheCommandThatWasSlow(t *testing.T) {
	slow := []string{"EVAL", "redis.log(redis.LOG_WARNING, 'stall') return redis.call('INCR', KEYS[1])", "1", "{a}n"}
	page := []string{"SET", "{a}page", string(make([]byte, 300))}
	commands := [][]string{words("SET {a}seen 1"), words("GET {a}seen"), slow, page, words("HGETALL {a}none")}
	txn := slices.Concat([][]string{{"MULTI"}}, commands, [][]string{{"EXEC"}})
	for name, start := range steadyLogs {
		t.Run(name, func(t *testing.T) {
			var logs sync.Map // by node, because the seeds run in parallel
			o := nodetest.Options{Seeds: 10}
			o.Node = func(sys *actor.System, cfg *config.Config, ports node.Ports) *node.Node {
				log := new(pausingLog)
				ports.Logger = slog.New(slog.NewTextHandler(log, nil))
				n := start(sys, cfg, ports)
				logs.Store(n, log)
				return n
			}
			nodetest.Run(t, o, func(t *testing.T, w *nodetest.World) {
				log, _ := logs.Load(w.Node)
				log.(*pausingLog).w = w
				waitForLog(w)
				w.Direct().Do("CONFIG", "RESETSTAT")
				w.Pipeline(commands...).Wait()
				w.Pipeline(slices.Concat(txn, txn)...).Wait()
				entries := w.Direct().Do("SLOWLOG", "GET").List
				require.Len(t, entries, 3)
				for _, e := range entries {
					assert.Equal(t, "EVAL", string(e.List[3].List[0].Text))
					assert.EqualValues(t, 50_000, e.List[2].Int)
				}
				stats := w.Pipeline(words("INFO commandstats")).Wait()[0]
				assert.Contains(t, stats, "cmdstat_eval:calls=3,usec=150000,")
				assert.Contains(t, stats, "cmdstat_set:calls=6,usec=0,")
			})
		})
	}
}

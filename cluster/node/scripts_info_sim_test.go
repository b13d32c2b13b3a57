package node_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node/nodetest"
)

func TestScriptsReadAllSectionsOfInfo(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Node: maybeLogged, Seeds: 6}, func(t *testing.T, w *nodetest.World) {
		waitForLog(w)
		w.Pipeline(words("FLUSHDB")).Wait()
		lastSave := w.Pipeline(words("LASTSAVE")).Wait()[0]
		for _, tt := range []struct{ call, want, without string }{
			{"redis.call('INFO', 'keyspace')", "db0:keys=1,", "# Server"},
			{`redis.pcall("info", "Persistence", "clients")`, "connected_clients:.*aof_enabled:", "# Stats"},
			{"redis.call('INFO')", "run_id:.*used_memory_human:.*role:master", "# Commandstats"},
			{"redis.call('INFO', ARGV[1])", "evicted_keys:0", "# Memory"},
			{"redis.call(('ofni'):reverse(), ARGV[1])", "evicted_keys:0", "# Memory"},
			{"select(2, pcall(redis.call, 'INFO', 'keyspace'))", "db0:keys=1,", "# Server"},
			{"#redis.call('INFO', 'nothing')", "^:?0$", "ERR"},
			{"redis.call('LAST' .. 'SAVE')", "^" + lastSave + "$", "ERR"},
			{"redis.call('LASTSAVE')", "^" + lastSave + "$", "ERR"},
		} {
			for _, write := range []string{"", "redis.call('INCR', KEYS[1]) "} {
				eval := []string{"EVAL", write + "return " + tt.call, "1", "k", "stats"}
				replies := w.Pipeline(words("SET k 1"), eval, words("DEL k")).Wait()
				assert.Regexp(t, tt.want, replies[1], eval[1])
				assert.NotContains(t, replies[1], tt.without, eval[1])
			}
		}
	})
}

package binlogcheck

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestARunningReplicaMustLogItsRows(t *testing.T) {
	ask := Ask(func(columns int, sql string, _ ...string) ([][]string, error) {
		row := slices.Repeat([]string{"0"}, columns)
		if sql == "SHOW REPLICA STATUS" {
			row[11] = "Yes" // Replica_SQL_Running
		}
		return [][]string{row}, nil
	})
	for logs, want := range map[string]error{"ON": nil, "OFF": ErrUnlogged} {
		_, err := ask.CheckRole(Server{"version": "8.4", "log_replica_updates": logs})
		assert.Equal(t, want, err)
	}
}

package importer

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/config"
)

func TestNoWriteOfTheSourceReachesAnOrigin(t *testing.T) {
	origins := origin.NewLines([]config.Origin{
		{Pattern: "t:read*"}, {Pattern: "t:*", Through: true}, {Pattern: "b:*", Behind: true}, {Pattern: "f:*", Follow: true},
	})
	for _, tt := range []struct {
		stream, jobs, left string
		aside              []Key
	}{
		{stream: "SET t:1 v; HSET b:1 f v; INCR f:1; DEL t:1; PEXPIREAT t:1 5; DELEX t:1; RENAME t:1 b:1"},
		{stream: "SET t:read v; SELECT 1; SET t:1 v", jobs: "[SET t:read v][SET t:1 v]"},
		{stream: "UNLINK a t:1 c", jobs: "[UNLINK a][UNLINK c]"},
		{stream: "MSET b:1 v a w; MSETEX 2 c x t:1 y", jobs: "[SET a w][SET c x]"},
		{stream: "RENAME a t:1; SUNIONSTORE c f:1", aside: []Key{{0, "a"}, {0, "c"}}},
		{stream: "SORT a BY t:* STORE c", aside: []Key{{0, "a"}, {0, "c"}}},
		{stream: "MOVE t:1 2; SELECT 1; MOVE b:1 0; COPY a t:1 DB 0", aside: []Key{{1, "a"}, {1, "b:1"}, {2, "t:1"}}},
		{stream: "SWAPDB 1 0", left: "swapdb 1"},
	} {
		for _, sharded := range []bool{false, true} {
			target := Target{Layout: layout, Cluster: sharded, AllDatabases: true, Origins: origins}
			p, got := NewPlan(commands, target), ""
			for line := range strings.SplitSeq(tt.stream, ";") {
				jobs, err := p.Add(words(line), nil)
				require.NoError(t, err)
				for _, job := range jobs {
					got += fmt.Sprintf("%s", job.Args)
				}
			}
			assert.Equal(t, tt.jobs, got, tt.stream)
			assert.Equal(t, tt.aside, p.Aside(), tt.stream)
			assert.Equal(t, tt.left, p.Left(), tt.stream)
		}
	}
}

//go:build processes && unix

package manual

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/origin/postgres/pgtest"
	"duva/cluster/tests/porttest"
)

// TestProcessesCacheAJoinByItsPage pastes the commands of the page, with a role that has only the rights named there.
func TestProcessesCacheAJoinByItsPage(t *testing.T) {
	db := pgtest.Start(t, "wal_level = logical")
	db.SQL("CREATE ROLE app LOGIN REPLICATION PASSWORD 'secret'; ALTER DATABASE postgres OWNER TO app")
	setup := fmt.Sprintf("cd $TMPDIR; PATH=%q:$PATH DB=%q\n",
		filepath.Dir(porttest.Program(t)), strings.Replace(db.URL(""), "postgres:secret", "app:secret", 1))
	var script string
	var want []string
	for _, m := range block.FindAllStringSubmatch(pages(t)[".docs/follow.md"], -1) {
		script += m[1]
		for _, line := range quoted.FindAllStringSubmatch(m[2], -1) {
			want = append(want, line[1])
		}
	}
	assert.Equal(t, want, paste(t, setup+onFreePorts(t, script)))
}

package replica

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestASnapshotThatIsReadBackDamagedDoesNotCount(t *testing.T) { // raft:S12, raft:I24
	for _, damaged := range []bool{false, true} {
		b := newBench(t, 1, 1)
		b.leads()
		b.propose(0, 1)
		b.w.RunFor(time.Second)
		b.disk.Watch = func(_ int, what, name string) {
			if damaged && what == "read" && strings.HasPrefix(name, "snap/") {
				b.disk.Flip(name, 0, 1)
			}
		}
		b.host.Snapshot(0)
		b.w.RunFor(time.Second)
		assert.Equal(t, damaged, b.host.driver.groups[0].view.Floor == 0)
	}
}

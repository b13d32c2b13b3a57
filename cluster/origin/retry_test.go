package origin

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Each step is a new write of a key, the arrival or the refusal of the first unsent one, or the number of a write to retry.
func TestOnlyWritesWithoutANewerOneCanBeRetried(t *testing.T) {
	for steps, want := range map[string]string{
		"a refuse b arrive":                   "[1]",
		"a refuse a":                          "[]",
		"a refuse a arrive":                   "[]",
		"a a refuse arrive":                   "[]",
		"a a refuse refuse":                   "[1 2]",
		"a a refuse refuse 1":                 "[2]",
		"a a refuse refuse 1 arrive":          "[2]",
		"a a refuse refuse 2 arrive":          "[]",
		"a refuse 1 refuse":                   "[2]",
		"a a refuse refuse 1 refuse":          "[2]",
		"a a refuse refuse 1 2 refuse arrive": "[]",
	} {
		b := backlogOf("")
		for step := range strings.FieldsSeq(steps) {
			switch number, err := strconv.ParseUint(step, 10, 64); {
			case err == nil:
				require.NotNil(t, b.Retry(number, 0), steps)
			case step == "arrive":
				b.Arrived(b.First().Number)
			case step == "refuse":
				b.Refuse(b.First().Number, b.First().Number, "no")
			default:
				addTo(b, step)
			}
			restored := NewBacklog() // as after a snapshot
			for i := range b.Records() {
				require.True(t, restored.Restore(b.AppendRecord(nil, i), NewPattern("*")))
			}
			b = restored
		}
		var got []uint64
		for _, u := range b.Refused() {
			if b.CanRetry(u) {
				got = append(got, u.Number)
			} else {
				assert.Nil(t, b.Retry(u.Number, 0), steps)
			}
		}
		assert.Equal(t, want, fmt.Sprint(got), steps)
	}
}

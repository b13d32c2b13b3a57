package findings

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestOnlyCostlySavesAreAFinding(t *testing.T) {
	for name, tt := range map[string]struct {
		saves               Saves
		memory, saved, free float32
		want                bool
	}{
		"small and frequent":      {Saves{Scheduled: true, Took: 2 * time.Second, Idle: time.Second}, 1e8, 0, 1e11, false},
		"small on a small disk":   {Saves{Scheduled: true}, 1e8, 0, 5e7, false},
		"long but hourly":         {Saves{Scheduled: true, Took: 3 * time.Minute, Idle: time.Hour}, 8e9, 3e10, 1e11, false},
		"long and constant":       {Saves{Scheduled: true, Took: 3 * time.Minute, Idle: time.Minute}, 8e9, 3e10, 1e11, true},
		"turned off":              {Saves{Took: 3 * time.Minute, Idle: time.Minute}, 8e9, 3e10, 1e9, false},
		"too large for the disk":  {Saves{Scheduled: true}, 8e9, 3e10, 15e9, true},
		"fits when compressed":    {Saves{Scheduled: true, Compressed: true}, 8e9, 3e10, 15e9, false},
		"fits, and is half saved": {Saves{Scheduled: true, Written: 12e9}, 8e9, 3e10, 15e9, false},
	} {
		_, began, _ := seconds(60, func(_ int, f *Facts, s *Sample) {
			f.Saves, f.Disk.Saved = tt.saves, int64(tt.saved)
			s[Memory], s[DiskFree] = tt.memory, tt.free
		})
		found := slices.ContainsFunc(began, func(f Finding) bool { return f.ID == savesTooLarge.id })
		assert.Equal(t, tt.want, found, name)
	}
}

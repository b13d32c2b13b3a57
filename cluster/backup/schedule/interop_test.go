//go:build interop

package schedule

import (
	"testing"

	"duva/cluster/backup/store/storetest"
)

func TestBackupsLiveInSeaweed(t *testing.T) { livesThrough(t, inBucket, storetest.StartSeaweed(t)) }

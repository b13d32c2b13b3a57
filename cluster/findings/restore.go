package findings

import (
	"fmt"
	"time"
)

// Restore describes the restore that a server or cluster started from. It is zero if there was none.
type Restore struct {
	Began, Ended int64  // Unix milliseconds, or 0 if that has not happened yet
	Done, Bytes  int64  // bytes of the RDB file restored so far, and in total
	Problem      string // why the last attempt failed or, once finished, what may be missing
}

// Running reports whether the restore has begun and not ended.
func (r Restore) Running() bool { return r.Began != 0 && r.Ended == 0 }

// String describes the progress of a running restore.
func (r Restore) String() string {
	switch {
	case r.Problem != "":
		return "the cluster has not restored its keys yet: " + r.Problem
	case r.Bytes == 0:
		return "the cluster restores its keys as soon as the shards are on their nodes"
	}
	return fmt.Sprintf("the cluster restores its keys: %d %%", 100*r.Done/r.Bytes)
}

// restoreWindow is how long an incomplete restore is reported.
const restoreWindow = 24 * time.Hour

func findFailedRestore(f *Facts, found func(string, string)) {
	if r := f.Backups.Restore; r.Running() && r.Problem != "" {
		found("", "The cluster is not serving clients, because it cannot restore its keys: "+r.Problem+".")
	}
}

func findIncompleteRestore(f *Facts, found func(string, string)) {
	if r := f.Backups.Restore; r.Ended != 0 && r.Problem != "" && f.Date-r.Ended < restoreWindow.Milliseconds() {
		found("", "The restore may be incomplete: "+r.Problem+".")
	}
}

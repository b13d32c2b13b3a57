package findings

import (
	"fmt"
	"time"
)

// Backups describes the scheduled backups, as a node last saw them in the backup location.
type Backups struct {
	Every time.Duration // 0 if backups are disabled

	// The last backup of this server or cluster. These fields are zero if there is none.
	File        string
	Began       int64 // Unix time in milliseconds
	Took        time.Duration
	Keys, Bytes int64

	BeforeLoss string // the last backup taken before the number of keys fell by half or more, if any
	Rival      string // a backup from another server or cluster that uses the same location, if any
	Fault      string // the error from this node's last attempt, or "" if it succeeded
	Failures   int64  // failed attempts since this node started

	Restore Restore
}

// backupGrace is the longest time after startup during which an overdue backup is not reported. The node may still be
// looking for the last backup, or taking the next.
const backupGrace = 5 * time.Minute

func findFailedBackup(f *Facts, found func(string, string)) {
	if f.Backups.Fault != "" {
		found("", "The last backup attempt failed: "+f.Backups.Fault+".")
	}
}

func findOverdueBackup(f *Facts, found func(string, string)) {
	b := &f.Backups
	age := time.Duration(f.Date-b.Began) * time.Millisecond
	switch {
	case b.Every == 0, f.Now <= min(2*b.Every, backupGrace):
	case b.File == "" && f.Now > 2*b.Every:
		found("", fmt.Sprintf("This server cannot find a backup of its keys, although one is due every %v.", b.Every))
	case b.File != "" && age > 2*b.Every+b.Took:
		began := time.UnixMilli(b.Began).UTC().Format(time.DateTime)
		found("", fmt.Sprintf("The last backup was taken at %s UTC, although one is due every %v.", began, b.Every))
	}
}

func findSharedBackups(f *Facts, found func(string, string)) {
	if f.Backups.Rival != "" {
		found("", "Another server or cluster has written "+f.Backups.Rival+" to the backup-to location, so "+
			"restore-from cannot tell which backups to use.")
	}
}

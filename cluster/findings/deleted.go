package findings

import "time"

var filesDeleted = rule{id: "files-deleted", severity: Warning,
	when: "write-ahead log files were deleted in the last 10 minutes, and the server has recreated them",
	advice: "Exclude the data directory (dir) from cleanup jobs: a crash right after such a deletion loses the keys. " +
		"To delete keys, run FLUSHALL.",
	find: func(f *Facts, found func(string, string)) {
		if f.Disk.Deleted && f.Disk.Missing == "" {
			found("", "Write-ahead log files were deleted while the server was running. The server has recreated them.")
		}
	}}

var filesMissing = rule{id: "files-missing", severity: Critical, after: 2 * time.Second,
	when:   "write-ahead log files were deleted, and the server cannot recreate them",
	advice: "Do not stop the server. Take a backup, then fix the reported problem. The server retries every second.",
	find: func(f *Facts, found func(string, string)) {
		if f.Disk.Missing != "" {
			found("", "Write-ahead log files were deleted, so a restart would lose keys: "+f.Disk.Missing+".")
		}
	}}

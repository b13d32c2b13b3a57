package findings

import "time"

var filesDeleted = rule{id: "files-deleted", severity: Warning,
	when:   "files of the log were deleted within the last 10 minutes, and the server has stored them anew",
	advice: "Keep cleaning jobs out of dir: a crash right after a deletion loses the keys. To delete keys, send FLUSHALL.",
	find: func(f *Facts, found func(string, string)) {
		if f.Disk.Deleted && f.Disk.Missing == "" {
			found("", "Files of the log were deleted while the server ran. It has stored them anew.")
		}
	}}

var filesMissing = rule{id: "files-missing", severity: Critical, after: 2 * time.Second,
	when:   "files of the log were deleted, and the server cannot store them anew",
	advice: "Do not stop the server. Take a backup, and remove the cause: the server tries again each second.",
	find: func(f *Facts, found func(string, string)) {
		if f.Disk.Missing != "" {
			found("", "Files of the log were deleted, so a restart would lose keys: "+f.Disk.Missing+".")
		}
	}}

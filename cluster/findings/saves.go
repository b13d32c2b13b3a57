package findings

import (
	"fmt"
	"time"
)

// Saves describes the RDB files that the server writes at its save points.
type Saves struct {
	Scheduled  bool          // the save setting has save points
	Compressed bool          // the save-compressed setting
	Logged     bool          // the server also has a write-ahead log
	Took       time.Duration // duration of the last successful automatic save, or 0 if none
	Idle       time.Duration // the pause before that save, or the latest pause between saves if that is longer
	Written    int64         // bytes that the running save has written so far
}

// longSave is the duration below which frequent saves are not worth an operator's attention.
const longSave = 30 * time.Second

var savesTooLarge = rule{id: "saves-too-large", severity: Warning, after: 10 * time.Second, rest: 10 * time.Second,
	when: "automatic RDB saves take at least 30 s and run more than half of the time, or the next RDB file may " +
		"exceed both 256 MB and the free disk space",
	advice: `If the keys need not survive a restart, set save "". Otherwise set save-compressed yes if you use ` +
		`compression, and save less often, for example with save "3600 1" (see cache.md in the manual).`,
	find: func(f *Facts, found func(string, string)) {
		s := &f.Saves
		free, size := f.value(DiskFree), f.dumpSize()
		switch {
		case !s.Scheduled:
		case free > 0 && size > max(leastDisk, free+float64(s.Written)):
			found("", fmt.Sprintf("The next RDB file may need %.0f MB, but the disk has only %.0f MB for it, so "+
				"saves may fail.", size/1e6, (free+float64(s.Written))/1e6))
		case s.Took >= longSave && s.Took > s.Idle:
			found("", fmt.Sprintf("The server spends %d%% of its time saving. Each save takes %s, and a shutdown "+
				"blocks writes for about as long.", 100*s.Took/(s.Took+s.Idle), length(s.Took)))
		}
	}}

// dumpSize estimates the size of an RDB file from the memory in use. Without save-compressed, the file uses LZF, which
// saves only about half as much as Duva's own compression, so the other half is added back.
func (f *Facts) dumpSize() float64 {
	if f.Saves.Compressed {
		return f.value(Memory)
	}
	return f.value(Memory) + float64(f.Disk.Saved)/2
}

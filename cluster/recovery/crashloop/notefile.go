package crashloop

import (
	"bytes"
	"fmt"
	"slices"

	"duva/persist/datadir"
	"duva/persist/vfs"
)

const (
	lastEntries = 256 // roughly how many entries at the end of each log are always noted
	lineBytes   = 256
	maxBytes    = 4 << 20 // a larger file is treated as empty
)

// Note describes an entry that was being applied when a startup died.
type Note struct {
	Shard    int
	Index    uint64 // 0 if the startup died before reaching the entries that it notes
	Time     int64  // Unix milliseconds
	Starts   int    // how many startups have died at this entry
	Commands string // contains no spaces; truncated if long
}

// Log is the range of a shard's entries found at startup: after Floor, up to and including Last.
type Log struct {
	Shard       int
	Floor, Last uint64
}

// NoteFile lets the next startup tell which log entry this one died at. An entry that kills the process does so on
// every startup, and the operator needs its timestamp to recover the keys from before it. NoteFile therefore notes each
// entry that Wants selects before it is applied, and erases the note afterwards.
//
// Calls for different shards may run concurrently. Disk errors are ignored, because a missing note must not fail
// startup.
type NoteFile struct {
	file   vfs.File
	shards []shard // indexed by shard number
}

type shard struct {
	offset       int64  // file offset of the shard's lines
	first, last  uint64 // the range of entries to note
	notedUnknown bool
	open         uint64 // the index of the entry that was noted last
	earlier      Note   // where earlier startups died; zero if none did
}

// read returns all notes in the file.
func read(disk vfs.Disk) (all []Note) {
	text, _ := vfs.ReadFile(disk, datadir.Applying, maxBytes)
	for line := range bytes.Lines(text) {
		var n Note
		fields, _ := fmt.Sscan(string(line), &n.Shard, &n.Index, &n.Time, &n.Starts, &n.Commands)
		if fields >= 4 {
			all = append(all, n)
		}
	}
	return all
}

// Suspects returns the entries at which the most startups have died.
func Suspects(disk vfs.Disk) []Note { return likeliest(read(disk)) }

// likeliest keeps the notes with the most crashes. That drops entries that other shards just happened to be applying.
func likeliest(notes []Note) []Note {
	maxStarts := 1
	for _, n := range notes {
		maxStarts = max(maxStarts, n.Starts)
	}
	return slices.DeleteFunc(notes, func(n Note) bool { return n.Starts < maxStarts })
}

// Begin creates the NoteFile for this startup. It also returns the Suspects that this startup will apply again.
func Begin(disk vfs.Disk, logs []Log) (f *NoteFile, suspects []Note) {
	f, notes := new(NoteFile), read(disk)
	var text []byte
	for _, log := range logs {
		s := newShard(log, notes)
		s.offset = int64(len(text))
		text = append(append(text, blank...), s.earlier.line()...)
		f.shards = append(f.shards, make([]shard, max(0, log.Shard+1-len(f.shards)))...)
		f.shards[log.Shard], suspects = s, append(suspects, s.earlier)
	}
	if len(logs)+len(notes) == 0 {
		return f, nil
	}
	if file, err := disk.Open(datadir.Applying, vfs.Create); err == nil {
		f.file = file
		f.write(text, 0)
	}
	return f, likeliest(suspects)
}

func newShard(log Log, notes []Note) shard {
	s := shard{first: log.Last - min(log.Last, lastEntries), last: log.Last}
	for _, n := range notes {
		if n.Shard != log.Shard {
			continue
		}
		s.first = 0
		if log.Floor < n.Index && n.Index <= log.Last && n.Starts > s.earlier.Starts {
			s.earlier = n
		}
	}
	return s
}

// Wants must be called before each entry. It reports whether applying the entry must be wrapped in Open and Close.
func (f *NoteFile) Wants(shard int, index uint64) bool {
	if shard >= len(f.shards) || index > f.shards[shard].last {
		return false
	}
	s := &f.shards[shard]
	if index < s.first && !s.notedUnknown {
		s.notedUnknown = true
		f.write(Note{Shard: shard, Commands: "unknown"}.line(), s.offset)
	}
	return index >= s.first
}

// Open notes the entry that is about to be applied. It sets Note.Starts itself.
func (f *NoteFile) Open(n Note) {
	s := &f.shards[n.Shard]
	s.open, n.Starts = n.Index, 1
	if n.Index == s.earlier.Index {
		n.Starts += s.earlier.Starts
	}
	f.write(n.line(), s.offset)
}

// Close records that the process has survived the entry passed to Open.
func (f *NoteFile) Close(shard int) {
	if shard >= len(f.shards) { // the entry is from a log that the node has since replaced
		return
	}
	s := &f.shards[shard]
	f.write(blank, s.offset)
	if s.earlier.Index != 0 && s.open >= s.earlier.Index {
		s.earlier = Note{}
		f.write(blank, s.offset+lineBytes)
	}
}

// End closes the file. Later notes are discarded.
func (f *NoteFile) End() {
	if f.file != nil {
		f.file.Close()
	}
}

func (f *NoteFile) write(text []byte, offset int64) {
	if f.file != nil {
		_, _ = f.file.WriteAt(text, offset)
	}
}

var blank = append(bytes.Repeat([]byte{' '}, lineBytes-1), '\n')

func (n Note) line() []byte {
	line := slices.Clone(blank)
	if n != (Note{}) {
		copy(line[:lineBytes-1], fmt.Sprintf("%d %d %d %d %s", n.Shard, n.Index, n.Time, n.Starts, n.Commands))
	}
	return line
}

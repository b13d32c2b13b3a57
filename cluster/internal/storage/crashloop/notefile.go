package crashloop

import (
	"bytes"
	"fmt"
	"slices"

	"duva/cluster/internal/storage/datadir"
	"duva/persist/vfs"
)

const (
	lastEntries = 256 // of each log, which every start notes
	lineBytes   = 256
	maxBytes    = 4 << 20 // a longer file counts as empty
)

// Note describes an entry during which a start has ended.
type Note struct {
	Shard    int
	Index    uint64 // 0: one before the last entries
	Time     int64  // Unix milliseconds
	Starts   int    // how many have ended there
	Commands string // without blanks; a long text is cut off
}

// Log has the entries of a shard that a start has found: those after Floor up to Last.
type Log struct {
	Shard       int
	Floor, Last uint64
}

// NoteFile lets the next start tell at which log entry this one has died. An entry that kills the process does so at
// each start, and the operator needs its time to recover the keys before it. So NoteFile notes an entry before it is
// applied, and erases the note afterwards.
//
// The calls for different shards may overlap. It ignores errors of the disk, because a start must not fail for lack of
// a note.
type NoteFile struct {
	file   vfs.File
	shards []shard // by number
}

type shard struct {
	offset      int64  // of its lines
	first, last uint64 // of the entries to note
	begun       bool
	open        uint64 // the noted entry
	earlier     Note   // zero: there is none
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

// Suspects returns the entries during which the most starts have ended.
func Suspects(disk vfs.Disk) []Note { return likeliest(read(disk)) }

// likeliest drops the entries that other shards happened to apply at the moment of a death.
func likeliest(notes []Note) []Note {
	most := 1
	for _, n := range notes {
		most = max(most, n.Starts)
	}
	return slices.DeleteFunc(notes, func(n Note) bool { return n.Starts < most })
}

// Begin begins the NoteFile of a start. It also returns those Suspects that the start will apply again.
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

// Wants is called before each entry, and reports whether Open and Close must surround it.
func (f *NoteFile) Wants(shard int, index uint64) bool {
	if shard >= len(f.shards) || index > f.shards[shard].last {
		return false
	}
	s := &f.shards[shard]
	if index < s.first && !s.begun {
		s.begun = true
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

// Close notes that the process has survived that entry.
func (f *NoteFile) Close(shard int) {
	if shard >= len(f.shards) { // the entry is from a log that the node has replaced meanwhile
		return
	}
	s := &f.shards[shard]
	f.write(blank, s.offset)
	if s.earlier.Index != 0 && s.open >= s.earlier.Index {
		s.earlier = Note{}
		f.write(blank, s.offset+lineBytes)
	}
}

// End closes the file. Later notes are lost.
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

package replica

import (
	"bytes"
	"fmt"

	"duva/actor"
	"duva/persist"
	"duva/persist/vfs"
	"duva/raft"
)

// Under a weak fsync policy, a restored disk looks like one after a power cut. Only the age of the missing entries
// tells them apart, and the log has no times. So the log actor samples the commit index of each group, and stores a
// sample when it is so old that the disks of a majority must have these entries. That becomes raft.Boot.Synced.
//
// The file has a line "group replica index" for each replica. Without its line, a replica excuses no loss.

const (
	syncedName = "synced"

	// syncedAfter is the number of later samples after which a sample is stored. Under FsyncEverySec each tick takes
	// one. A power cut then loses two seconds at most, and the third is for noticing that the leader is gone.
	syncedAfter = 3

	// ticksUnderNo is the distance of the samples under FsyncNo. Linux writes its page cache back within 35 seconds.
	ticksUnderNo = 12

	// mostSyncedBytes limits the file. A longer one counts as missing.
	mostSyncedBytes = 4 << 20
)

// commitSamples are earlier commit indexes of a replica, the oldest first.
type commitSamples [syncedAfter + 1]raft.Index

func samplesAt(index raft.Index) (s commitSamples) {
	for i := range s {
		s[i] = index
	}
	return s
}

// replicaKey names a replica on this node.
type replicaKey struct {
	group raft.Group
	id    raft.ReplicaID
}

// syncedIndexes is the log actor's part of the file.
type syncedIndexes struct {
	samples map[replicaKey]commitSamples
	ticks   int
	content []byte // of the file
	writing bool   // the writer has an order; later samples wait for the next tick
	writer  actor.Ref[[]byte]
}

// load reads the file, and starts the writer.
func (s *syncedIndexes) load(h *Host) {
	s.writer = actor.Spawn(h.sys, "syncedWriter", 2, actor.Receiver[[]byte](syncedWriter{h}))
	s.content, _ = vfs.ReadFile(h.opt.Ports.Disk, syncedName, mostSyncedBytes)
	s.samples = map[replicaKey]commitSamples{}
	for line := range bytes.Lines(s.content) {
		var key replicaKey
		var index raft.Index
		if _, err := fmt.Sscan(string(line), &key.group, &key.id, &index); err == nil {
			s.samples[key] = samplesAt(index)
		}
	}
}

// of returns raft.Boot.Synced for a replica.
func (s *syncedIndexes) of(g raft.Group, id raft.ReplicaID) raft.Index {
	return s.samples[replicaKey{g, id}][0]
}

// tick takes the samples that are due, and orders a new file if its content changes.
func (s *syncedIndexes) tick(h *Host, log *persist.Log) {
	var content []byte
	if h.opt.Raft.Guards && log.Fsync() != persist.FsyncAlways {
		content = s.sample(h, log)
	} else {
		s.samples = nil
	}
	if !s.writing && !bytes.Equal(content, s.content) {
		s.writing = s.writer.Tell(content)
	}
}

// sample updates the samples, and returns the content of the file.
func (s *syncedIndexes) sample(h *Host, log *persist.Log) (content []byte) {
	s.ticks++
	due := log.Fsync() == persist.FsyncEverySec || s.ticks%ticksUnderNo == 0
	before := s.samples
	s.samples = make(map[replicaKey]commitSamples, len(before))
	for _, g := range *h.groups.Load() {
		stored := log.State(persist.Group(g.id))
		if stored == nil || stored.Hard.Commit == 0 {
			continue
		}
		key, commit := replicaKey{g.id, raft.ReplicaID(stored.Replica)}, raft.Index(stored.Hard.Commit)
		samples, known := before[key]
		switch {
		case !known: // its entries may have any age
			samples = samplesAt(commit)
		case due && g.hasLeader.Load(): // otherwise the others may have lost their power already, and sync nothing more
			copy(samples[:], samples[1:])
			samples[syncedAfter] = commit
		}
		s.samples[key] = samples
		content = fmt.Appendln(content, key.group, key.id, samples[0])
	}
	return content
}

// syncedWritten has the content of the file after a turn of the syncedWriter.
type syncedWritten []byte

func (syncedWritten) toLog() {}

// syncedWriter writes the file, so that no flush waits for it. Its mailbox has one message at most.
type syncedWriter struct{ host *Host }

func (w syncedWriter) Receive(content []byte) {
	disk := w.host.opt.Ports.Disk
	if content == nil || vfs.WriteFile(disk, syncedName, content) != nil {
		// An outdated file would excuse the loss of ever more entries. A disk that cannot even delete fails the log.
		_, content = disk.Remove(syncedName), nil
	}
	w.host.log.Tell(syncedWritten(content))
}

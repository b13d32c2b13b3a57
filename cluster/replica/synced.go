package replica

import (
	"bytes"
	"fmt"

	"duva/actor"
	"duva/persist"
	"duva/persist/vfs"
	"duva/raft"
)

// With a weak fsync policy, a disk restored from a backup looks like a disk after a power failure. Only the age of the
// missing entries tells them apart, and the log has no timestamps. So the log actor samples each group's commit index,
// and stores a sample in a file once it is so old that its entries must be on a majority of the disks. After a restart,
// the stored sample becomes raft.Boot.Synced.
//
// The file has one line, "group replica index", per replica. A replica without a line doesn't attribute any lost
// entries to a power failure.

const (
	syncedName = "synced"

	// syncedAfter is how many newer samples must exist before a sample is stored. With FsyncEverySec, one is taken
	// every second. A power failure loses at most two seconds of writes, and the third second allows for noticing that
	// the leader is gone.
	syncedAfter = 3

	// ticksUnderNo is the sampling interval with FsyncNo, in seconds. Three intervals (syncedAfter) make 36 seconds,
	// and Linux writes back its page cache within 35.
	ticksUnderNo = 12

	// maxSyncedBytes limits the size of the file. A larger file is treated as missing.
	maxSyncedBytes = 4 << 20
)

// commitSamples holds a replica's earlier commit indexes, oldest first.
type commitSamples [syncedAfter + 1]raft.Index

func samplesAt(index raft.Index) (s commitSamples) {
	for i := range s {
		s[i] = index
	}
	return s
}

// replicaKey identifies a replica on this node.
type replicaKey struct {
	group raft.Group
	id    raft.ReplicaID
}

// syncedIndexes holds the log actor's state for the file.
type syncedIndexes struct {
	samples map[replicaKey]commitSamples
	ticks   int
	content []byte // the file's current contents
	writing bool   // a write is in flight, so newer samples wait for the next tick
	writer  actor.Ref[[]byte]
}

// load reads the file, and starts the writer.
func (s *syncedIndexes) load(h *Host) {
	s.writer = actor.Spawn(h.sys, "syncedWriter", 2, actor.Receiver[[]byte](syncedWriter{h}))
	s.content, _ = vfs.ReadFile(h.opt.Ports.Disk, syncedName, maxSyncedBytes)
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

// tick takes the samples that are due, and has the file rewritten if its contents changed.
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
		case !known: // the age of its entries is unknown, so assume that they are synced
			samples = samplesAt(commit)
		case due && g.hasLeader.Load(): // without a leader, the other nodes may have lost power and stopped syncing
			copy(samples[:], samples[1:])
			samples[syncedAfter] = commit
		}
		s.samples[key] = samples
		content = fmt.Appendln(content, key.group, key.id, samples[0])
	}
	return content
}

// syncedWritten reports the file's contents after the syncedWriter has run.
type syncedWritten []byte

func (syncedWritten) toLog() {}

// syncedWriter is the actor that writes the file, so that flushes don't have to wait for it. Its mailbox holds at most
// one message.
type syncedWriter struct{ host *Host }

func (w syncedWriter) Receive(content []byte) {
	disk := w.host.opt.Ports.Disk
	if content == nil || vfs.WriteFile(disk, syncedName, content) != nil {
		// A stale file would attribute the loss of more and more entries to a power failure, so delete it. If the disk
		// cannot even do that, the log will fail too.
		_, content = disk.Remove(syncedName), nil
	}
	w.host.log.Tell(syncedWritten(content))
}

package cluster

import (
	"fmt"
	"sync"
	"time"

	"duva/actor"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

// databasesFile caches the cluster's number of databases, along with the cluster ID. A node needs this number before it
// reads its log, but the agreed value is part of the topology, which is stored in that log. The cached number overrides
// the databases setting, just as the stored number of shards overrides the configured one.
const databasesFile = datadir.Databases

// keptDatabases tracks the state of databasesFile.
type keptDatabases struct {
	clusterDatabases               // the file's contents, or zero if there is no file
	writing          bool          // a write is in progress
	retryAt          time.Duration // the earliest time to retry after an error
	writer           *actor.Ref[clusterDatabases]
}

// clusterDatabases is a cluster's number of databases.
type clusterDatabases struct {
	cluster string // the cluster ID
	number  int
}

// readDatabases returns the contents of databasesFile, or zero if the file is missing or invalid, or if its cluster ID
// is not repl.
func readDatabases(disk vfs.Disk, repl [20]byte) (d clusterDatabases) {
	text, _ := vfs.ReadFile(disk, databasesFile, 64)
	if _, err := fmt.Sscanln(string(text), &d.cluster, &d.number); err != nil ||
		d.cluster != idText(repl) || d.number < 1 {
		return clusterDatabases{}
	}
	return d
}

// inForce returns the cluster's number of databases, or 0 if its members have not agreed on one. agreed is the number
// in the topology. Right after startup the topology may not have it yet, so we fall back to the file.
func (k *keptDatabases) inForce(cluster [20]byte, agreed int) int {
	if agreed == 0 && k.cluster == idText(cluster) {
		return k.number
	}
	return agreed
}

// keep writes databasesFile once the number in the topology matches the one that this node uses.
func (k *keptDatabases) keep(m *Member, agreed int) {
	if agreed != m.cfg.Databases || k.writing || m.sys.Elapsed() < k.retryAt {
		return
	}
	want := clusterDatabases{idText(m.self.Load().Repl), agreed}
	if want == k.clusterDatabases {
		return
	}
	if k.writer == nil {
		k.writer = new(actor.Spawn[clusterDatabases](m.sys, "databases", 1, databasesWriter{m}))
	}
	k.writing = k.writer.Tell(want)
}

// databasesWriter writes databasesFile, so that the member actor never blocks on the disk.
//
// Mailbox: one message, since the member actor starts no new write until the previous one has finished.
type databasesWriter struct{ m *Member }

// Receive implements actor.Receiver.
func (w databasesWriter) Receive(d clusterDatabases) {
	dir := &w.m.directory
	dir.Lock()
	defer dir.Unlock()
	if dir.left {
		return
	}
	err := vfs.WriteFile(w.m.ports.Disk, databasesFile, fmt.Appendln(nil, d.cluster, d.number))
	w.m.certainly(answered{func(a *memberActor) {
		k := &a.databasesOnDisk
		k.writing = false
		if err != nil {
			a.log.Warn("cannot write the file "+databasesFile+"; will retry", "error", err)
			k.retryAt = a.now() + time.Minute
			return
		}
		k.clusterDatabases = d
	}})
}

// directory synchronizes Member.Close with the writes of databasesFile and the spread-keys record, so that neither is
// created after the server has stopped.
type directory struct {
	sync.Mutex
	left bool
}

// leave waits for any write in progress, and prevents further writes.
func (d *directory) leave() {
	d.Lock()
	defer d.Unlock()
	d.left = true
}

package cluster

import (
	"fmt"
	"sync"
	"time"

	"duva/actor"
	"duva/cluster/internal/storage/datadir"
	"duva/persist/vfs"
)

// A node needs the number of databases before it reads its log, but the number on which the members have agreed is in
// the topology, and so in that log. Therefore databasesFile has a copy, with the id of the cluster. The number then
// replaces the setting, as the number of shards does.
const databasesFile = datadir.Databases

// keptDatabases is the state of databasesFile.
type keptDatabases struct {
	clusterDatabases               // the content; zero: there is no file
	writing          bool          // the writer is busy
	again            time.Duration // the earliest time of the next attempt after an error
	writer           *actor.Ref[clusterDatabases]
}

// clusterDatabases is the number of databases of a cluster.
type clusterDatabases struct {
	cluster string // its id
	number  int
}

// readDatabases returns the content of databasesFile, or zero if there is none for the cluster with the given id.
func readDatabases(disk vfs.Disk, repl [20]byte) (d clusterDatabases) {
	text, _ := vfs.ReadFile(disk, databasesFile, 64)
	if _, err := fmt.Sscanln(string(text), &d.cluster, &d.number); err != nil || d.cluster != idText(repl) || d.number < 1 {
		return clusterDatabases{}
	}
	return d
}

// inForce returns the number of databases of a cluster, or 0 if its members have not agreed on one. agreed is the
// number in the topology. After a start, the file knows it earlier.
func (k *keptDatabases) inForce(cluster [20]byte, agreed int) int {
	if agreed == 0 && k.cluster == idText(cluster) {
		return k.number
	}
	return agreed
}

// keep writes databasesFile once the topology has the number that this node uses.
func (k *keptDatabases) keep(m *Member, agreed int) {
	if agreed != m.cfg.Databases || k.writing || m.sys.Elapsed() < k.again {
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

// databasesWriter writes databasesFile, so that the member actor does not wait for the disk.
//
// Mailbox: one message, since the member actor waits for the end of each write.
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
			k.again = a.now() + time.Minute
			return
		}
		k.clusterDatabases = d
	}})
}

// directory keeps Member.Close and the databasesWriter apart, so that no file appears after the server has ended.
type directory struct {
	sync.Mutex
	left bool
}

// leave waits for a write that is under way, and prevents further ones.
func (d *directory) leave() {
	d.Lock()
	defer d.Unlock()
	d.left = true
}

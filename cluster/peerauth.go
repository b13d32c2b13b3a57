package cluster

import (
	"errors"
	"io/fs"
	"time"

	"duva/actor"
	"duva/cluster/acl"
	"duva/cluster/internal/memberstate/peerauth"
	"duva/cluster/internal/memberstate/shareddefs"
	"duva/cluster/internal/storage/datadir"
	"duva/cluster/peer"
	"duva/cluster/topology"
	"duva/config"
	"duva/persist"
	"duva/persist/vfs"
)

// Package peerauth decides what this node demands on its cluster port. This file proposes its texts, and reads and
// writes its files.

// Door implements peer.Doorkeeper.
func (m *Member) Door() peer.Door { return m.peerAuth.Demands() }

// authCluster describes the members of a topology for the policy. The links need not be open yet.
func (m *Member) authCluster(t *topology.Topology) peerauth.Cluster {
	connections := func() []peer.Connection { return m.links.Connections() }
	return peerauth.Cluster{Self: m.self.Load().Node, Topology: t, Connections: connections}
}

// demandsPeriod is the time between two proposals of demands.
const demandsPeriod = time.Second

// proposeDemands proposes the texts that this node needs for its demands. After an error, a later beat tries again, and
// a finding reports the open port meanwhile.
func (a *memberActor) proposeDemands() {
	missing := func() []topology.TextChange {
		return a.m.peerAuth.Changes(a.m.authCluster(&a.topo), a.texts.Of(shareddefs.Demands))
	}
	if a.now() < a.nextDemands || a.edits.Busy() || len(missing()) == 0 {
		return
	}
	a.nextDemands = a.now() + demandsPeriod
	a.queueEdit(ownEdit(shareddefs.Demands, missing, func(error) {}))
}

// CheckDoor returns warnings about the cluster port of a server with these settings and users, whose directory is disk.
// The server may run meanwhile.
func CheckDoor(cfg *config.Config, users *acl.Users, disk vfs.Disk) (warnings []string) {
	if users == nil {
		return nil
	}
	dir, _ := readAuthFiles(disk) // the start reports a damaged file
	return dir.CheckPort(cfg, users)
}

// CheckPassword returns an error if a member that has had a password would start without one, and a warning if
// requirepass has no effect. users are those of the settings, and disk is the directory of the server, which may run
// meanwhile.
func CheckPassword(cfg *config.Config, users *acl.Users, disk vfs.Disk) (warnings []string, err error) {
	if users == nil {
		return nil, nil
	}
	dir, err := readAuthFiles(disk)
	if err != nil {
		return nil, err
	}
	return dir.CheckPassword(cfg, users)
}

// readAuthFiles reads the files that decide who may connect. It returns an error only if the users cannot be read.
func readAuthFiles(disk vfs.Disk) (dir peerauth.Directory, err error) {
	id, err := persist.Owner(disk)
	if err != nil || id.Shards == 0 {
		return dir, nil
	}
	dir.Member, dir.HadPassword = true, readPasswordMark(disk) == id.Repl
	dir.Demands, _ = readTexts(disk, id.Repl, shareddefs.Demands)
	dir.Users, err = readTexts(disk, id.Repl, shareddefs.Users)
	return dir, err
}

// Each member has a requirepass of its own, and an administrator of one member rules the whole cluster. So a member
// that restarts without its password would open a cluster that is closed otherwise. A file reminds it of the password,
// and then it refuses to start.

// passwordMarkFile has the id of the cluster in which this node asks clients for a password, while a secret or a key
// protects the cluster port.
const passwordMarkFile = datadir.HadPassword

// passwordMark is the state of passwordMarkFile.
type passwordMark struct {
	repl    [20]byte      // the content; zero: there is no file
	writing bool          // the writer is busy
	again   time.Duration // the earliest time of the next attempt after an error
	writer  *actor.Ref[[20]byte]
}

// readPasswordMark returns the content of passwordMarkFile, or zero if there is none.
func readPasswordMark(disk vfs.Disk) (repl [20]byte) {
	b, _ := vfs.ReadFile(disk, passwordMarkFile, int64(len(repl)))
	copy(repl[:], b)
	return repl
}

// keep writes passwordMarkFile when the node is protected, and deletes it when somebody has removed the password of the
// running node.
func (p *passwordMark) keep(m *Member, demands *topology.Texts) {
	want := m.peerAuth.PasswordMark(p.repl, m.self.Load().Repl, demands)
	if want == p.repl || p.writing || m.sys.Elapsed() < p.again {
		return
	}
	if p.writer == nil { // most nodes never write the file
		p.writer = new(actor.Spawn[[20]byte](m.sys, "guard", 1, passwordMarkWriter{m}))
	}
	p.writing = p.writer.Tell(want)
}

// passwordMarkWriter writes passwordMarkFile, so that the member actor does not wait for the disk.
//
// Mailbox: one message, since the member actor waits for the end of each write.
type passwordMarkWriter struct{ m *Member }

// Receive implements actor.Receiver.
func (w passwordMarkWriter) Receive(repl [20]byte) {
	disk := w.m.ports.Disk
	var err error
	if repl != [20]byte{} {
		err = vfs.WriteFile(disk, passwordMarkFile, repl[:])
	} else if err = disk.Remove(passwordMarkFile); err == nil || errors.Is(err, fs.ErrNotExist) {
		err = disk.SyncDir(".")
	}
	w.m.certainly(answered{func(a *memberActor) {
		a.passwordMark.writing = false
		if err != nil {
			a.log.Error("cannot update the file "+passwordMarkFile+"; will retry", "error", err)
			a.passwordMark.again = a.now() + time.Second
			return
		}
		a.passwordMark.repl = repl
	}})
}

package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"

	"duva/actor"
	"duva/cluster/internal/memberstate/groups"
	"duva/cluster/internal/storage/datadir"
	"duva/cluster/node"
	"duva/config"
	"duva/persist"
	"duva/persist/vfs"
)

// A standalone server can gain and lose its log, and must keep its keys even if the process ends halfway. This file has
// the three changes, and journal.go has the log itself:
//
//	CONFIG SET appendonly yes  Journal.begin creates the log of a running server
//	CONFIG SET appendonly no   the methods of journalPort end the log, after a dump has all keys
//	--replicated               HandOver replaces the log by a dump, which the new cluster takes over

// StartAlone starts a server without a log. CONFIG SET appendonly yes begins one, unless refusal is the reason why the directory
// must have none. Close does nothing until then.
func StartAlone(sys *actor.System, cfg *config.Config, ports JournalPorts, refusal error) *Journal {
	j := newJournal(sys, &ports)
	if refusal != nil {
		ports.Node.BeginLog = func(*config.Config, func(error)) (node.Journal, error) { return nil, refusal }
	}
	j.Node = node.New(sys, cfg, ports.Node)
	j.logs.node = j.Node
	return j
}

// begin creates the log of a running server.
func (j *Journal) begin(cfg *config.Config, ports *JournalPorts, snapshotted func(error)) error {
	if j.void { // the mark would make the next start delete the new log
		if err := (journalPort{j}).Delete(); err != nil {
			return err
		}
	}
	if err := persist.Exists(ports.Disk); err == nil {
		return errors.New("another server has written a log in this directory")
	} else if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	others, _ := ports.Disk.List(datadir.Snap)
	j.snapshotted = snapshotted
	j.filled.Store(true)
	log, err := j.open(cfg, ports)
	if err == nil {
		if err = j.start(log, ports); err != nil {
			log.Close("the log cannot begin")
		}
	}
	if err != nil && len(others) == 0 { // Delete would take the files of other programs, too
		_ = persist.Delete(ports.Disk) // it fails if the log has no file yet
	}
	if err != nil && persist.Exists(ports.Disk) == nil {
		return fmt.Errorf("%w; delete %s, or the next start uses them", err, datadir.LogFiles())
	}
	return err
}

// errFirstSnapshot is the reply to CONFIG SET.
var errFirstSnapshot = errors.New("the log has begun, but its first snapshot has failed: see the log of the server. It tries again; " +
	"until then a crash loses all writes since the last dump")

// The node calls these methods for CONFIG SET appendonly no, after it has written a dump. If the process ends in
// between, HandOver deletes the rest of the log at the next start.

var errRetired = errors.New("the log is ending")

// Void makes the next start ignore the log. After an error the log is still valid, or the process ends.
func (p journalPort) Void() error {
	disk := p.ports.Disk
	err := vfs.WriteFile(disk, handOverMark, nil)
	if err == nil {
		p.void = true
		return nil
	}
	undone := disk.Remove(handOverMark)
	if undone == nil {
		undone = disk.SyncDir(".")
	}
	if undone != nil && !errors.Is(undone, fs.ErrNotExist) {
		p.ports.Stop(undone)
	}
	return err
}

// Retire allows no further snapshot, and reports whether the last one has ended. The shard actors would otherwise keep
// copying pages for a snapshot that nobody reads.
func (p journalPort) Retire() bool {
	p.retired.Store(true)
	return p.began.Load() == 0
}

// End closes the log, and prepares the Journal for another one.
func (p journalPort) End(done func()) {
	p.logs.host.Swap(nil).End("appendonly is turned off", func(error) { // nobody needs its last entries
		p.complete, p.opened, p.taking = false, false, false
		p.serving, p.floor = groups.Serving{}, 0
		p.leads.Store(false)
		p.retired.Store(false)
		p.failed.Store(false)
		p.base.Store(0)
		p.added.Store(0)
		done()
	})
}

// Delete deletes the files of a void log.
func (p journalPort) Delete() error {
	err := deleteJournal(p.ports.Disk)
	p.void = err != nil
	return err
}

// A standalone server with a log becomes the first node of a replicated server through its dump. It reads the log,
// writes the dump, and deletes the log. From then on it is a server with a dump, which the new cluster takes over.

// handOverMark is a file that exists while the log is being deleted. The dump has all keys then, and the rest of the log must not be read.
const handOverMark = datadir.Handover

var errOriginsInLog = errors.New("this directory contains a standalone server's write-ahead log, which may hold " +
	"writes that have not reached its origins: start the server without --replicated and --join, wait until " +
	"ORIGIN LIST shows no pending writes, run SAVE, stop the server, and move " +
	datadir.LogFiles() + " away")

// HandOver replaces the log of a standalone server by a dump, if cfg asks for a replicated server. With any settings it
// completes an earlier call that was interrupted. newSystem returns the actors that read the log. No server may run on
// the disk.
func HandOver(newSystem func() *actor.System, cfg *config.Config, ports JournalPorts) error {
	disk := ports.Disk
	switch mark, err := disk.Open(handOverMark, vfs.Read); {
	case err == nil:
		mark.Close()
	case !cfg.Replicated || !HasJournal(disk):
		return nil
	case len(cfg.Origins) > 0:
		return errOriginsInLog
	default:
		ports.Node.Logger.Info("converting this standalone server: writing its keys to the RDB file for the "+
			"replicated nodes to load", "file", cfg.DBFilename)
		if err = dumpJournal(newSystem(), *cfg, ports); err == nil {
			err = vfs.WriteFile(disk, handOverMark, nil)
		}
		if err != nil {
			return fmt.Errorf("cannot write the keys to %s; the write-ahead log still has all of them: %w",
				cfg.DBFilename, err)
		}
	}
	if err := deleteJournal(disk); err != nil {
		return fmt.Errorf("%s has all keys, but the old log cannot be deleted: %w", cfg.DBFilename, err)
	}
	return nil
}

// dumpJournal runs a standalone server without clients until it has read its log and written its dump. It stops sys.
func dumpJournal(sys *actor.System, cfg config.Config, ports JournalPorts) error {
	defer sys.Stop()
	cfg.Cluster, cfg.Replicated, cfg.Join = false, false, nil
	cfg.MaxMemory = 0 // so no key is evicted
	ended := make(chan error, 1)
	end := func(err error) {
		select {
		case ended <- err:
		default: // only the first result counts
		}
	}
	ports.Node.Loaded, ports.Stop = end, end
	j, err := StartJournal(sys, &cfg, ports)
	if err != nil {
		return err
	}
	if err = <-ended; err == nil {
		j.Node.Save(end)
		err = <-ended
	}
	return cmp.Or(err, j.Close("the keys move to a replicated server"))
}

// deleteJournal deletes the log of a standalone server, and then handOverMark.
func deleteJournal(disk vfs.Disk) error {
	if !HasMembersLog(disk) {
		if err := persist.Delete(disk); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	for _, dir := range []string{datadir.Snap, datadir.Log, "."} {
		if err := disk.SyncDir(dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := disk.Remove(handOverMark); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return disk.SyncDir(".")
}

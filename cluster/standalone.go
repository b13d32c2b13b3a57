package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"

	"duva/actor"
	"duva/cluster/member/groups"
	"duva/cluster/node"
	"duva/config"
	"duva/persist"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

// A standalone server can turn its write-ahead log on and off, and must not lose persisted keys even if the process
// dies halfway through. A new log protects writes only once it has its first snapshot. The log itself is in journal.go.
// This file implements the three transitions:
//
//	CONFIG SET appendonly yes  Journal.begin creates a log for a running server
//	CONFIG SET appendonly no   journalPort's methods end the log, once all keys are in an RDB file
//	--replicated               HandOver replaces the log with an RDB file, which the new cluster takes over

// StartAlone starts a standalone server without a write-ahead log. CONFIG SET appendonly yes creates one, unless
// refusal is not nil, in which case the command fails with that error. Close does nothing until there is a log.
func StartAlone(sys *actor.System, cfg *config.Config, ports JournalPorts, refusal error) *Journal {
	j := newJournal(sys, &ports)
	if refusal != nil {
		ports.Node.BeginLog = func(*config.Config, func(error)) (node.Journal, error) { return nil, refusal }
	}
	j.Node = node.New(sys, cfg, ports.Node)
	j.logs.node = j.Node
	return j
}

// begin creates a write-ahead log for a running server.
func (j *Journal) begin(cfg *config.Config, ports *JournalPorts, snapshotted func(error)) error {
	if j.void { // a leftover handOverMark would make the next startup delete the new log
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
	// Clean up, unless the snapshot directory already had files: persist.Delete would remove those too.
	if err != nil && len(others) == 0 {
		_ = persist.Delete(ports.Disk) // fails if the log has no files yet
	}
	if err != nil && persist.Exists(ports.Disk) == nil {
		return fmt.Errorf("%w; delete %s, or the next start uses them", err, datadir.LogFiles())
	}
	return err
}

// errFirstSnapshot is the reply to CONFIG SET appendonly yes if the new log's first snapshot fails.
var errFirstSnapshot = errors.New(
	"the log has begun, but its first snapshot has failed: see the log of the server. It tries again; " +
		"until then a crash loses all writes since the last dump")

// The node calls the following methods for CONFIG SET appendonly no, after it has written an RDB file. If the process
// dies partway through, HandOver deletes the rest of the log on the next startup.

var errRetired = errors.New("the log is ending")

// Void marks the log as obsolete, so that the next startup ignores it. On error, either the log remains valid or the
// process is stopped.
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

// Retire prevents further snapshots, and reports whether the last one has finished. The log must not be closed before
// then, or the shard actors would keep copying pages for a snapshot that no one reads.
func (p journalPort) Retire() bool {
	p.retired.Store(true)
	return p.began.Load() == 0
}

// End closes the log, and resets the Journal so that it can start a new one.
func (p journalPort) End(done func()) {
	p.logs.host.Swap(nil).End("appendonly is turned off", func(error) { // the log's last entries are not needed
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

// Delete deletes the files of a log that Void has marked as obsolete.
func (p journalPort) Delete() error {
	err := deleteJournal(p.ports.Disk)
	p.void = err != nil
	return err
}

// A standalone server with a write-ahead log becomes the first node of a replicated server by way of an RDB file. It
// replays the log, writes the RDB file, and deletes the log. The new cluster then takes over that file like any other.

// handOverMark is a file that exists while the log is being deleted. At that point the RDB file contains all keys, and
// what remains of the log must not be read.
const handOverMark = datadir.Handover

var errOriginsInLog = errors.New("this directory contains a standalone server's write-ahead log, which may hold " +
	"writes that have not reached its origins: start the server without --replicated and --join, wait until " +
	"ORIGIN LIST shows no pending writes, run SAVE, stop the server, and move " +
	datadir.LogFiles() + " away")

// HandOver replaces a standalone server's write-ahead log with an RDB file, if cfg asks for a replicated server. It
// fails if there is such a log and cfg has origins. Regardless of cfg, it finishes deleting a log that has a
// handOverMark, left by an interrupted HandOver or CONFIG SET appendonly no. newSystem creates the actor system that
// replays the log. No server may be running on the disk.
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

// dumpJournal runs a standalone server without clients until it has replayed its log and written an RDB file. It then
// stops sys.
func dumpJournal(sys *actor.System, cfg config.Config, ports JournalPorts) error {
	defer sys.Stop()
	cfg.Cluster, cfg.Replicated, cfg.Join = false, false, nil
	cfg.MaxMemory = 0 // so that no key is evicted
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

// deleteJournal deletes a standalone server's log, and then handOverMark.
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

package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"

	"duva/actor"
	"duva/cluster/internal/storage/datadir"
	"duva/config"
	"duva/persist"
	"duva/persist/vfs"
)

// A server alone with a log becomes the first node of a replicated server through its dump. It reads the log, writes the dump, and deletes
// the log. From then on it is a server with a dump, which the new cluster takes over.

// handOverMark is a file that exists while the log is being deleted. The dump has all keys then, and the rest of the log must not be read.
const handOverMark = datadir.Handover

var errOriginsInLog = errors.New("this directory has the log of a server alone, which may have writes that its origins lack: start it without " +
	"--replicated and --join, run SAVE when ORIGIN LIST shows no waiting writes, stop it, and move " +
	datadir.LogFiles() + " away")

// HandOver replaces the log of a server alone by a dump, if cfg asks for a replicated server. With any settings it completes an earlier call
// that was interrupted. newSystem returns the actors that read the log. No server may run on the disk.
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
		ports.Node.Logger.Info("this server has the log of a server alone: it writes its keys to the dump, which the replicated nodes take over", "file", cfg.DBFilename)
		if err = dumpJournal(newSystem(), *cfg, ports); err == nil {
			err = vfs.WriteFile(disk, handOverMark, nil)
		}
		if err != nil {
			return fmt.Errorf("the keys of the log cannot be written to %s; the log still has all of them: %w", cfg.DBFilename, err)
		}
	}
	if err := deleteJournal(disk); err != nil {
		return fmt.Errorf("%s has all keys, but the old log cannot be deleted: %w", cfg.DBFilename, err)
	}
	return nil
}

// dumpJournal runs a server alone without clients until it has read its log and written its dump. It stops sys.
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

// deleteJournal deletes the log of a server alone, and then handOverMark.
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

package cluster

import (
	"errors"
	"fmt"
	"io/fs"

	"duva/actor"
	"duva/cluster/internal/storage/datadir"
	"duva/cluster/node"
	"duva/config"
	"duva/persist"
)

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

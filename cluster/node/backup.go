package node

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"duva/cluster/findings"
	"duva/cluster/internal/storage/datadir"
	"duva/persist/rdb"
)

// ReportBackups publishes the state of the scheduled backups for INFO, the metrics and the findings. Any goroutine may
// call it.
func (n *Node) ReportBackups(state findings.Backups) { n.nodeActor.watched.backups.Store(&state) }

// BackupScope returns a secret text that identifies the cluster for its whole life, or "" if the node is in none. bytes
// estimates the data of all shards. Any goroutine may call it.
func (n *Node) BackupScope() (cluster string, bytes int64) {
	key, routes, bytes := n.indexKey.Load(), n.shared.Routes(), n.DataBytes()
	if key == nil || routes == nil {
		return "", bytes
	}
	return fmt.Sprintf("%x %x", key[0], key[1]), bytes * int64(min(1+len(routes.Peers), len(routes.Layout.Present())))
}

// appendLogMark appends the field by which a server recognizes a backup of its own log: see Joined.
func (n *Node) appendLogMark(header []byte) []byte {
	key := n.indexKey.Load()
	if key == nil {
		return header
	}
	var id [16]byte
	binary.LittleEndian.PutUint64(id[:], key[0])
	binary.LittleEndian.PutUint64(id[8:], key[1])
	return rdb.AppendAux(header, datadir.LogField, datadir.LogMark(id))
}

// wholeBackupHeader is BackupHeader for a cut of all shards, with the field that tells a backup from a save.
func (n *Node) wholeBackupHeader() []byte {
	header := rdb.AppendAux(n.BackupHeader(), datadir.BackupField, "all")
	return rdb.AppendAux(header, "duva-time", strconv.FormatInt(n.sys.NowMillis(), 10))
}

// backups returns the last report.
func (n *Node) backups() (state findings.Backups) {
	reported, settings := n.nodeActor.watched.backups.Load(), &n.Config().Backup
	if reported != nil {
		state = *reported
	}
	if settings.To != "" {
		state.Every = settings.Every
	}
	state.Restore = n.restoreState()
	return state
}

func infoBackup(a *nodeActor, w *facts) {
	b := a.node.backups()
	w.add("backup_period_seconds", int64(b.Every.Seconds()))
	w.add("backup_last_status", okOrErr(b.Fault == ""))
	w.add("backup_failures", b.Failures)
	w.add("backup_last_file", b.File)
	w.add("backup_last_time", b.Began/1000)
	w.add("backup_last_keys", b.Keys)
	w.add("backup_last_bytes", b.Bytes)
	w.add("backup_last_duration_ms", b.Took.Milliseconds())
	w.add("backup_before_loss_file", b.BeforeLoss)
}

// writeBackups writes the metrics of the scheduled backups.
func (n *Node) writeBackups(to *strings.Builder) {
	write := func(name, kind string, value float64, help string) {
		m := metric{name: "backup_" + name, kind: kind, help: help}
		m.head(to, "duva_")
		m.sample(to, "duva_", "", value)
	}
	b := n.backups()
	write("period_seconds", gauge, b.Every.Seconds(), "Time between two backups; 0: the server takes none")
	write("last_success_timestamp_seconds", gauge, float64(b.Began/1000), "When the last backup began; 0: there is none")
	write("last_keys", gauge, float64(b.Keys), "Keys in the last backup")
	write("last_size_bytes", gauge, float64(b.Bytes), "Length of the last backup")
	write("last_duration_seconds", gauge, b.Took.Seconds(), "Time for writing and verifying the last backup")
	write("failures_total", counter, float64(b.Failures), "Failed attempts of this node to find, take or prune backups")
}

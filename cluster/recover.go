package cluster

import (
	"errors"
	"io"
	"log/slog"
	"strings"
	"sync/atomic"

	"duva/cluster/acl"
	"duva/cluster/member/groups"
	"duva/cluster/member/shareddefs"
	"duva/cluster/node"
	"duva/cluster/recovery"
	"duva/cluster/recovery/crashloop"
	"duva/cluster/topology"
	"duva/config"
	"duva/persist"
	"duva/persist/vfs"
	"duva/raft"
)

// Recover implements --recover. users are the users from the configuration. complete is false if the report lists a
// problem, such as missing slots or a damaged input file. The output file only appears once it has been fully written.
func Recover(cfg *config.Config, users *acl.Users, report, progress io.Writer) (complete bool, err error) {
	return recovery.Run(recovery.Job{Config: cfg, Users: users, Member: readMember, CheckLevel: CheckLevel,
		Report: report, Progress: progress})
}

// readMember reads the files that a cluster member keeps next to its log.
func readMember(disk vfs.Disk, id persist.Identity) (m recovery.Member, err error) {
	m.Shape = node.Shape{Shards: id.Shards, Databases: readDatabases(disk, id.Repl).number}
	if id.Shards == replicatedShards {
		m.Shards, m.Replicated = 1, true
	}
	spread, err := readSpread(disk, id.Repl)
	m.SpreadKeys = spread.List
	read := func(kind shareddefs.Kind) topology.Texts {
		stored, readErr := readTexts(disk, id.Repl, kind)
		if readErr != nil {
			err = errors.Join(err, readErr)
			return topology.Texts{}
		}
		return stored
	}
	m.Texts = topology.Topology{
		Users:     read(shareddefs.Users),
		Libraries: read(shareddefs.Libraries),
		Indexes:   read(shareddefs.Indexes),
		Settings:  read(shareddefs.Settings),
	}
	for _, text := range read(shareddefs.Demands).List {
		m.Restoring = m.Restoring || text.Name == restoreText && parseRestoreMark(text.Body).Running()
	}
	return m, err
}

// NewWitness returns a node.Ports.Witness that lets the server report which log entry killed its previous startup. dir
// is the path of disk.
func NewWitness(disk vfs.Disk, dir string, log *slog.Logger) node.Witness {
	w := &replayWatch{disk: disk, dir: dir, log: log}
	w.notes.Store(new(crashloop.NoteFile))
	return w
}

// replayWatch helps the operator out of a crash loop. If a log entry kills the process, for example by exhausting its
// memory, every restart replays the entry and dies again. replayWatch tells package crashloop which entries are being
// replayed, so that the next startup can report the entry, along with the --recover command that saves the keys written
// before it.
type replayWatch struct {
	disk  vfs.Disk
	dir   string
	log   *slog.Logger
	notes atomic.Pointer[crashloop.NoteFile]
}

// watchReplay tells the node's replayWatch, if it has one, which entries this startup will replay. It also logs the
// entries at which the previous startup died.
func watchReplay(n *node.Node, log *persist.Log) {
	w, ok := n.Witness().(*replayWatch)
	if !ok {
		return
	}
	var logs []crashloop.Log
	for _, g := range log.Groups() {
		s, shard := log.State(g), node.Whole
		if n.Clustered() {
			shard = groups.Shard(raft.Group(g))
		}
		if shard >= 0 && s.Hard.Last > s.Floor.Index {
			logs = append(logs, crashloop.Log{Shard: shard, Floor: s.Floor.Index, Last: s.Hard.Last})
		}
	}
	notes, suspects := crashloop.Begin(w.disk, logs)
	w.notes.Swap(notes).End()
	for _, note := range suspects {
		w.log.Error("the previous startup died while replaying this write-ahead log entry; if that keeps happening, "+
			"give the server more memory, or run this command line to recover the earlier keys (see recover.md)",
			"written", recovery.FormatTime(note.Time), "commands", note.Commands, "index", note.Index,
			"starts", note.Starts, "line", recovery.CommandLine(w.dir, note.Time))
	}
}

// Opens implements node.Witness.
func (w *replayWatch) Opens(shard int, e *node.Entry) bool {
	notes := w.notes.Load()
	if !notes.Wants(shard, e.Index) {
		return false
	}
	outline := node.OutlineOf(e.Data)
	commands := strings.ToUpper(strings.Join(outline.Commands, ","))
	notes.Open(crashloop.Note{Shard: shard, Index: e.Index, Time: outline.Time, Commands: commands})
	return true
}

// Closed implements node.Witness.
func (w *replayWatch) Closed(shard int) { w.notes.Load().Close(shard) }

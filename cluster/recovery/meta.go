package recovery

import (
	"cmp"
	"errors"
	"io"
	"io/fs"

	"duva/cluster/node/indexset"
	"duva/cluster/topology"
	"duva/persist"
	"duva/persist/datadir"
	"duva/persist/vfs"
	"duva/raft"
)

// readCluster finds the newest state of the meta group, the Raft group that stores the cluster's metadata. The files
// next to the logs hold copies of its users, settings, libraries and indexes, which help if its replicas are damaged.
func (r *recovery) readCluster() {
	t, unfinished := &r.setup.cluster, true
	for i, d := range r.dirs {
		m, err := r.Member(withoutSecrets{d.disk}, d.archive.Identity)
		if err != nil {
			r.problem("%s has a damaged file: %v", d.path, err)
		}
		if i == 0 {
			r.shape, *t = m.Shape, *topology.New(m.Shards)
		}
		r.shape.Databases = cmp.Or(r.shape.Databases, m.Databases)
		r.shape.SpreadKeys = cmp.Or(r.shape.SpreadKeys, m.SpreadKeys)
		unfinished = unfinished && (m.Restoring || d.has(datadir.Founding))
		r.learn(&m.Texts)
	}
	if unfinished {
		r.problem("keys may be missing, because the cluster was still loading an RDB file: restore from that file " +
			"instead")
	}
	r.replayMetaGroup()
	r.shape.Databases = cmp.Or(t.Databases, r.shape.Databases)
	r.shape.SpreadKeys = cmp.Or(t.SpreadKeys, r.shape.SpreadKeys)
	r.setup.indexes = r.withIndexes(nil, t.Indexes)
	for _, library := range t.Libraries.List {
		r.setup.libraries = append(r.setup.libraries, []byte(library.Body))
	}
}

// withoutSecrets treats a node's unreadable private files as missing, for a user who may read only the log. The log
// contains the same definitions.
type withoutSecrets struct{ vfs.Disk }

func (d withoutSecrets) Open(name string, mode vfs.Mode) (vfs.File, error) {
	file, err := d.Disk.Open(name, mode)
	if datadir.Secret(name) && errors.Is(err, fs.ErrPermission) {
		return nil, fs.ErrNotExist
	}
	return file, err
}

// replayMetaGroup rebuilds the topology from each replica of the meta group. Uncommitted entries are used only if no
// replica has a later term, because another leader may have overwritten them.
func (r *recovery) replayMetaGroup() {
	var all []leg
	lastTerm := uint64(0)
	for _, d := range r.dirs {
		for _, s := range d.archive.Strands {
			if s.Group == metaGroup {
				all = append(all, leg{history: &history{Strand: s, dir: d}, last: s.Hard.Last})
				lastTerm = max(lastTerm, s.LastTerm)
			}
		}
	}
	for _, l := range all {
		if l.LastTerm < lastTerm {
			l.last = l.Hard.Commit
		}
		if err := r.replayMetaStrand(l); err != nil {
			r.problem("%s has a damaged replica of the cluster's membership and users: %v", l.dir.path, err)
		}
	}
}

// replayMetaStrand starts as early as possible, so that it sees the indexes from before a flush.
func (r *recovery) replayMetaStrand(l leg) error {
	if l.From.Index == 0 {
		return r.applyMeta(topology.New(r.shape.Shards), l)
	}
	var oldest persist.Snapshot
	for _, s := range l.Snapshots {
		if !s.Damaged && (oldest.Name == "" || s.Index < oldest.Index) {
			oldest = s
		}
	}
	if oldest.Name == "" {
		return nil
	}
	t, err := l.dir.readTopology(oldest.Name)
	if err != nil {
		return err
	}
	l.after = oldest.Index
	return r.applyMeta(t, l)
}

func (d *directory) readTopology(snapshot string) (*topology.Topology, error) {
	file, err := d.archive.Open(snapshot)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	content, err := io.ReadAll(io.NewSectionReader(file, 0, maxSetupBytes))
	if err != nil {
		return nil, err
	}
	return topology.Decode(content)
}

func (r *recovery) applyMeta(t *topology.Topology, l leg) error {
	defer r.learn(t)
	return l.Read(l.after, l.last, func(entries []persist.Entry) error {
		for _, e := range entries {
			if e.Kind != persist.Command {
				continue
			}
			change, err := topology.ParseEntry(e.Data)
			if err != nil {
				return err
			}
			before := t.Indexes
			t.Apply(raft.Index(e.Index), &change) // a rejected entry has no effect
			if len(t.Indexes.List) == 0 && r.undoesDrop(change.Time) {
				r.setup.dropped = r.withIndexes(r.setup.dropped, before)
			}
		}
		return nil
	})
}

// learn adopts the parts of other that are newer than what we already know.
func (r *recovery) learn(other *topology.Topology) {
	t, known := &r.setup.cluster, r.setup.cluster
	if other.Version > t.Version {
		*t = *other
	}
	t.Users, t.Settings = newer(known.Users, other.Users), newer(known.Settings, other.Settings)
	t.Libraries, t.Indexes = newer(known.Libraries, other.Libraries), newer(known.Indexes, other.Indexes)
}

// newer returns the newer of a and b. On a tie it prefers b, which was read later. The logs are read last, and unlike
// the files next to them, they have checksums.
func newer(a, b topology.Texts) topology.Texts {
	if a.Version > b.Version {
		return a
	}
	return b
}

// withIndexes returns set plus the definitions whose names are not in it yet.
func (r *recovery) withIndexes(set *indexset.Set, definitions topology.Texts) *indexset.Set {
	for _, text := range definitions.List {
		if set.Get(text.Name) != nil {
			continue
		}
		more, err := set.WithText([]byte(text.Body))
		if err != nil {
			r.problem("the index %q is missing: %v", text.Name, err)
			continue
		}
		set = more
	}
	return set
}

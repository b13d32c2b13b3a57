package recovery

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/acl"
	"duva/cluster/backup"
	"duva/cluster/crossnode/settings"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/node"
	"duva/cluster/node/indexset"
	"duva/cluster/topology"
	"duva/persist/datadir"
	"duva/persist/rdb"
	"duva/persist/vfs"
	"duva/raft"
)

const (
	maxSetupBytes = 128 << 20 // a larger file of definitions or users is treated as damaged

	// dropLead is how much time we allow between the two steps of a flush: dropping the indexes, and then deleting the
	// keys.
	dropLead cache.Millis = 10_000
)

// setup is the recovered state other than the keys.
type setup struct {
	cluster   topology.Topology // the newest version of each part; zero for a standalone server
	libraries [][]byte
	indexes   *indexset.Set
	dropped   *indexset.Set // indexes dropped by flushes that --until undoes
}

func (r *recovery) readSetup() {
	d := r.dirs[0]
	if d.archive.Identity.Shards != 0 {
		r.readCluster()
		return
	}
	r.readFile(d, datadir.Functions, func(content []byte) (err error) {
		r.setup.libraries, err = rdb.ParseFunctionsPayload(content, script.MaxLibraryBytes)
		return err
	})
	r.readFile(d, datadir.Indexes, func(content []byte) (err error) {
		r.setup.indexes, err = indexset.ParseFile(content)
		return err
	})
	r.readFile(d, datadir.DroppedIndexes, func(content []byte) (err error) {
		if at, _ := headOf(bytes.NewReader(content)); r.undoesDrop(at) {
			r.setup.dropped, err = indexset.ParseFile(content)
		}
		return err
	})
}

// undoesDrop reports whether --until undoes a drop of all indexes at the given time.
func (r *recovery) undoesDrop(at cache.Millis) bool {
	return r.until != never && at >= r.until-dropLead
}

// readFile passes a file's contents to parse, if the file exists.
func (r *recovery) readFile(d *directory, name string, parse func([]byte) error) {
	content, err := vfs.ReadFile(d.disk, name, maxSetupBytes)
	if err == nil {
		err = parse(content)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		r.problem("%s has a damaged file: %s: %v", d.path, name, err)
	}
}

// header returns the start of the RDB file, including the indexes and functions.
func (r *recovery) header(now cache.Millis) []byte {
	indexes, err := r.setup.dropped.Merged(r.setup.indexes)
	if err != nil {
		indexes = r.setup.indexes
		r.problem("the indexes from before the flush are missing: %v", err)
	}
	if more := len(indexes.All()) - len(r.setup.indexes.All()); more > 0 {
		r.note("Dropped indexes that were recovered: %d.", more)
	}
	header := indexes.AppendAux(rdb.AppendHeader(nil, node.DumpHeader(now)))
	var encoder rdb.Encoder
	for _, text := range r.setup.libraries {
		header = encoder.AppendFunction(header, text)
	}
	if r.shape.Shards == 0 { // in a cluster, each shard's dump includes this field
		header = rdb.AppendAux(header, datadir.BackupField, "all")
	}
	return header
}

// manifestSetup returns the users and settings as a backup would record them.
func (r *recovery) manifestSetup() (s backup.Setup) {
	own, t := map[string]string{}, &r.setup.cluster
	for _, u := range r.Users.All() {
		own[u.Name()] = u.Rules()
	}
	if r.shape.Shards == 0 {
		r.note("A standalone server keeps its users and settings in its configuration: use the same configuration " +
			"for the new server.")
		return backup.Setup{
			Users:    r.withRestored(own, datadir.UsersSuffix),
			Settings: r.withRestored(r.Config.Shared(), datadir.SettingsSuffix),
		}
	}
	users := own
	if t.Users.Version != 0 {
		users = map[string]string{acl.Default: own[acl.Default]}
	}
	for _, u := range t.Users.List {
		users[u.Name] = u.Body
	}
	if !t.Users.Has(acl.Default) && r.dirs[0].has(datadir.HadPassword) {
		r.note("The nodes had a requirepass, which is not stored in their data directories: set it on the new nodes.")
	}
	s.Users, s.Settings = backup.Items(own, users), r.sharedSettings()
	s.StoredUsers, s.StoredDefault = t.Users.Version != 0, t.Users.Has(acl.Default)
	if s.StoredUsers {
		r.note("The cluster stored its own ACL users. They replace the users configured on the new servers.")
	}
	s.SpreadKeys = r.shape.SpreadKeys
	if len(t.Present()) > 1 || len(r.rows) > 1 {
		s.Split, s.Factor, s.StartFactor = r.shape.Replicated, t.Factor, r.Config.ReplicationFactor
	}
	return s
}

// sharedSettings returns the shared settings, once for each distinct startup value among the cluster's members. A
// restore treats an unfamiliar startup value as a deliberate edit and keeps it, which must not happen to a new node
// that is configured like any of the old ones.
func (r *recovery) sharedSettings() (all []backup.Item) {
	nodes := sliceutil.Map(r.setup.cluster.Members, func(m topology.Member) raft.NodeID { return m.ID })
	for _, d := range r.dirs { // in case the meta group is damaged and lists no members
		nodes = append(nodes, d.archive.Identity.Node)
	}
	for _, id := range nodes {
		items := backup.Items(settings.Stored(r.setup.cluster.Settings.List, hex.EncodeToString(id[:])))
		all = sliceutil.AppendNew(all, items...)
	}
	return all
}

// withRestored combines a standalone server's own users or settings with those it has from an earlier restore.
func (r *recovery) withRestored(own map[string]string, suffix string) []backup.Item {
	var restored []backup.Item
	parse := func(text []byte) error { return json.Unmarshal(text, &restored) }
	r.readFile(r.dirs[0], r.Config.DBFilename+suffix, parse)
	start, inForce := maps.Clone(own), maps.Clone(own)
	for _, item := range restored {
		start[string(item.Name)], inForce[string(item.Name)] = string(item.Start), string(item.Value)
	}
	return backup.Items(start, inForce)
}

package node

import (
	"slices"

	"duva/cache/script"
	"duva/cluster/node/feed"
	"duva/cluster/node/indexset"
	"duva/resp"
)

// Several actors modify the libraries and indexes, without holding any shard. A mutex therefore orders these changes
// relative to the start of a full sync.

// storeLibraries replaces this node's libraries, and sends the difference to Redis replicas.
func (n *Node) storeLibraries(all *script.Libraries) {
	f := n.feed
	f.definitions.Lock()
	defer f.definitions.Unlock()
	if f.sendsDefinitions() {
		f.sendLibraries(n.Libraries(), all)
	}
	n.shared.Scripts.SetLibraries(all)
}

// store replaces this node's indexes, and sends the difference to Redis replicas.
func (x *indexes) store(all *indexset.Set) {
	f := x.node.feed
	f.definitions.Lock()
	defer f.definitions.Unlock()
	before := x.set.Swap(all)
	if f.sendsDefinitions() {
		f.sendIndexes(before, all)
	}
}

// sendsDefinitions reports whether changes to definitions should be sent to replicas. A node that has left its cluster
// drops all definitions, and its replicas must not do the same, so in that case it ends the feed.
func (f *replicaFeed) sendsDefinitions() bool {
	routes := f.node.shared.Routes()
	if routes != nil && !routes.Member {
		f.End(errFeedPartial)
	}
	return f.State().History != ""
}

// attachReplica returns a new reader, and an RDB header that contains the definitions as of the reader's offset.
func (f *replicaFeed) attachReplica(replica feed.Replica) (*feed.Reader, []byte) {
	n := f.node
	f.definitions.Lock()
	defer f.definitions.Unlock()
	reader := f.Attach(randomHex(n.sys), replica)
	if replica.Server != feed.Duva { // other servers ignore the indexes in the header
		f.sendIndexes(nil, n.indexes.set.Load())
	}
	return reader, n.BackupHeader()
}

// sendLibraries sends the commands that turn before into after. Deletions come first, because a function may have moved
// to another library.
func (f *replicaFeed) sendLibraries(before, after *script.Libraries) {
	missingFrom := func(all *script.Libraries, l *script.Library) bool {
		return all.Get(l.Name) == nil || all.Get(l.Name).Text != l.Text
	}
	var commands []byte
	for _, l := range before.All() {
		if missingFrom(after, l) {
			commands = resp.AppendCommandString(commands, "FUNCTION", "DELETE", l.Name)
		}
	}
	for _, l := range after.All() {
		if !missingFrom(before, l) {
			continue
		}
		if l.UsesServer {
			f.Use(feed.ServerAPI)
		}
		commands = resp.AppendCommandString(commands, "FUNCTION", "LOAD", "REPLACE", l.Text)
	}
	f.Append(commands)
	if !slices.ContainsFunc(after.All(), func(l *script.Library) bool { return l.UsesServer }) {
		f.Forget(feed.ServerAPI)
	}
}

// sendIndexes sends the commands that turn before into after. For Redis, it uses the idempotent variants that are meant
// for replicas.
func (f *replicaFeed) sendIndexes(before, after *indexset.Set) {
	create, drop, unalias := "FT._CREATEIFNX", "FT._DROPINDEXIFX", "FT._ALIASDELIFX"
	if f.ServesValkey() {
		create, drop, unalias = "FT.CREATE", "FT.DROPINDEX", "FT.ALIASDEL"
	}
	missingFrom := func(all *indexset.Set, d *indexset.Definition) bool {
		return all.Get(d.Name()) == nil || all.Get(d.Name()).Digest != d.Digest
	}
	for _, d := range before.All() {
		if missingFrom(after, d) {
			f.Append(resp.AppendCommandString(nil, drop, d.Name())) // also drops its aliases
			continue
		}
		for _, alias := range d.Aliases {
			// An alias that moves is updated rather than deleted, so that searches that use it never fail.
			if !slices.Contains(after.Get(d.Name()).Aliases, alias) && after.Holder(alias) == nil {
				f.Append(resp.AppendCommandString(nil, unalias, alias))
			}
		}
	}
	if len(after.All()) == 0 {
		f.Forget(feed.Indexes)
	}
	for _, d := range after.All() {
		if missingFrom(before, d) {
			args, _, _ := resp.CutCommand(nil, []byte(d.Text))
			_, args, _ = indexset.CutAliases(args)
			args[0] = []byte(create)
			f.Use(feed.Indexes)
			f.Append(resp.AppendCommand(nil, args...))
		}
		for _, alias := range d.Aliases {
			if missingFrom(before, d) || !slices.Contains(before.Get(d.Name()).Aliases, alias) {
				f.Append(resp.AppendCommandString(nil, "FT.ALIASUPDATE", alias, d.Name()))
			}
		}
	}
}

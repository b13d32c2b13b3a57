package node

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"duva/cache"
	"duva/cluster/internal/crossnode/settings"
	"duva/cluster/internal/storage/datadir"
	"duva/cluster/session"
	"duva/config"
	"duva/persist/vfs"
	"duva/resp"
)

// A high min-replicas-to-write is a fence for the switch to another server. Sessions refuse new writes, and the
// keyspace refuses those that they have admitted before. Keys still expire, and are still loaded from origins.
//
// The reply to CONFIG SET promises that the feed of this node has every write that was or will be acknowledged. So the
// fence outlasts a restart: a replicated cluster stores it with its shared settings, and any other node in a file.

var errFenceAlone = errors.New("CONFIG SET failed (possibly related to argument 'min-replicas-to-write') - " +
	"this value stops or allows all writes, so set it with a command of its own")

// errFenceAbsent makes the promise of OK only for as long as the absent nodes stay away.
var errFenceAbsent = errors.New("some nodes do not answer, and would accept writes if they returned. All others " +
	"have stopped their writes. Keep those nodes stopped, or else start or remove them and try again")

// setFence puts min-replicas-to-write in force. The caller holds the tokens of all actors.
func (n *Node) setFence(cfg *config.Config) {
	n.shared.SetGate(session.NoReplicas, cfg.RefusesWrites())
	n.all.SetFenced(cfg.RefusesWrites())
}

// setsFence reports whether a CONFIG SET has min-replicas-to-write and nothing else.
func setsFence(call *cache.Call) bool {
	return len(call.Args) == 4 && config.IsMinReplicas(string(call.Args[2]))
}

// fenceChange is such a command between the change of the setting and its reply. Its steps follow each other, on any
// goroutine: store, awaitWrites if writes have stopped, and repeatOnPeers.
type fenceChange struct {
	node    *Node
	fenced  bool        // the new value stops all writes
	command []byte      // for the other nodes of a replicated cluster; nil: it concerns only this node
	done    func(error) // replies
}

// completeFence replies to such a command when the writes in flight have ended, on all nodes of a replicated cluster.
func (c *Client) completeFence(call *cache.Call) {
	f := &fenceChange{node: c.node, done: c.laterOK("ERR min-replicas-to-write is set on this node, but ")}
	f.fenced = c.node.Config().RefusesWrites()
	if c.sess.SeesOneServer() && c.node.shared.Routes().Member {
		f.command = resp.AppendCommand(nil, call.Args...)
	}
	f.store(func(err error) {
		switch {
		case err != nil:
			f.done(fmt.Errorf("a restart would undo that: %w", err))
		case f.fenced:
			f.awaitWrites(f.repeatOnPeers)
		default:
			f.repeatOnPeers()
		}
	})
}

// awaitWrites calls next when the writes that this node has proposed have ended.
func (f *fenceChange) awaitWrites(next func()) {
	n := f.node
	n.holdAll(0, func() {
		if entries := n.underWay(); entries != nil {
			entries.OnZero(next)
		} else {
			next()
		}
	})
}

// store makes the present state of the fence outlast a restart, and calls done on any goroutine.
func (f *fenceChange) store(done func(error)) {
	n := f.node
	cfg, disk := n.Config(), n.ports.Disk
	name, value := cfg.DBFilename+datadir.FenceSuffix, settings.Of(cfg)[settings.Fence]
	switch {
	case n.sharesAllSettings():
		n.ports.Settings.Share(settings.Values{settings.Fence: value}, func(bool) { done(nil) })
	case disk == nil:
		done(nil)
	default:
		n.withFiles(func() {
			if cfg.RefusesWrites() {
				done(f.unlessDiskless(vfs.WriteFile(disk, name, []byte(value))))
			} else {
				done(f.unlessDiskless(vfs.Erase(disk, name)))
			}
		}, done)
	}
}

// unlessDiskless only logs the error of a server that keeps nothing over a restart, whose dir may well be read-only.
func (f *fenceChange) unlessDiskless(err error) error {
	n := f.node
	if err == nil || n.HasLog() || len(n.Config().Save) > 0 {
		return err
	}
	n.ports.Logger.Warn("cannot persist min-replicas-to-write, so a restart will reset it", "error", err)
	return nil
}

// withStoredFence returns the settings of a node that starts, with the fence of its file.
func (n *Node) withStoredFence(cfg *config.Config) *config.Config {
	if n.sharesAllSettings() || n.ports.Disk == nil {
		return cfg
	}
	const mostDigits = 20
	fenced, name := cfg, cfg.DBFilename+datadir.FenceSuffix
	value, err := vfs.ReadFile(n.ports.Disk, name, mostDigits)
	if err == nil {
		fenced, err = cfg.Set(settings.Fence, string(value))
	}
	if err == nil {
		n.ports.Logger.Warn("writes are still blocked; run CONFIG SET min-replicas-to-write 0 to allow them",
			"file", name)
		return fenced
	}
	if !errors.Is(err, fs.ErrNotExist) {
		n.ports.Logger.Warn("cannot tell whether writes were blocked before the restart; allowing them",
			"file", name, "error", err)
	}
	return cfg
}

// repeatOnPeers repeats the command on the other nodes of a replicated cluster, if there are any, and replies.
func (f *fenceChange) repeatOnPeers() {
	n, done := f.node, f.done
	if f.command == nil {
		done(nil)
		return
	}
	n.gather(gathering{command: f.command}, func(all []peerReply) {
		failed := slices.IndexFunc(all, func(r peerReply) bool { return r.err != errAbsent && r.value().Err() != "" })
		switch {
		case failed >= 0:
			done(fmt.Errorf("not on %s: %s", all[failed].peer, all[failed].value().Err()))
		case !f.fenced:
			done(nil)
		case slices.ContainsFunc(all, func(r peerReply) bool { return r.err == errAbsent }):
			n.afterAcknowledged(func(err error) { done(cmp.Or(err, errFenceAbsent)) })
		default:
			n.afterAcknowledged(done)
		}
	})
}

package node

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"duva/cache"
	"duva/cluster/crossnode/settings"
	"duva/cluster/session"
	"duva/config"
	"duva/persist/datadir"
	"duva/persist/vfs"
	"duva/resp"
)

// A high min-replicas-to-write acts as a write fence during a cutover to another server. Sessions reject new writes,
// and the keyspace rejects those that sessions had already admitted. Keys still expire, and are still loaded from
// origins.
//
// The reply to CONFIG SET guarantees that this node's feed contains every write that was or will be acknowledged. The
// fence must therefore survive a restart. A cluster that was created as replicated stores it with its shared settings,
// even if it has since become sharded. Any other node stores it in a file.

var errFenceAlone = errors.New("CONFIG SET failed (possibly related to argument 'min-replicas-to-write') - " +
	"this value stops or allows all writes, so set it with a command of its own")

// errFenceAbsent is the reply if some nodes are unreachable. It gives the same guarantee as OK, but only as long as
// those nodes stay down.
var errFenceAbsent = errors.New("some nodes do not answer, and would accept writes if they returned. All others " +
	"have stopped their writes. Keep those nodes stopped, or else start or remove them and try again")

// setFence applies min-replicas-to-write. The caller must hold the tokens of all actors.
func (n *Node) setFence(cfg *config.Config) {
	n.shared.SetGate(session.NoReplicas, cfg.RefusesWrites())
	n.shared.SetMinReplicas(cfg.MinReplicas)
	n.all.SetFenced(cfg.RefusesWrites())
}

// setsFence reports whether a CONFIG SET changes only min-replicas-to-write.
func setsFence(call *cache.Call) bool {
	return len(call.Args) == 4 && config.IsMinReplicas(string(call.Args[2]))
}

// fenceChange tracks a CONFIG SET min-replicas-to-write from the change of the setting until the reply. Its steps run
// sequentially, on any goroutine: store, then awaitWrites if writes are now blocked, then repeatOnPeers.
type fenceChange struct {
	node    *Node
	fenced  bool        // the new value blocks all writes
	command []byte      // to send to the other replicated nodes; nil if it only affects this node
	done    func(error) // sends the reply
}

// completeFence persists a change of min-replicas-to-write, and then replies to CONFIG SET. If the new value blocks
// writes, it first waits for those in flight. In a replicated cluster, it also waits for the other nodes.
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

// awaitWrites calls next once the writes that this node has proposed have finished.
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

// store persists the current state of the fence, and calls done on any goroutine.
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

// unlessDiskless returns err, unless the server persists nothing. Such a server's data directory may well be read-only,
// so the error is only logged.
func (f *fenceChange) unlessDiskless(err error) error {
	n := f.node
	if err == nil || n.HasLog() || len(n.Config().Save) > 0 {
		return err
	}
	n.ports.Logger.Warn("cannot persist min-replicas-to-write, so a restart will reset it", "error", err)
	return nil
}

// withStoredFence returns a starting node's configuration, with the fence from its file applied.
func (n *Node) withStoredFence(cfg *config.Config) *config.Config {
	if n.sharesAllSettings() || n.ports.Disk == nil {
		return cfg
	}
	const maxDigits = 20
	fenced, name := cfg, cfg.DBFilename+datadir.FenceSuffix
	value, err := vfs.ReadFile(n.ports.Disk, name, maxDigits)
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

// repeatOnPeers sends the command to the other nodes of a replicated cluster, if there are any, and then replies.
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

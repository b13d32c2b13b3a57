package node

import (
	"bytes"
	"cmp"

	"duva/actor"
	"duva/cache"
	"duva/cluster/node/handler"
	"duva/cluster/session"
	"duva/cluster/session/trait"
	"duva/config"
	"duva/resp"
)

// WAITAOF waits until writes have been synced to disk. A node applies a write before the client gets the reply,
// so one SyncLog is enough for that node, regardless of the fsync setting. For other nodes, the command first counts
// the replicas as WAIT does, and then asks all nodes to sync their logs.

// LogSyncer is the part of a Cluster or Journal that syncs its log on request.
type LogSyncer interface {
	// SyncLog makes all entries that the node has applied durable. done is called once, possibly on another actor. The
	// node does not call SyncLog again before then.
	SyncLog(done func(synced bool))

	// LogLags reports whether the node has applied entries that so far only the logs of other nodes have written.
	LogLags() bool
}

// diskWait is the WAITAOF-specific part of a copiesWait. It is owned by the node actor.
type diskWait struct {
	needsLocal bool
	syncing    bool  // this node's log is being synced
	local      bool  // this node's log has been synced
	asking     bool  // still counting the other nodes, or waiting for their answers
	others     int64 // number of other nodes whose replicas are synced
}

// append appends the WAITAOF reply to r.
func (d *diskWait) append(r *resp.Reply) {
	r.Array(2)
	r.Int(int64(handler.Flag(d.local)))
	r.Int(d.others)
}

// diskWaitStep is a message that runs a function on the node actor.
type diskWaitStep func(*nodeActor)

func (diskWaitStep) toNode() {}

// parseWaitAOF parses WAITAOF numlocal numreplicas timeout. If the arguments are invalid, it replies with an error and
// returns nil.
func parseWaitAOF(call *cache.Call) *copiesWait {
	local, isNumber := cache.ParseInt(call.Args[1])
	wanted, counted := cache.ParseInt(call.Args[2])
	switch {
	case !isNumber:
		call.Reply.Error(cache.ErrNotInteger)
	case local < 0 || local > 1:
		call.Reply.Error("ERR value is out of range, value must between 0 and 1")
	case !counted || wanted < 0:
		call.Reply.Error("ERR value is out of range, must be positive")
	default:
		if limit, ok := handler.ParseTimeout(call, call.Args[3]); ok {
			disks := &diskWait{needsLocal: local == 1}
			return &copiesWait{cmd: call.Cmd, wanted: wanted, until: limit, pause: firstLook, disks: disks}
		}
	}
	return nil
}

// waitForDisksInScript implements WAITAOF in a script. A script's writes are not on any disk until it ends, so both
// counts are 0.
func waitForDisksInScript(_ *Node, call *cache.Call) {
	if w := parseWaitAOF(call); w != nil {
		w.disks.append(call.Reply)
	}
}

// waitForDisks implements WAITAOF numlocal numreplicas timeout. In a transaction, it never blocks.
func waitForDisks(a *nodeActor, c *Client, call *cache.Call) {
	n, w := a.node, parseWaitAOF(call)
	if w == nil {
		return
	}
	d, log := w.disks, n.logSyncer()
	switch {
	case log == nil && d.needsLocal:
		call.Reply.Error("ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.")
		return
	case c.work.kind == session.Exec:
		d.local = log != nil && n.Config().Fsync == config.FsyncAlways && !log.LogLags()
		d.append(call.Reply)
		return
	case c.sess.Relays() && log != nil: // many clients share a forwarding connection, so wait only for our own log
		reply := c.later()
		a.syncLog(func(synced bool) {
			d.local = synced
			reply(d.append)
		})
		return
	case log == nil && w.wanted == 0:
		d.append(call.Reply)
		return
	}
	w.client, w.until, w.silent = c, n.sys.Elapsed()+cmp.Or(w.until, handler.LongestWait), c.work.round.Silent()
	c.copies, c.waits = w, true
	c.setBlocked(true)
	d.asking = true
	n.countCopies(w)
	a.watchDisks(w)
}

// logSyncer returns the node's log, or nil if it has no log on disk.
func (n *Node) logSyncer() (log LogSyncer) {
	switch {
	case n.Config().InMemory():
	case n.Clustered():
		log = n.ports.Cluster
	case n.HasLog():
		log = n.ports.Journal
	}
	return log
}

// watchDisks syncs the local log for w unless that has been done, and ends the wait when it times out. It reschedules
// itself until the wait is over.
func (a *nodeActor) watchDisks(w *copiesWait) {
	d, left := w.disks, w.until-a.node.sys.Elapsed()
	switch {
	case a.isOver(w):
		return
	case left <= 0:
		w.giveUp()
		return
	case !d.local && !d.syncing && a.node.logSyncer() != nil:
		d.syncing = true
		a.syncLog(func(synced bool) {
			d.syncing, d.local = false, synced
			a.endIfSynced(w)
		})
	}
	again := diskWaitStep(func(a *nodeActor) { a.watchDisks(w) })
	actor.After(a.node.sys, min(left, copiesPeriod), a.node.nodeRef, nodeMessage(again))
}

// endIfSynced ends a wait if the client's requirements are met.
func (a *nodeActor) endIfSynced(w *copiesWait) {
	if d := w.disks; !a.isOver(w) && !d.syncing && !d.asking && (d.local || !d.needsLocal) {
		w.end(d.append)
	}
}

var (
	syncRequest = resp.AppendCommandString(nil, "WAITAOF", "1", "0", "0")
	syncedReply = []byte("*2\r\n:1\r\n")
)

// syncCopies asks the other nodes to sync their logs. The argument copies is the number of nodes that have received the
// writes. We do not know which nodes those are, so each node that fails is assumed to be one of them.
func (a *nodeActor) syncCopies(w *copiesWait, copies int64) {
	n, d := a.node, w.disks
	conclude := func() {
		if d.asking = d.others < w.wanted; d.asking {
			a.lookAgain(w, w.pause)
		}
		a.endIfSynced(w)
	}
	if copies <= d.others {
		conclude()
		return
	}
	n.gather(gathering{command: syncRequest}, func(all []peerReply) {
		var asked, failed int64
		for _, r := range all {
			if r.err != errAbsent {
				asked++
				failed += int64(handler.Flag(r.err != nil || !bytes.HasPrefix(r.raw, syncedReply)))
			}
		}
		d.others = max(d.others, min(copies, asked)-failed)
		conclude()
	})
}

// syncs holds the callbacks that are waiting for a log sync, at most one per client. It is owned by the node actor.
type syncs struct {
	running bool
	next    []func(synced bool) // callbacks for the next sync; the running one may predate their writes
}

// syncLog syncs the log, and then calls done on the node actor.
func (a *nodeActor) syncLog(done func(synced bool)) {
	a.syncs.next = append(a.syncs.next, done)
	a.beginSync()
}

func (a *nodeActor) beginSync() {
	s := &a.syncs
	if s.running || len(s.next) == 0 {
		return
	}
	waiting := s.next
	*s = syncs{running: true}
	ended := func(synced bool) {
		a.node.certainly(diskWaitStep(func(a *nodeActor) {
			s.running = false
			for _, done := range waiting {
				done(synced)
			}
			a.beginSync()
		}))
	}
	if log := a.node.logSyncer(); log != nil {
		log.SyncLog(ended)
	} else {
		ended(false) // CONFIG SET has turned the log off
	}
}

// waitDiskCommands defines WAITAOF. It requires feature level 4, because nodes send it to each other.
var waitDiskCommands = []command{
	{run: waitForDisks, Name: "waitaof",
		Categories: cache.CategoryConnection | cache.CategoryBlocking,
		Group:      "generic", Since: "7.2.0", Level: 4,
		Complexity: "O(1)", Syntax: "numlocal:integer numreplicas:integer timeout:integer",
		Tips:     "request_policy:all_shards response_policy:agg_min",
		Traits:   trait.AllShards | trait.Inspects,
		Summary:  "Waits until all acknowledged writes are synced to the disk of this node, and to those of other nodes.",
		inScript: waitForDisksInScript},
}

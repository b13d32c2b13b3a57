package node

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"duva/cache"
	"duva/cluster/findings"
	"duva/cluster/node/feed"
	"duva/cluster/node/handler"
	"duva/cluster/session"
	"duva/config"
	"duva/resp"
)

// replicaFeed lets Redis or Valkey replicate from this node with REPLICAOF, for example to migrate away from Duva. Such
// a replica cannot read our log. It needs an RDB file, followed by a stream of all later writes as commands (see
// package feed). The file and the stream must start at the same instant, or the replica would miss a write or apply one
// twice.
//
// The keyspace only produces the stream from the first full sync until no replica has been connected for
// repl-backlog-ttl, so a node without such replicas pays nothing.
type replicaFeed struct {
	feed.Feed
	node        *Node
	definitions sync.Mutex // see feed_definitions.go

	// The remaining fields are owned by the node actor.
	active bool          // the keyspace is sending its effects to the feed
	unread time.Duration // how long no replica has been connected
	outage time.Duration // how long the node has been unable to serve replicas
	quiet  time.Duration // time since the last PING
}

const (
	feedPingPeriod = 10 * time.Second // as in Redis, whose replicas time out after a minute
	feedGrace      = 5 * time.Second  // keeps the links open during an election
)

// Reasons why a node refuses a replica or ends its feed.
var (
	errKeysReplaced = errors.New("this node has replaced its keys by a snapshot")
	errFeedUnread   = errors.New("no replica has connected within repl-backlog-ttl")
	errFeedLoading  = errors.New("this server is loading its keys")
	errFeedPartial  = errors.New("this node has no complete replica: wait until it has, or follow another node")
	errFeedCutOff   = errors.New("this node knows no leader, so it may lack writes")
	errFeedSplit    = errors.New("the cluster has become sharded, so no node has all writes: use backups instead")
	errFeedExtended = errors.New("a stream uses XNACK or XADD IDMP, which Valkey cannot load: delete it, or use Redis")
	errFeedResync   = errors.New("a command has created a large vector set at once, which only a full sync can send")
)

// ResyncRedis implements replicacmd.Sink.
func (f *replicaFeed) ResyncRedis() { f.EndForRedis(errFeedResync) }

const errFeedSharded = "ERR a sharded cluster of Duva has no replication stream, so Redis cannot be its replica: " +
	"use redis-cli --cluster backup, or GET /api/backup"

// unavailable returns the reason why this node's data may be incomplete, or nil.
func (f *replicaFeed) unavailable() error {
	n := f.node
	switch routes := n.shared.Routes(); {
	case n.shared.Refuses(session.Loading):
		return errFeedLoading
	case routes == nil:
	case n.sharded():
		return errFeedSplit
	case !routes.Member || !routes.Shards[0].Held:
		return errFeedPartial
	case !routes.Shards[0].Led && routes.Shards[0].Address == "":
		return errFeedCutOff
	}
	return nil
}

// ResumeFeed starts a partial sync for a client that sent PSYNC (Sync.Follows). It returns nil if the client needs a
// full sync with BeginFeed. The caller must close the reader.
func (c *Client) ResumeFeed() *feed.Reader { return c.node.feed.Resume(*c.sync.replica) }

// BeginFeed starts a full sync for a client that sent PSYNC (Sync.Follows). It delivers an RDB file in parts, as
// BackupAll does. Before the first part, it calls attached with a reader for the subsequent writes, which the caller
// must close. It returns false, without calling either callback, if a backup or another full sync is in progress. If
// the sync cannot start for any other reason, attached is not called, and the only part holds the error.
func (c *Client) BeginFeed(attached func(*feed.Reader), to func(part CutPart, next func())) bool {
	n, replica := c.node, *c.sync.replica
	s := n.newBackup(Whole, to)
	if s == nil {
		return false
	}
	n.afterAcknowledged(func(err error) {
		if err == nil {
			err = n.feed.beginFullSync(s, replica, attached)
		}
		if err != nil {
			s.to(CutPart{Last: true, Err: err}, nil)
		}
	})
	return true
}

// afterAcknowledged waits until this standalone or replicated node has every write that any node has acknowledged,
// regardless of the reads setting. It also tries to fetch the latest definitions (see PrepareBackup). It then runs the
// callback, with an error if it could not confirm the writes, and with the tokens of all actors held.
func (n *Node) afterAcknowledged(then func(error)) {
	if !n.Replicated() {
		n.holdAll(0, func() { then(nil) })
		return
	}
	a, read := n.shards[0], []readShard{{number: 0, strict: true}}
	end := func(err error) {
		n.holdAll(0, func() {
			if err == nil && a.replaced(read[0]) {
				err = errKeysReplaced
			}
			then(err)
		})
	}
	n.PrepareBackup(func() {
		a.schedule(func() { a.confirm(read, func(error) { end(errFeedCutOff) }, func() { end(nil) }) })
	})
}

// beginFullSync starts the snapshot and attaches the reader at the same instant. The caller must hold the tokens of all
// actors.
func (f *replicaFeed) beginFullSync(s *snapshot, replica feed.Replica, attached func(*feed.Reader)) error {
	n, err := f.node, f.unavailable()
	if err != nil {
		return err
	}
	cut := s.prepareCut(n, n.all.Cut())
	s.version, err = fitDump(&replica, cut.Version())
	if err != nil {
		for _, owner := range n.owners {
			cut.End(owner)
		}
		f.Refuse(replica, err)
		return err
	}
	n.all.SendEffects(f)
	f.active, f.unread = true, 0
	reader, header := f.attachReplica(replica)
	attached(reader)
	n.prepareSnapshot(s)
	s.buf, s.slice.cut = header, cut
	n.certain(n.shardRefs[0], &s.slice, n.shardRefs[0].Tell(&s.slice))
	return nil
}

// configure applies the feed's limits.
func (f *replicaFeed) configure(cfg *config.Config) {
	f.SetLimits(feed.Limits{Backlog: cfg.ReplBacklogSize, Reader: cfg.OutputLimits[config.OutputReplica].Hard})
}

// maintain runs once per tickPeriod. It keeps the links alive, and ends the feed if no one is reading it.
func (f *replicaFeed) maintain() {
	n := f.node
	f.Tick(tickPeriod)
	if !f.active {
		return
	}
	state, unfit, ttl := f.State(), f.unavailable(), time.Duration(n.Config().ReplBacklogTTL)*time.Second
	f.unread, f.outage, f.quiet = f.unread+tickPeriod, f.outage+tickPeriod, f.quiet+tickPeriod
	if len(state.Links) > 0 {
		f.unread = 0
	}
	if unfit == nil {
		f.outage = 0
	}
	switch {
	case state.History == "", ttl > 0 && f.unread > ttl:
		f.End(errFeedUnread)
		f.active = false
		n.holdAll(0, f.stopEffects)
	case f.outage >= feedGrace:
		f.Interrupt(unfit)
	case f.unread == 0 && f.quiet >= feedPingPeriod:
		f.quiet = 0
		f.Append(resp.AppendCommandString(nil, "PING"))
	}
}

// stopEffects stops the keyspace from sending effects, unless another replica has connected in the meantime. The caller
// must hold the tokens of all actors.
func (f *replicaFeed) stopEffects() {
	if !f.active {
		f.node.all.SendEffects(nil)
	}
}

// infoReplication writes INFO's Replication section. In a cluster, the standard Redis fields describe the other nodes,
// so PSYNC replicas get separate fields.
func infoReplication(a *nodeActor, w *facts) {
	s := a.node.feed.State()
	if a.node.Clustered() {
		w.fromCluster(a, "replication")
	} else {
		infoMaster(a, w, s)
	}
	if a.node.sharded() {
		return
	}
	w.add("feed_replicas", len(s.Links))
	infoLinks(w, "feed_replica", s.Links)
	w.add("feed_id", s.History)
	w.add("feed_offset", s.End)
	w.add("feed_lag_bytes", s.Behind())
	w.add("feed_backlog_bytes", s.End-s.First)
}

// infoMaster writes the standard Redis replication fields for a standalone server.
func infoMaster(a *nodeActor, w *facts, s feed.State) {
	active := int64(handler.Flag(s.History != ""))
	w.add("role", "master")
	w.add("connected_slaves", len(s.Links))
	infoLinks(w, "slave", s.Links)
	w.add("master_failover_state", "no-failover")
	w.add("master_replid", cmp.Or(s.History, a.replID))
	w.add("master_replid2", strings.Repeat("0", len(a.replID)))
	w.add("master_repl_offset", s.End)
	w.add("second_repl_offset", -1)
	w.add("repl_backlog_active", active)
	w.add("repl_backlog_size", active*a.node.Config().ReplBacklogSize)
	w.add("repl_backlog_first_byte_offset", s.First+active)
	w.add("repl_backlog_histlen", s.End-s.First)
}

func infoLinks(w *facts, prefix string, links []feed.Link) {
	for i, l := range links {
		state := "send_bulk"
		if l.Online {
			state = "online"
		}
		w.add(prefix+strconv.Itoa(i),
			fmt.Sprintf("ip=%s,port=%d,state=%s,offset=%d,lag=%.0f",
				l.Host, l.Port, state, l.Offset, l.Silent.Seconds()))
	}
}

// infoSyncs writes the counts of full and partial syncs.
func infoSyncs(a *nodeActor, w *facts) {
	syncs := a.node.feed.State().Syncs
	w.add("sync_full", syncs.Full)
	w.add("sync_partial_ok", syncs.Partial)
	w.add("sync_partial_err", syncs.Missed)
}

// role implements ROLE for a standalone server.
func role(a *nodeActor, _ *Client, call *cache.Call) {
	s := a.node.feed.State()
	call.Reply.Array(3)
	call.Reply.BulkString("master")
	call.Reply.Int(s.End)
	call.Reply.Array(len(s.Links))
	for _, l := range s.Links {
		handler.AppendList(call.Reply, []string{l.Host, strconv.Itoa(l.Port), strconv.FormatInt(l.Offset, 10)})
	}
}

// facts describes the feed for the findings.
func (f *replicaFeed) facts() *findings.Feed {
	s, facts := f.State(), &findings.Feed{Fenced: f.node.Config().RefusesWrites()}
	for _, gap := range s.Gaps {
		facts.Gaps = append(facts.Gaps, findings.FeedGap(gap))
	}
	if slices.ContainsFunc(s.Links, func(l feed.Link) bool { return l.Server != feed.Duva }) {
		facts.KeyBytes, facts.RawBytes = f.node.memory.ofOwners(), f.node.memory.raw()
	}
	if s.Failure.Cause != nil {
		facts.Failed = net.JoinHostPort(s.Failure.Host, strconv.Itoa(s.Failure.Port))
		facts.Cause = s.Failure.Cause.Error()
	}
	return facts
}

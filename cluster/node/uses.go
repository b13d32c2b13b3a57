package node

import (
	"slices"

	"duva/cache"
	"duva/cluster/crossnode/clienthints"
	"duva/config"
	"duva/persist/rdb"
)

// A key's "use" is its access history, which the eviction policy needs, and which survives a restart. RDB files and
// snapshots store each key's idle time or frequency, and a replica fetches the uses since its snapshot from another
// replica (see clienthints.Recall).

// auxTick is the RDB aux field that holds cache.UseTime.TickSeconds. Only files written by 0.7.0 have it.
const auxTick = "duva-tick"

// auxTickMillis is the RDB aux field that holds cache.UseTime.TickMillis.
const auxTickMillis = "duva-tick-ms"

// evictsByUse reports whether the eviction policy depends on the keys' access history.
func evictsByUse(cfg *config.Config) bool {
	order := evictionOf(cfg).Order
	return cfg.MaxMemoryPolicy != config.NoEviction && order != cache.AtRandom && order != cache.NearestDeadline
}

// withUses makes a newly started cut (a point-in-time view of the keys) include its items' access history. As in Redis,
// it only does so if the eviction policy needs it.
func (n *Node) withUses(cut *cache.Cut) *cache.Cut {
	if evictsByUse(n.Config()) {
		cut.KeepUses(n.now())
	}
	return cut
}

// mixedUsesVersion is the release whose RDB files, under LHD, store a frequency instead of an idle time for some keys.
const mixedUsesVersion = "0.9.0"

// fromMixedUses derives the LHD age of a use from a file written by mixedUsesVersion. Frequencies 6 to 9 count the hits
// of a repeatedly used key, and say nothing about its age. Such a key may be an active session, so we treat it as just
// used.
func fromMixedUses(use rdb.Use) rdb.Use {
	use.HasTicks = use.HasTicks || use.Freq >= 6 && use.Freq <= 9
	return use
}

// useRecall fetches the access history for one shard's replica.
type useRecall struct {
	clienthints.Recall
	asked cache.UseMark // when the last request was sent

	snapshotAt cache.Millis // when the snapshot's uses were measured; 0 if none was installed
	resumed    bool         // the uses have been updated since the snapshot and log were loaded
}

// resumeUses corrects the access history of a replica that could not fetch any from other replicas, for example after
// all nodes have restarted.
func (a *shardActor) resumeUses(s *logState) {
	start := 1000 * a.node.nodeActor.began
	replayed := s.Leads() || s.AppliedTime() >= start
	if s.recall.Ended() && !s.recall.resumed && replayed {
		s.recall.resumed = true
		a.space.ResumeUses(s.Number, s.recall.snapshotAt, start)
	}
}

// recallUses sends any requests for access history that are due.
func (a *shardActor) recallUses() {
	n := a.node
	if n.ports.Hints == nil || !evictsByUse(n.Config()) {
		return
	}
	for _, s := range a.ownLogs {
		a.resumeUses(s)
		if s.recall.Ended() || s.Suspended || s.Index() == 0 {
			continue
		}
		if s.recall.Ask(n.ports.Hints, s.Number, n.layout.FirstSlot(s.Number), s.Index(), n.sys.Elapsed()) {
			s.recall.asked = a.space.UseMark()
		}
	}
}

// offerRecall passes another node's request for access history, or its response, to the shard's actor. It needs no
// limit, because each replica has at most one request in flight. It is safe for concurrent use.
func (n *Node) offerRecall(shard int, from clienthints.NodeID, frame []byte) {
	if n.layout.Names(shard) {
		a := n.shards[n.layout.Owner(shard)]
		a.schedule(func() { a.hearRecall(shard, from, frame) })
	}
}

func (a *shardActor) hearRecall(shard int, from clienthints.NodeID, frame []byte) {
	i := slices.IndexFunc(a.ownLogs, func(s *logState) bool { return s.Number == shard })
	if i < 0 {
		return
	}
	n, s := a.node, a.ownLogs[i]
	uses := func(dst []byte, cursor uint64) ([]byte, uint64) {
		// All shards share one size limit, because their responses use the same connection as log replication.
		bytes := clienthints.MaxReadBytes / len(n.layout.Present())
		return a.space.AppendUses(dst, shard, cursor, bytes, n.now())
	}
	list := s.recall.HandleFrame(n.ports.Hints, from, frame, s.Index(), n.sys.Elapsed(), uses)
	s.recall.resumed = s.recall.resumed || len(list) > 0
	a.space.ReceiveUses(list, shard, s.recall.asked, n.now())
	a.recallUses()
}

package node

import (
	"slices"

	"duva/cache"
	"duva/cluster/internal/crossnode/clienthints"
	"duva/config"
	"duva/persist/rdb"
)

// A restart remembers which keys are in use. Dumps and snapshots have their idle times or frequencies, and a replica
// fetches those since its snapshot from another one: see clienthints.Recall.

// auxTick is the name of the field with cache.UseTime.TickSeconds, which only files of 0.7.0 have.
const auxTick = "duva-tick"

// auxTickMillis is the name of the field of a dump with cache.UseTime.TickMillis.
const auxTickMillis = "duva-tick-ms"

// evictsByUse reports whether the policy depends on the uses of the keys.
func evictsByUse(cfg *config.Config) bool {
	order := evictionOf(cfg).Order
	return cfg.MaxMemoryPolicy != config.NoEviction && order != cache.AtRandom && order != cache.NearestDeadline
}

// withUses gives a cut that has just begun the uses of its items. As in Redis, only a policy that needs them does.
func (n *Node) withUses(cut *cache.Cut) *cache.Cut {
	if evictsByUse(n.Config()) {
		cut.KeepUses(n.now())
	}
	return cut
}

// portableUse returns only the idle time of a use under LHD. Redis writes one opcode before a key, and some readers
// rely on that. The idle time keeps the order of use, on which the promises of the policy rest.
func portableUse(use rdb.Use) rdb.Use {
	if use.HasTicks {
		return rdb.Use{Idle: use.Idle, HasIdle: true}
	}
	return use
}

// mixedUsesVersion is the release whose dumps under LHD have a frequency in place of the idle time of some keys.
const mixedUsesVersion = "0.9.0"

// fromMixedUses gives a use of such a dump its age under LHD. The frequencies 6 to 9 count the hits of a key in
// repeated use, and tell no age. Such a key may be an active session, so it counts as just used.
func fromMixedUses(use rdb.Use) rdb.Use {
	use.HasTicks = use.HasTicks || use.Freq >= 6 && use.Freq <= 9
	return use
}

// useRecall fetches the uses for the replica of one shard.
type useRecall struct {
	clienthints.Recall
	asked cache.UseMark // when it has sent its last question

	snapshotAt cache.Millis // when the uses of its snapshot were measured; 0: it has installed none
	resumed    bool         // the uses are no longer just those that the snapshot and the log have left
}

// resumeUses corrects the uses of a replica that has learned none from others, as after a restart of all nodes.
func (a *shardActor) resumeUses(s *logState) {
	start := 1000 * a.node.nodeActor.began
	replayed := s.Leads() || s.AppliedTime() >= start
	if s.recall.Ended() && !s.recall.resumed && replayed {
		s.recall.resumed = true
		a.space.ResumeUses(s.Number, s.recall.snapshotAt, start)
	}
}

// recallUses sends the questions that are due.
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

// offerRecall passes a frame to the actor of its shard. Each replica has one under way. Any goroutine may call it.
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
		bytes := clienthints.MaxReadBytes / len(n.layout.Present()) // the lists share a connection with the logs
		return a.space.AppendUses(dst, shard, cursor, bytes, n.now())
	}
	list := s.recall.HandleFrame(n.ports.Hints, from, frame, s.Index(), n.sys.Elapsed(), uses)
	s.recall.resumed = s.recall.resumed || len(list) > 0
	a.space.HearUses(list, shard, s.recall.asked, n.now())
	a.recallUses()
}

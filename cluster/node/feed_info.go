package node

import (
	"cmp"
	"fmt"
	"net"
	"strconv"
	"strings"

	"duva/cache"
	"duva/cluster/findings"
	"duva/cluster/internal/command/handler"
	"duva/cluster/internal/feed"
)

// infoReplication writes the section Replication. In a cluster the fields of Redis describe the other nodes, so the
// replicas that follow with PSYNC have fields of their own.
func infoReplication(a *nodeActor, w *facts) {
	s := a.feeding.State()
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

// infoMaster writes the fields of Redis for a standalone server.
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
			fmt.Sprintf("ip=%s,port=%d,state=%s,offset=%d,lag=%.0f", l.Host, l.Port, state, l.Offset, l.Silent.Seconds()))
	}
}

// infoSyncs writes the counts of full and partial syncs.
func infoSyncs(a *nodeActor, w *facts) {
	syncs := a.feeding.State().Syncs
	w.add("sync_full", syncs.Full)
	w.add("sync_partial_ok", syncs.Partial)
	w.add("sync_partial_err", syncs.Missed)
}

// role is ROLE for a standalone server.
func role(a *nodeActor, _ *Client, call *cache.Call) {
	s := a.feeding.State()
	call.Reply.Array(3)
	call.Reply.BulkString("master")
	call.Reply.Int(s.End)
	call.Reply.Array(len(s.Links))
	for _, l := range s.Links {
		handler.AppendList(call.Reply, []string{l.Host, strconv.Itoa(l.Port), strconv.FormatInt(l.Offset, 10)})
	}
}

// feedFacts describes the feed for the findings.
func (a *nodeActor) feedFacts() *findings.Feed {
	s, facts := a.feeding.State(), &findings.Feed{Fenced: a.node.Config().RefusesWrites()}
	for _, gap := range s.Gaps {
		facts.Gaps = append(facts.Gaps, findings.FeedGap(gap))
	}
	if s.Failure.Cause != nil {
		facts.Failed = net.JoinHostPort(s.Failure.Host, strconv.Itoa(s.Failure.Port))
		facts.Cause = s.Failure.Cause.Error()
	}
	return facts
}

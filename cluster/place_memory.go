package cluster

import (
	"duva/cluster/member/groups"
	"duva/cluster/member/moves"
	"duva/cluster/member/placement"
	"duva/raft"
)

// This file sends and answers the questions of a moves.Survey, which collects shard sizes and memory limits.

// surveyed passes the callback a placement input that includes shard sizes. It does so immediately if the last survey
// is still valid, and otherwise after a new one.
func (a *memberActor) surveyed(then func(*placement.Input)) {
	deliver := func() {
		in := a.moveFacts().Input()
		a.survey.Limit(in)
		then(in)
	}
	if a.survey.Valid(a.known()) {
		deliver()
		return
	}
	a.afterSurvey = append(a.afterSurvey, deliver)
	if len(a.afterSurvey) == 1 {
		a.takeSurvey()
	}
}

// takeSurvey collects measurements from all responsive members. A node on an earlier release reports none, and is
// treated as having no memory limit.
func (a *memberActor) takeSurvey() {
	version, others := a.topo.Version, a.neighbours.Others(a.known(), a.moveFacts().Silent)
	q := question{Kind: askMeasures, Waiting: a.m.copiesWaiting(), Pinned: a.pinned.At(a.now())}
	a.measure(func(own moves.Measures) {
		gather(a.ask, others, q, func(responses []response) {
			all, complete := map[raft.NodeID]moves.Measures{a.self(): own}, true
			for _, r := range responses {
				if r.err == nil && r.Member {
					all[r.to.Node] = r.Measures
				} else if r.err != errAbsent {
					complete = false
				}
			}
			a.survey = moves.NewSurvey(a.known(), version, all, complete)
			waiting := a.afterSurvey
			a.afterSurvey = nil
			for _, deliver := range waiting {
				deliver()
			}
		})
	})
}

// measure passes this node's measurements to the callback, which runs later on the member actor.
func (a *memberActor) measure(then func(moves.Measures)) {
	m := a.m
	m.Node.MeasureShards(func(sizes []int64) {
		m.certainly(answered{func(a *memberActor) {
			a.groups.Extend(len(sizes))
			for shard := range sizes {
				if a.groups.Report(groups.Of(shard)).View.Installing {
					sizes[shard] = 0
				}
			}
			then(moves.Measures{
				Limit: m.maxMemory(), Sizes: sizes,
				Fixed: !m.Node.Config().AutoSplit, Hazards: a.splitHazards(a.known().Shown.Present()),
				Examples: m.splitExamples(a.known().Shown.Present()),
			})
		}})
	})
}

// noteCopiesWaiting records the shards whose new replicas are waiting for free memory, or "" if there are none.
func (m *Member) noteCopiesWaiting(shards string) {
	if shards != "" && m.copiesWaiting() == "" {
		m.log.Warn("cannot place replicas, because no node has enough free memory: raise maxmemory, or add a node",
			"shards", shards)
	}
	m.waitingCopies.Store(new(moves.NewNotice(shards, m.sys.Elapsed())))
}

// copiesWaiting returns the shards whose new replicas are waiting for free memory. It is safe for concurrent use.
func (m *Member) copiesWaiting() string {
	w := m.waitingCopies.Load()
	if w == nil {
		return ""
	}
	return w.At(m.sys.Elapsed())
}

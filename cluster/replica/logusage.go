package replica

import (
	"slices"

	"duva/persist"
	"duva/raft"
)

// absentAfter is the time without an answer after which a leader keeps a long log for a peer.
const absentAfter = 250 * raft.Millisecond

// noteLaggards records whether a peer of a leader is absent or catches up.
func (h *Host) noteLaggards(r *Report) {
	now := h.driver.stepped
	lags := func(m raft.MemberStatus) bool {
		return !m.Lost && m.Match < r.View.Commit && (!m.Caught || now > m.Heard+absentAfter)
	}
	if slices.ContainsFunc(r.Members, lags) {
		h.peerLagged.Store(true)
	}
}

// logUsage returns the use of the log since the last call.
func (h *Host) logUsage() persist.Usage {
	slow := h.opt.Ports.SlowReplay
	return persist.Usage{PeerLags: h.peerLagged.Swap(false), SlowReplay: slow != nil && slow()}
}

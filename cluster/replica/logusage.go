package replica

import (
	"slices"

	"duva/persist"
	"duva/raft"
)

// absentAfter is how long a peer must be silent to count as absent. Its leader then keeps a longer log for it.
const absentAfter = 250 * raft.Millisecond

// noteLaggards records whether any of a leader's peers is absent or catching up.
func (h *Host) noteLaggards(r *Report) {
	now := h.driver.stepped
	lags := func(m raft.MemberStatus) bool {
		return !m.Lost && m.Match < r.View.Commit && (!m.Caught || now > m.Heard+absentAfter)
	}
	if slices.ContainsFunc(r.Members, lags) {
		h.peerLagged.Store(true)
	}
}

// logUsage describes how the log has been used since the last call.
func (h *Host) logUsage() persist.Usage {
	slow := h.opt.Ports.SlowReplay
	return persist.Usage{PeerLags: h.peerLagged.Swap(false), SlowReplay: slow != nil && slow()}
}

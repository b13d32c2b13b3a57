package clustertest

import (
	"regexp"
	"strconv"
	"time"
)

const leaseAll = "lease-all"

// driftingClock returns the clock for the process's replicas, or nil to use an exact one. With follower leases, any two
// clocks drift apart by up to 0.8%, which is nearly the maximum that raft.Options.LeaseDrift allows.
func (s *server) driftingClock() func() time.Duration {
	if s.w.Plan.Reads != leaseAll {
		return nil
	}
	sys, perMille := s.host.System(), time.Duration(s.number%3-1)*4
	return func() time.Duration {
		elapsed := sys.Elapsed()
		return elapsed + elapsed*perMille/1000
	}
}

var followerReadsField = regexp.MustCompile(`follower_lease_reads:(\d+)`)

// followerReads returns the number of reads that the current process has served under a follower lease.
func (s *server) followerReads() (n int) {
	if field := followerReadsField.FindStringSubmatch(s.w.ask(s, "INFO", "duva")); field != nil {
		n, _ = strconv.Atoi(field[1]) // the pattern only matches digits
	}
	return n
}

func (w *World) countFollowerReads() {
	for _, s := range w.servers {
		if w.Plan.Reads == leaseAll && s.up && !w.Failed() {
			w.labels["read under a follower's lease"] += s.followerReads()
		}
	}
}

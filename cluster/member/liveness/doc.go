// Package liveness finds out which members of the cluster answer. It runs the failure detector of package gossip in an
// actor, and publishes the result.
//
//	w := liveness.Start(sys, options, ports)
//	w.SetTopology(&t)      // at each change
//	w.Met(who, ip)         // for each connection that another node opens
//	w.Heard(node)          // for some frames of that node, at least one in each period
//	...
//	if w.State(node) == gossip.Dead { ... }
//
// A state is only a view. It may start some work sooner, such as the replacement of a dead node, but nothing may depend
// on it for its correctness.
package liveness

// Package scale prepares a running cluster for a new list of nodes. It implements --scale-to, which the Helm chart runs
// before it changes the number of pods.
//
//	job := scale.Job{Nodes: addresses, Ask: ask}
//	for job.Step() != nil {
//		... wait a moment, or give up
//	}
//
// A job drains the members that are not in the list, waits until their replicas have moved, and forgets them. In a
// replicated cluster it also sets the replication factor, so that each listed node has all keys, up to
// topology.MaxFactor nodes.
//
// # Design
//
// The list specifies the nodes that stay, not those that leave. This makes a job safe to repeat after an interruption,
// and a rollback does not need to know what it is rolling back. Nodes are recognized by the ID that they report,
// because their announced addresses may differ from those in the list. No member is selected for removal while a listed
// node is missing, because the member might be that node.
package scale

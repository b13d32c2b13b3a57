package importio

import (
	"slices"

	"duva/resp"
)

// An import opens its lanes (pipelined connections) for the cluster's initial shards. If a lane's shard splits, the
// lane keeps its connection as long as that node accepts all commands. After that, it hands its remaining commands to
// new lanes for the child shards, and routes all later commands to them.

// anySlot is used as the slot of a command that has no keys, or has keys in several slots.
const anySlot = -1

// slotOf returns the slot of a command's keys.
func (m *importing) slotOf(args [][]byte) int {
	cmd, slot := m.srv.Node.Commands().Find(args), anySlot
	if cmd == nil || !cmd.AllowsArity(len(args)) {
		return anySlot
	}
	keys, valid := cmd.CountKeys(args)
	for i := 0; valid && i < keys; i++ {
		next := m.srv.Node.Layout().Slot(args[cmd.KeyAt(args, i)])
		if i > 0 && next != slot {
			return anySlot
		}
		slot = next
	}
	return slot
}

func (j *laneJob) args() [][]byte {
	args, _, _ := resp.CutCommand(nil, j.command)
	return args
}

// handOver moves all commands to new child lanes if the shard has split, and reports whether it did. No command may be
// in flight.
func (l *lane) handOver() bool {
	if len(l.m.srv.Node.Heirs(l.shard)) == 1 {
		return false
	}
	l.change(func() {
		for _, shard := range l.m.target.Children(l.shard) {
			l.children = append(l.children, l.m.newLane(shard))
		}
		for _, job := range slices.Concat(l.refused, l.next) {
			if !job.selects {
				args := job.args()
				l.childFor(args).enqueue(job, args)
			}
		}
		l.refused, l.next, l.out = nil, nil, nil
	})
	for _, child := range l.children {
		child.start()
	}
	return true
}

// childFor returns the child that covers the command's slot, or the first child for anySlot.
func (l *lane) childFor(args [][]byte) *lane {
	slot, i := l.m.slotOf(args), 0
	for i < len(l.children)-1 && slot >= l.m.target.EndSlot(l.children[i].shard) {
		i++
	}
	return l.children[i]
}

// overtake is called when a job completes while older ones are waiting to be retried. It fails the rejected jobs whose
// retry would now run out of order, and returns the rest. A node may reject some commands and run others, because it
// became leader in between, or because it leads only one of the shard's children.
func (l *lane) overtake(refused []laneJob, later *laneJob) []laneJob {
	if len(refused) == 0 || later.selects || later.checks {
		return refused
	}
	slot := l.m.slotOf(later.args())
	overtaken := func(job laneJob) bool {
		return job.slot == slot || !l.m.target.Cluster && (job.slot == anySlot || slot == anySlot)
	}
	if !slices.ContainsFunc(refused, overtaken) {
		return refused
	}
	var kept []laneJob // a new slice, because other goroutines still read the old one
	for _, job := range refused {
		if overtaken(job) {
			l.m.replied(&job, "another command came first")
		} else {
			kept = append(kept, job)
		}
	}
	return kept
}

package clusterjoin

import "fmt"

// The shard count in a node's identity also encodes its mode, both on disk and in the handshake. No real cluster has
// this many shards, so nodes in different modes reject each other, even on releases that know only one of the modes.
const (
	ReplicatedShards = 1<<16 + 1 // the shard count of a replicated server
	MemoryMark       = 1 << 17   // added when storage is memory
)

func inMemory(shards int) bool { return shards&MemoryMark != 0 }

func replicated(shards int) bool { return shards&^MemoryMark == ReplicatedShards }

// storage returns the value of the storage setting that a shard count encodes.
func storage(shards int) string {
	if inMemory(shards) {
		return "memory"
	}
	return "disk"
}

// otherMode reports whether two nodes differ in their storage setting, or exactly one of them is replicated.
func otherMode(theirs, ours int) bool {
	return inMemory(theirs) != inMemory(ours) || replicated(theirs) != replicated(ours)
}

// mixedModes returns a reason if some of the servers that are about to form a cluster are in a different mode than this
// one. outvoted reports whether they make up at least half. If so, this server exits; otherwise it waits for them.
func mixedModes(shards int, all []Contact) (outvoted bool, why string) {
	others := 0
	for _, c := range all {
		if c.Err != nil || !otherMode(c.From.Shards, shards) {
			continue
		}
		others++
		flag, has := "--replicated", replicated(shards)
		if inMemory(c.From.Shards) != inMemory(shards) {
			flag, has = "--storage memory", inMemory(shards)
		}
		with, without := c.Target, "this server"
		if has {
			with, without = without, with
		}
		why = fmt.Sprintf("%s was started with %s, and %s without it: start all servers in --join with it, or none",
			with, flag, without)
	}
	return others > 0 && 2*others >= len(all), why
}

// otherLayout explains why a server cannot join target's cluster, whose shard count differs.
func otherLayout(target string, theirs, ours int) string {
	switch shards := theirs &^ MemoryMark; {
	case inMemory(theirs) != inMemory(ours):
		return fmt.Sprintf("the cluster of %s has storage %s, and this server was started with storage %s: "+
			"all nodes need the same --storage", target, storage(theirs), storage(ours))
	case replicated(theirs):
		return fmt.Sprintf("the cluster of %s was created with --replicated, which all its nodes need, "+
			"also after a split: start this server again with --replicated", target)
	case replicated(ours):
		return fmt.Sprintf("the cluster of %s is sharded, and this server was started with --replicated: "+
			"start it again with --cluster --shards %d instead", target, shards)
	default:
		return fmt.Sprintf("the cluster of %s has %d shards, and this server was started with %d: "+
			"start it again with --shards %d", target, shards, ours&^MemoryMark, shards)
	}
}

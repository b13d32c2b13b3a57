package clusterjoin

import "fmt"

// The number of shards in an identity also states the mode, on disk and in the handshake. No cluster has so many
// shards, so the modes refuse each other, and so do releases that know only one of them.
const (
	ReplicatedShards = 1<<16 + 1 // stands for the number of a replicated server
	MemoryMark       = 1 << 17   // is added with storage memory
)

func inMemory(shards int) bool { return shards&MemoryMark != 0 }

func replicated(shards int) bool { return shards&^MemoryMark == ReplicatedShards }

// storage returns the value of that setting.
func storage(shards int) string {
	if inMemory(shards) {
		return "memory"
	}
	return "disk"
}

// otherMode reports whether two nodes have different storages, or exactly one of them is replicated.
func otherMode(theirs, ours int) bool {
	return inMemory(theirs) != inMemory(ours) || replicated(theirs) != replicated(ours)
}

// mixedModes returns a reason if some of the servers that are about to form a cluster have another mode than this one.
// outvoted reports whether they are at least half of all. Then this server ends, and otherwise it waits for them.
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

// otherLayout tells why a server cannot join the cluster of a target whose number of shards differs.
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

package cluster

import (
	"fmt"

	"duva/config"
)

// memoryMark is added to the number of shards in the identity of a node with storage memory. So the two storages refuse each other, and
// so do releases that know only disks.
const memoryMark = 1 << 17

// storageMark returns memoryMark or 0, as the settings require.
func storageMark(cfg *config.Config) int {
	if cfg.InMemory() {
		return memoryMark
	}
	return 0
}

// storageOf returns the storage of a node with a number of shards, as it is in an identity.
func storageOf(shards int) config.Storage {
	if shards&memoryMark != 0 {
		return config.StorageMemory
	}
	return config.StorageDisk
}

// otherMode reports whether two numbers of shards, as they are in identities, have different storages, or exactly one of them is that of a
// replicated server.
func otherMode(theirs, ours int) bool {
	return storageOf(theirs) != storageOf(ours) || (theirs&^memoryMark == replicatedShards) != (ours&^memoryMark == replicatedShards)
}

// mixedModes returns an error if some of the servers that are about to form a cluster have another mode than this one, which has the given
// number of shards. outvoted reports whether they are at least half of all. Then this server ends, and otherwise it waits for them.
func mixedModes(shards int, all []contact) (outvoted bool, err error) {
	others := 0
	for i := range all {
		if c := &all[i]; c.err == nil && otherMode(c.from.Shards, shards) {
			others++
			with, without := c.target, "this server"
			flag, has := "--replicated", shards&^memoryMark == replicatedShards
			if storageOf(c.from.Shards) != storageOf(shards) {
				flag, has = "--storage memory", shards&memoryMark != 0
			}
			if has {
				with, without = without, with
			}
			err = fmt.Errorf("%s was started with %s, and %s without it: start all servers in --join with it, or none", with, flag, without)
		}
	}
	return err != nil && 2*others >= len(all), err
}

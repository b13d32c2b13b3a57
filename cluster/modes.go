package cluster

import "fmt"

// otherMode reports whether exactly one of two numbers of shards, as they are in identities, is that of a replicated server.
func otherMode(theirs, ours int) bool {
	return (theirs == replicatedShards) != (ours == replicatedShards)
}

// mixedModes returns an error if some of the servers that are about to form a cluster have another mode than this one, which has the given
// number of shards. outvoted reports whether they are at least half of all. Then this server ends, and otherwise it waits for them.
func mixedModes(shards int, all []contact) (outvoted bool, err error) {
	others := 0
	for i := range all {
		if c := &all[i]; c.err == nil && otherMode(c.from.Shards, shards) {
			others++
			with, without := c.target, "this server"
			if shards == replicatedShards {
				with, without = without, with
			}
			err = fmt.Errorf("%s was started with --replicated, and %s without it: start all servers in --join with it, or none", with, without)
		}
	}
	return err != nil && 2*others >= len(all), err
}

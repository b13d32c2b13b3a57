package cluster

import (
	"cmp"

	"duva/cluster/replica"
)

// flightBytes is the length of the entries that all groups together may have in flight to one node, and twice that of
// their chunks. Further ones wait for acknowledgements. It is well below the length at which a connection drops frames.
const flightBytes = 32 << 20

// batchBytes is raft.Options.BatchBytes of a sharded cluster.
const batchBytes = 32 << 10

// shareFlight divides flightBytes among the groups. A few groups get wide windows, which fill a link with a long delay.
func shareFlight(opt *replica.Options) {
	const appends, chunkBytes = 2, 256 << 10 // the long messages in a Window, and the default of ChunkBytes
	share := flightBytes / len(opt.Groups)
	opt.Raft.AppendBytes = cmp.Or(opt.Raft.AppendBytes, min(share/appends, 1<<20))
	opt.Raft.Window = cmp.Or(opt.Raft.Window, 8) // for the short entries that several nodes have in flight
	opt.Raft.ChunkWindow = cmp.Or(opt.Raft.ChunkWindow, min(max(share/2/chunkBytes, 2), 8))
}

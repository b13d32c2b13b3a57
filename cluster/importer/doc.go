// Package importer decides how the keys of a running Redis server come into this one (IMPORT). It has no sockets, no files and
// no clock: package importio moves the bytes.
//
// The source sends what it sends to its replicas: a dump, and then a stream of the commands that change its keys. A [Dump]
// turns the dump into commands that create the keys. A [Plan] says for each command of the stream where it runs.
//
//	source --PSYNC--> dump   --> Check --> Dump --+
//	                  stream ------------> Plan --+--> lanes --> the keys here
//
// A lane is a connection to a server, which runs its commands in their order. A server that stands alone has one lane. In a
// cluster each shard has one, to its leader.
//
// # Keys that are copied at the end
//
// Some commands of the stream cannot run here: the keys belong to several slots of a cluster, or there was no leader at that moment. Others
// come late: a key has expired here, but the source still had it. A Plan then puts their keys aside, and those of later commands that
// use them. IMPORT FINISH copies these keys with DUMP before it pauses the source, and the last ones in the pause. So
// later commands for them may run or fail: their values do not matter. If they are many, the import copies most of
// them earlier: see [Plan.NextCopies]. Vector sets are copied in the same way if Redis may have left an update out of the
// stream: see [Plan.RecopyVectorSets].
//
// Many commands of later versions of Redis have an equivalent here. A command without one, such as FT.SYNUPDATE, is recorded, and so is a FUNCTION LOAD or
// FT.CREATE that fails here. FINISH refuses to complete the import then, unless it is forced. The first lane runs all commands for
// functions and indexes, so they keep their order.
//
// # Limits
//
// A Plan fails if the commands for more than MaxAside keys have failed, because FINISH would take too long. It records
// the names of at most maxNames commands. It needs some 30 bytes for each key that has a deadline, and for each binary JSON
// document until the import has caught up. A key that is aside takes some 100 bytes and its name.
//
// # Design
//
// If the source has lost its history, the import fails instead of beginning again by itself. A replica would delete all of its keys
// then. If the source was restarted without its dump, it has no keys, and those here may be the only copy.
//
// Keys expire by the clock of this server, unlike on a replica of Redis, which waits for the DEL of its master. That would need a
// mode of the keyspace on which all replicas of a cluster agree, and which ends even if the importing node dies.
//
// The keys of the dump are created by ordinary commands, not by RESTORE. So a large list does not delay other clients, and the
// source may be a later version of Redis. A large key that must appear at once grows under a temporary name: see [Staging].
package importer

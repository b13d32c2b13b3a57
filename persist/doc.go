// Package persist is the log of a node: one log on disk for the replicas of all its Raft groups, so that one write and
// one sync serve all of them. It stores their entries, terms and votes, and returns them after a crash. It
// distinguishes an incomplete write at the end of the log, which it drops, from damaged bytes, which end the replicas
// that they belong to.
//
// There are only a few types. A Log is the whole log; a Save is everything that one step of a replica writes to disk; a
// State is the current state of a group in the log. A flush is one write of the log. It contains one or more Saves, and
// a crash leaves either all of them or none.
//
//	log, report, err := persist.Open(disk, persist.Options{Chain: chain, Seed: seed, Boot: boot, New: identity})
//	for _, g := range log.Groups() { // ... start a replica from log.State(g), with its entries from log.Load
//	}
//	for { // the loop of the log's owner
//		for _, save := range waiting {
//			log.Append(&save)
//		}
//		err = log.Flush() // nil: report to the replicas that their Saves are durable; an error: stop the node
//		for _, g := range log.Wanted(nil) { // ... take a snapshot of g; when it is durable, Append a Save with Snap
//		}
//		err = log.Clean()
//	}
//
// The owner also calls Prepare to create the next segment in advance, Sync or BeginSync every second under FsyncEverySec, Mark
// after a second without writes, and Sweep to delete old snapshots. It calls Measure every second, and appends only the entries
// that Room allows: so the log follows the size of the data and of the disk, and always has room for its snapshots.
// With Tick, the log is shorter while neither fast writers nor peers need a long one: see pace.go.
//
// Inspect reads the files of a stopped node as an Archive, whatever their damage. Keep preserves old files for it.
//
// # Terms
//
//	life       one run of the node on its log
//	chain      a hash of all entries of a replica up to an index
//	floor      the index up to which a replica needs no entries, because its snapshot contains them
//	tombstone  the highest replica id that was dropped; the group never uses ids up to it again
//	doubt      the part of a replica's state that may be lost: the last entries (Tail), or anything, also votes (Votes)
//	watermark  the last flush that the superblock calls durable
//	salt       a random number of a segment, which all its checksums cover
//
// # On disk
//
//	lock                      locked by the process
//	super                     the superblock, two 4 KiB slots: identity, life, oldest segment, watermark, policy, level
//	log/<number>.seg          the segments: up to 64 MiB each
//	snap/<group>/<index>-<term>.rdb
//	kept                      lists the files of Keep, which get the suffix .kept instead of being deleted
//
//	segment                                    padded flush
//	+------------------------------+           +-----------+ 4 KiB boundary
//	| header, 4 KiB                |           | header 48 | number, synced, bytes, groups, crc
//	+------------------------------+           | records   | each: header 40, data, 0 to 7 zeros
//	| flush: the table, then Saves |           | ...       |
//	+------------------------------+           | zeros     |
//	| flush                        |           | trailer 32| number, groups, crc of all headers
//	+------------------------------+           +-----------+ 4 KiB boundary
//	| zeros                        |
//
// A segment of version 2 has padded flushes and is filled with zeros before use, so that a sync writes one block and no metadata.
// While the flushes are long, the log only reserves its space: the zeros would halve the disk's bandwidth.
// Under the weak policies the log creates segments of version 3 if Options.Packs allows it. Their space is only reserved, and their
// flushes are packed: they have no zeros, and only the first one after a sync begins at a boundary. A log may have both versions.
//
//	| flush | flush | flush | zeros   | flush | flush | flush | flush | flush | zeros
//	^ boundary              ^ sync    ^ boundary                  ^ boundary
//
// All numbers are little-endian, and all checksums are CRC-32C. The comments of flushHeader, recordHeader, segmentMagic
// and super show the fields. The data of a record has its own checksum. The checksums of a flush's header and trailer
// also cover its salt, segment and offset, so that the log recognizes old bytes and bytes that the disk wrote to a
// wrong place.
//
//	command, noop, config   one entry
//	truncate                deletes the entries above an index
//	hard                    ends each Save: term, vote, commit index, and the last index and chain, which a scan compares
//	reset, drop             a replica begins, or is deleted for ever
//	snap                    a snapshot file contains the entries up to an index
//	doubt                   the part of a replica's state that may be lost
//	row                     the state of a group, in the table at the beginning of a segment
//
// Records are never changed: a truncation is a record of its own. The log deletes its oldest segment when no replica
// needs an entry in it. All other records of the segment are superseded by the tables of later segments.
//
// # Durable
//
//	FsyncAlways    Flush syncs before it returns, if possible in one order with the write: see vfs.WriteSynced
//	FsyncEverySec  the owner syncs every second, and may go on writing meanwhile: see Syncing
//	FsyncNo        the log syncs when a segment is full
//
// Under every policy Flush syncs at once if it changes a term, a vote, a replica or a doubt. It then also moves the
// watermark, so the flushes above the watermark contain no acknowledged change of this kind.
//
// Each life opens a new segment and writes there again, with their old numbers, all flushes that may not be durable:
// after a process crash or a failed sync they may exist only in the page cache, and the system may never write them.
// Open returns when they are durable.
//
// # Torn or damaged
//
// Let b be the first flush without an intact copy. It is damaged if a later flush or the watermark in the superblock
// says that b was synced. Otherwise the log drops b and all later flushes, which only exist under weak policies.
// Nothing else shortens a log.
//
// If b is the last flush and its beginning or its end is still zeros, a crash has interrupted its write, and it was
// never acknowledged. In all other cases it may have been acknowledged and damaged later. One disk cannot decide this,
// so every replica gets a Tail doubt, and its group decides. The same holds if the last segment is missing, or shorter
// than the superblock says.
//
// Damaged data affects the replica that the record names. A damaged record header may hide a record of any replica in
// the flush: the header and trailer of a flush have a bit for each group mod 64. All these replicas are affected,
// except those whose later hard record or row agrees with the records that could be read. An affected replica gets a
// Votes doubt, which is durable, and its bytes stay on disk until it is dropped. If a replica may have been created in
// the damaged bytes and no later record names it, Open fails. It cannot notice this if the bit of that group also belongs
// to an older replica. The new replica is then forgotten, with the contents of its only flush.
//
// # Limits
//
// The package does not write or read snapshots: Open checks only the existence and length of their files. It repairs
// nothing. It starts no goroutine and reads no clock. It does not decide about terms and votes, but refuses to let them
// go back. Nor does it decide whether a replica may be dropped or reset: package raft has that rule, and lists all
// paths that delete files.
//
// # Design
//
// Writing and scanning apply the same records with the same code (take, in apply.go). A scan therefore finds the state
// that the log had when it wrote them.
//
// Each flush is one write, and under FsyncAlways the next flush begins after its sync. Overlapping writes would gain little, because a
// flush contains all Saves that wait, and they would make a torn flush indistinguishable from a damaged one.
//
// A torn flush causes no doubt, because a replica in doubt cannot elect a leader while another one is down. This has a
// price: if the node crashes, and the disk also loses its last acknowledged flush, or the beginning or the end of
// it, the log takes that flush for torn. Only a second sync for every write could detect that.
//
// The caller computes the chain (Options.Chain). The log only compares chains.
package persist

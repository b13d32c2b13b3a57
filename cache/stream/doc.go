// Package stream has the structure of Redis's streams: entries with ascending ids, and groups of consumers that share them. It
// knows no keyspace, no replies and no clock.
//
// A stream is a map of package types, with several kinds of keys:
//
//	start        0                                        nothing
//	node         id of its first entry                    a listpack with up to 100 entries: see node.go
//	head                                                  number of entries, last id, and others: see Head
//	window                                                limits and counters of XADD IDMP: see Idempotence
//	producer     number                                   name
//	  message    number of the producer, slot             id of the entry, name of the message
//	indexes      producers by name and by age, messages by name, pending entries by the time of their delivery
//	group        number                                   name
//	  pending    number of the group, id                  consumer, time of the last delivery, number of deliveries
//	  consumer   number of the group, its own number      name
//	    owned    both numbers, id of a pending entry      nothing
//	  released   number of the group, position            id of a pending entry that has no consumer
//	group name   name                                     number, last id delivered, number of entries read
//	consumer     number of the group, name                number, times of the last attempt and of the last success
//
// So everything that the keyspace does with containers (copying, cuts, deletion in slices, ...) works on streams, too, and finding
// an entry, or the pending entries of one consumer, takes a few steps in a tree.
//
// # Numbers
//
// A new group, consumer or producer has the next number after all others. After a dump was loaded they are without gaps, but their order is
// the same. Replicas may therefore have different numbers, and these are in no reply. [Stream.Each] returns the content without
// them and without the indexes.
//
// # Design
//
// Nodes are those of Redis, byte for byte. Replies depend on their limits, because XTRIM with "~" removes entire nodes, and dumps
// consist of them. Redis has a radix tree of nodes, and for each group two of pending entries, which take some 100 bytes for each.
// Here a pending entry takes 30.
//
// Only a group that XREADGROUP CLAIM has read from keeps its pending entries by time as well. Redis orders entries of the same millisecond by
// their delivery, which no dump records. Here their ids decide, so that a replica that has loaded a snapshot claims the same entries as the others.
//
// Redis forgets the names of messages in the background. Here the commands ignore a name that has expired, and each XADD frees a few of
// them, so that the log needs no entries for it.
package stream

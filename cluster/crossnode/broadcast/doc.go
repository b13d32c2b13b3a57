// Package broadcast carries Pub/Sub messages from one node to all others. Each node either receives another node's
// messages once and in order, or learns that it has missed some. In that case it disconnects its subscribers, which is
// how client libraries detect a gap.
//
// Each node has one [Hub]. The Hub does no I/O: its owner passes in frames and the time, and implements [Ports]. A
// [Merger] combines the messages from all nodes, and orders those published by transactions and scripts like their
// writes.
//
// A message published by a write normally has a [Place] in a shard's log, and can then arrive twice: as the "stream
// copy" from the node that proposed the write, and as the "log copy" when the entry is applied. Messages without a
// Place are "plain".
//
// # Protocol
//
// Each process numbers its messages from 1, in a stream with a random ID. A receiver accepts only the next number.
//
//	sender                          receiver
//	message 7  ------------------>  accepted
//	message 8  --x                  the connection breaks
//	message 9  ------------------>  ignored
//	probe      ------------------>  "my last message is 9, and I can resend those after 2"
//	           <------------------  receipt: "I have 7 and am missing some"
//	8, 9       ------------------>  accepted
//
// A sender probes a node on each new connection, after [Hub.Ask], and until the node has acknowledged the last message.
// An idle cluster therefore sends nothing. If the publisher needs the number of subscribers, each receiver also sends a
// receipt for the message itself.
//
// # Frame
//
//	| kind (1) | flags (1) | stream (8) | number (8) | count (8) | time (8) |
//	| [places (48)] | [causes] | channel | text |
//
// Numbers are little-endian. See type frame for the fields. The places are Message.Place and Message.After; see
// appendPlace. The causes are prefixed with their length in bytes (2); see cause.go. A probe's text holds its sender's
// heads, if any (see [Head]), a count (4), the stream's last place in each shard, and then the result of Hub.gapOf.
//
// # Limits
//
// If a process exits before its last plain messages reach another node, that node never learns of them. It gets the
// messages of writes from its replica, or else from other nodes; see relay.go.
//
// An entry depends on all earlier messages from its node, not just those from its client; see past.go. A stalled plain
// message therefore also delays the messages of other clients' writes. If an entry doesn't list its dependencies, a
// subscriber is disconnected if a log may have overtaken a stream; see [Lead].
//
// From level.Epochs on, no clock decides whether a message is old or new; see start.go and [Place]. Entry timestamps
// only order the messages of different shards when there is no better evidence, and reveal that a log has lost entries.
//
// # Design
//
// Plain messages bypass the logs, where each would cost an fsync, need a quorum, and miss the nodes without a replica.
//
// A write's message could come from the log alone. But the stream copy also reaches nodes without a replica, orders its
// node's later messages, and counts the subscribers. If the log copy were pushed first, that count would miss
// subscribers that left as soon as they received it. The log copy therefore waits briefly for the stream copy.
package broadcast

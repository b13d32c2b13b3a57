// Package broadcast carries published messages from one node to all others. Each node receives the messages of another
// one once and in order, or learns that it has missed some. It then disconnects its subscribers, which is how
// libraries know of a gap.
//
// A [Hub] is one node's end. It is a core: its owner passes in frames and the time, and implements [Ports]. A
// [Merger] takes the messages of all nodes, and puts those of transactions and scripts into the order of their writes.
//
// # Protocol
//
// Each process numbers its messages from 1, in a stream with a random id. A receiver accepts only the next number.
//
//	sender                          receiver
//	message 7  ------------------>  accepted
//	message 8  --x                  the connection breaks
//	message 9  ------------------>  ignored
//	probe      ------------------>  "my last message is 9, and I can repeat those after 2"
//	           <------------------  receipt: "I have 7 and lack some"
//	8, 9       ------------------>  accepted
//
// A sender probes a node until that has confirmed the last message, so an idle cluster sends nothing. If the
// publisher wants the number of subscribers, each receiver also sends a receipt for the message itself.
//
// # Frame
//
//	| kind (1) | flags (1) | stream (8) | number (8) | count (8) | time (8) | [places (48)] | [causes] | channel | text |
//
// Numbers are little-endian. Type frame explains the fields. The places are Message.Place and Message.After, each
// with the fields of [Place] in their order. The causes begin with their length in bytes (2): see cause.go. The text
// of a probe has the last place of its stream in each shard, after their number (4), and then Hub.gapOf.
//
// # Limits
//
// If a process ends before it has reached another node, that node never learns of its last plain messages. It gets
// those of writes from its replica, or else from other nodes: see relay.go.
//
// An entry names the earlier messages of its node, and not those of its client: see past.go. So a stalled plain message
// also delays the writes' messages of other clients. Below level.Pasts it names none, and a subscriber is disconnected
// if a log may have overtaken a stream: see [Lead].
//
// The times of entries decide where no fact is known: see Merger.historic and Place.before.
//
// # Design
//
// Plain messages bypass the logs. There each would cost a sync, need a majority, and miss the nodes without a replica.
//
// The message of a write could come from the log alone. But its copy in the stream also reaches the nodes without a
// replica, orders the later messages of its node, and counts the subscribers. A count after the push would miss those
// that have left on receipt. So the log's copy waits a moment for the one in the stream.
package broadcast

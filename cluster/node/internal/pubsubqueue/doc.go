// Package pubsubqueue keeps the messages that clients have not read yet. Each client has a Queue. The queues of all
// subscribers refer to one Message, whose memory counts once, until the last of them has passed it on.
//
// Each method that changes a queue returns the memory that it has taken or freed, and the caller keeps the sum.
package pubsubqueue

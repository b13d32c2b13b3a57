// Package pubsubqueue buffers the Pub/Sub messages that clients have not read yet. Each client has a Queue. The queues
// of all subscribers share a single Message, whose memory is counted once until the last queue releases it.
//
// Every method that modifies a queue returns an estimate of the memory that it added or freed, and the caller keeps the
// total.
package pubsubqueue

package node

import (
	"sync"

	"duva/actor"
)

// newsQueue holds everything for subscribers that waits for the node actor, in order: messages of other nodes,
// keyspace events, and the requests that complete after them. The actor's mailbox would drop a burst of short
// messages, such as the one after a pause of the process.
type newsQueue struct {
	mu      sync.Mutex
	waiting []nodeMessage
	bytes   int  // of the waiting messages that may be dropped
	dropped bool // one of the waiting messages reports a gap
}

const (
	// newsBytes limits a newsQueue, unless it has a single message. Beyond it, messages and events are dropped, and the
	// subscribers are disconnected.
	newsBytes = 64 << 20

	newsOverhead = 128 // bytes of memory for a message or event, beside its text
)

// newsWaiting asks the node actor to empty its newsQueue.
type newsWaiting struct{}

func (newsWaiting) toNode() {}

// offerNews queues a message of so many bytes, or reports a gap if there is no room. Any goroutine may call it.
func (n *Node) offerNews(m nodeMessage, bytes int) { n.addNews(m, bytes+newsOverhead) }

// queueNews queues a message that must not be lost. Its sender waits for it, or sends few.
func (n *Node) queueNews(m nodeMessage) { n.addNews(m, 0) }

func (n *Node) addNews(m nodeMessage, bytes int) {
	first := n.nodeActor.news.add(m, bytes)
	if first && !n.sys.Postpone(actor.Collect, n.runNews) && !n.nodeRef.Tell(newsWaiting{}) {
		n.certainly(newsWaiting{})
	}
}

// runNews lets the node actor handle all news of a batch on the goroutine of that batch, which wakes no worker.
func (n *Node) runNews() {
	if !n.nodeRef.TellHere(newsWaiting{}) {
		n.certainly(newsWaiting{})
	}
}

// add appends a message, and reports whether the queue was empty. It never drops a message of 0 bytes.
func (q *newsQueue) add(m nodeMessage, bytes int) (first bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	first = len(q.waiting) == 0
	switch {
	case bytes == 0 || q.bytes == 0 || q.bytes+bytes <= newsBytes:
		q.waiting = append(q.waiting, m)
		q.bytes += bytes
	case !q.dropped:
		q.waiting = append(q.waiting, missed{why: "they arrive faster than this node can deliver them"})
		q.dropped = true
	}
	return first
}

// take empties the queue. The node actor handles all its messages in one turn, so nobody subscribes in between.
func (q *newsQueue) take() []nodeMessage {
	q.mu.Lock()
	defer q.mu.Unlock()
	all := q.waiting
	q.waiting, q.bytes, q.dropped = nil, 0, false
	return all
}

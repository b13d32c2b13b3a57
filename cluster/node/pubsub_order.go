package node

import (
	"slices"

	"duva/actor"
	"duva/cache"
	"duva/cluster/internal/crossnode/broadcast"
	"duva/cluster/internal/level"
	"duva/cluster/session"
)

// This file keeps messages in order with the commands around them: those of transactions and scripts, those of commands
// that another node runs, and those that arrive while a transaction subscribes.

// publishEffect sends the message of a script or a transaction to the subscribers of all nodes, unless another node
// does. It drops one for a reserved channel: an error inside the script would change the effect of entries that are in
// a log already.
func (a *nodeActor) publishEffect(m broadcast.Message, e *cache.Event) {
	b := &a.broadcaster
	if m.Place != (broadcast.Place{}) {
		b.applied(m, e) // first, because with reads local this node's own message would wait for it
	}
	if !sendsMessage(e) || a.node.reserves(m) {
		return
	}
	m.Text = []byte(e.Key)
	if count := e.Count; count != nil {
		b.publish(m, func(subscribers int) { *count = int64(subscribers) })
	} else {
		b.publish(m, nil)
	}
}

// countReceivers implements script.Store.Receivers.
func (n *Node) countReceivers(c *cache.Call, e *cache.Event) int64 {
	m, h := messageOf(e), &n.nodeActor.channels
	switch {
	case n.reserves(m):
		return 0
	case n.shared.LooksStandalone():
		c.Count = new(int64)
		e.Count = c.Count
		return 0
	}
	h.shown.RLock()
	defer h.shown.RUnlock()
	return int64(h.count(m))
}

// tail returns the end of this node's stream. Any goroutine may call it.
func (b *broadcaster) tail() broadcast.Tail {
	b.sentMu.Lock()
	defer b.sentMu.Unlock()
	return b.sent
}

// appendPast implements commit.Ports.AppendPast.
func (b *broadcaster) appendPast(to []byte, shard int) []byte {
	return b.tail().AppendPast(to, b.stream, uint32(shard), b.past.Load().Causes, b.actor.node.sys.Elapsed())
}

// entryPasts finds the pasts for the messages among some events. Those of one entry share theirs.
type entryPasts struct {
	entry cache.Logged
	past  []byte
}

func (p *entryPasts) of(n *Node, e *cache.Event) []byte {
	if e.Logged.Index != p.entry.Index || e.Logged.Shard != p.entry.Shard {
		p.entry, p.past = e.Logged, n.logOf(int(e.Logged.Shard)).Past(e.Logged.Index)
	}
	return p.past
}

// omit takes an event without a place. If the proposer sends it in its stream, the past of the entry is incomplete for
// the further messages.
func (p *entryPasts) omit(n *Node, e *cache.Event) {
	if e.Message == cache.ShardMessage && n.nodeActor.broadcaster.spreadsShards() {
		p.entry, p.past = e.Logged, nil
	}
}

// setPast gives a message the past of its entry, unless its stream has been faster.
func (b *broadcaster) setPast(m *broadcast.Message, at messagePlace) {
	if at.past != nil && !b.merger.Passed(at.place) {
		m.SetPast(at.past, b.actor.node.sys.Elapsed())
	}
}

// withPast prepends this node's broadcast.Past to commands for another node, if they may publish.
func (c *Client) withPast(commands []byte) []byte {
	b, r := &c.node.nodeActor.broadcaster, c.work.round
	if !r.Publishes() || b.hub == nil || r.Routes().Level < level.Messages {
		return commands
	}
	past, now := *b.past.Load(), c.node.sys.Elapsed()
	if sent := b.tail().Last; sent > 0 {
		past.Causes = append(slices.Clip(past.Causes), broadcast.Cause{Stream: b.stream, Number: sent, Noted: now})
	}
	return slices.Insert(commands, 0, session.AppendPast(nil, past.Append(nil, now))...)
}

// followPast reports whether a round has to wait until this node follows the messages of the node that has forwarded
// it. Emit then calls endPrefetch.
func (c *Client) followPast(w *work) bool {
	if !c.sess.TakeNewPast() {
		return false
	}
	past := broadcast.ParsePast(c.sess.Past(), c.node.sys.Elapsed())
	if past.Causes == nil {
		return false
	}
	w.prefetching, w.prefetchFor = true, wholeRound
	c.join.Add(1)
	c.node.pubsubQueue.put(broadcastFollow{past.Causes, c.join.Done})
	return true
}

const errNoTakeover = "its node has not confirmed in time that it keeps the order of messages"

// awaitMessages reports whether the replies of the commands that have just run have to wait: for the numbers of
// subscribers at other nodes, or until the node that has forwarded the commands follows their messages.
func (c *Client) awaitMessages(w *work) (waits bool) {
	if !w.round.Publishes() || !c.node.Clustered() || w.sent {
		return false
	}
	w.sent = true
	if w.round.AwaitsCounts() {
		waits = true
		c.join.Add(1)
		c.node.FlushMessages(c.join.Done)
	}
	if past := c.sess.Past(); past != nil {
		waits = true
		c.join.Add(1)
		c.node.pubsubQueue.put(broadcastHandover{broadcast.ParsePast(past, 0).Node, func(ok bool) {
			if !ok { // the other node then disconnects the client, whose next message might overtake these
				w.round.Withhold()
				c.Disconnect(errNoTakeover)
			}
			c.join.Done()
		}})
	}
	return waits
}

// earlySubscriptions lets a transaction subscribe without a gap. The node runs SUBSCRIBE after the commands for keys,
// and another client may answer these in between. So the subscriptions begin before the transaction, and hold their
// messages back until it has ended. The node actor owns them.
type earlySubscriptions struct {
	client *Client
	names  []channelName
	subs   subscriptions // that no SUBSCRIBE has confirmed
	held   []heldMessage
	bytes  int // of held
}

type channelName struct {
	kind channelKind
	name string
}

type heldMessage struct {
	to      *channel
	encoded []byte
}

// mostHeldBytes limits the messages of an earlySubscriptions. Beyond it the client is disconnected.
const mostHeldBytes = 32 << 20

// subscribeEarly reports whether a transaction has to wait for its early subscriptions. Emit then calls endPrefetch.
func (c *Client) subscribeEarly(w *work) bool {
	if !w.round.Subscribes() || w.early != nil || w.round.Together().First == nil {
		return false
	}
	e, a := &earlySubscriptions{client: c, names: c.earlyNames(w.round)}, c.node.nodeActor
	w.early, w.prefetching, w.prefetchFor = e, true, wholeRound
	c.join.Add(1)
	w.hold.Start(func() {
		for _, n := range e.names {
			if c.subscription(n) == nil && a.hasRoomToSubscribe([][]byte{[]byte(n.name)}) {
				s := a.channels.addTo(&e.subs, c, n.kind, n.name)
				s.early, s.began = e, c.node.moment()
			}
		}
		c.join.Done()
	}, c.node.nodeToken()...)
	return true
}

// earlyNames returns the channels and patterns whose subscriptions begin before a transaction.
func (c *Client) earlyNames(r *session.Round) (names []channelName) {
	for _, s := range c.sess.EarlySubscriptions(r) {
		kind := exactChannel
		if s.Pattern {
			kind = patterns
		}
		if !s.AfterWrite || !carriesEvents(kind, s.Name) {
			names = append(names, channelName{kind, s.Name})
		}
	}
	return names
}

// subscription returns a subscription of the client, or nil.
func (c *Client) subscription(n channelName) *subscription {
	if subs := c.public.subs.Load(); subs != nil {
		return subs.of[n.kind][n.name]
	}
	return nil
}

// hold keeps a message for a channel or pattern.
func (e *earlySubscriptions) hold(to *channel, encoded []byte) {
	if e.bytes += len(encoded); e.bytes > mostHeldBytes {
		e.client.Disconnect("too many messages have arrived during the transaction in which it has subscribed")
		return
	}
	e.held = append(e.held, heldMessage{to, encoded})
}

// confirm replaces an early subscription by the one that the client has just got. e may be nil.
func (e *earlySubscriptions) confirm(h *channels, kind channelKind, name string) {
	if e != nil && e.subs.of[kind][name] != nil {
		s := e.client.subscription(channelName{kind, name})
		s.early, s.began = e, e.subs.of[kind][name].began
		h.drop(&e.subs, kind, name)
	}
}

// endEarlySubscriptions passes on the messages for the subscriptions that a transaction has made, and ends the others.
func (w *work) endEarlySubscriptions() {
	e, n := w.early, w.node
	if e == nil {
		return
	}
	w.early = nil
	new(actor.Hold).Start(func() {
		confirmed := map[*channel]bool{}
		for _, name := range e.names {
			if s := e.client.subscription(name); s != nil {
				s.early, confirmed[s.channel] = nil, true
			}
		}
		n.nodeActor.channels.leave(&e.subs)
		for _, m := range e.held {
			if confirmed[m.to] {
				e.client.Push(m.encoded)
			}
		}
	}, n.nodeToken()...)
}

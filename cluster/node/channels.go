package node

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"duva/cache"
	"duva/cluster/crossnode/broadcast"
	"duva/cluster/node/pubsubqueue"
	"duva/resp"
)

// channels holds the node's channels and patterns with their subscribers. The node actor owns it.
//
// PUBLISH pushes its message to all subscribers in one turn, so all of them receive the messages in the same order. A
// client that does not read them is disconnected: see Client.Push.
type channels struct {
	of    [channelKinds]directory
	heard heard
	bytes int64        // memory of all subscriptions
	shown sync.RWMutex // the node actor locks it while it changes of, because scripts read that on other goroutines
	kept  *keptList    // nil: no script has needed it since the last change; shown guards it
}

// heard counts the channels and patterns that have subscribers. Any goroutine may read it, so PUBLISH to a channel without
// subscribers need not ask the node actor.
type heard struct {
	patterns atomic.Int64
	channels [4096]atomic.Int32 // by hash of the name
}

// none reports whether a message to a channel surely reaches no client of this node.
func (h *heard) none(channel []byte) bool {
	return h.patterns.Load() == 0 && h.channels[heardAt(channel)].Load() == 0
}

func heardAt[T string | []byte](channel T) uint32 {
	hash := uint32(2166136261) // FNV-1a
	for i := range len(channel) {
		hash = (hash ^ uint32(channel[i])) * 16777619
	}
	return (hash ^ hash>>16) % uint32(len(heard{}.channels))
}

// count notes that a channel or pattern has its first subscriber, or has lost the last one.
func (h *heard) count(kind channelKind, name string, n int32) {
	switch kind {
	case exactChannel:
		h.channels[heardAt(name)].Add(n)
	case patterns:
		h.patterns.Add(int64(n))
	}
}

// channelKind says how clients name the messages that they want.
type channelKind uint8

const (
	exactChannel channelKind = iota // SUBSCRIBE
	patterns                        // PSUBSCRIBE
	shardChannel                    // SSUBSCRIBE: a name space of its own. In a cluster only the leader of the channel's slot serves it
	channelKinds
)

// directory holds all channels of one kind that have subscribers. Adding or removing a subscription takes
// constant time, because a client may have a million of them, which all end with its connection.
type directory struct {
	byName map[string]*channel
	list   []*channel // the same channels in an order that does not depend on Go's maps, so that simulations can be repeated
}

// channel is one channel or one pattern.
type channel struct {
	name        string
	at          int // index in directory.list
	subscribers []*subscription
}

// subscription is one client's subscription to one channel or pattern.
type subscription struct {
	client  *Client
	subs    *subscriptions // of the client
	channel *channel
	at      int    // index in channel.subscribers
	began   moment // of the first SUBSCRIBE

	early *earlySubscriptions // holds its messages back; usually nil
}

// subscriptions holds the subscriptions of one client by name. It belongs to the node actor; any goroutine may read the
// atomic fields.
type subscriptions struct {
	of    [channelKinds]map[string]*subscription
	lens  [channelKinds]atomic.Int64
	bytes atomic.Int64 // memory of all subscriptions

	invalidated atomic.Bool // the client has subscribed to the channel for invalidations

	lead broadcast.Lead
}

// len returns the number of subscriptions of one kind. s may be nil.
func (s *subscriptions) len(kind channelKind) int64 {
	if s == nil {
		return 0
	}
	return s.lens[kind].Load()
}

// add subscribes a client, unless it is already subscribed.
func (h *channels) add(c *Client, kind channelKind, name string) {
	subs := c.public.subs.Load()
	if subs == nil {
		subs = new(subscriptions)
		c.public.subs.Store(subs)
	}
	h.addTo(subs, c, kind, name)
}

// addTo is add for a set of subscriptions. It returns the subscription.
func (h *channels) addTo(subs *subscriptions, c *Client, kind channelKind, name string) *subscription {
	own := subs.of[kind]
	switch {
	case own == nil:
		own = map[string]*subscription{}
		subs.of[kind] = own
	case own[name] != nil:
		return own[name]
	}
	h.shown.Lock()
	defer h.shown.Unlock()
	h.kept = nil
	ch := h.of[kind].open(name)
	if len(ch.subscribers) == 0 {
		h.heard.count(kind, ch.name, 1)
	}
	s := &subscription{client: c, subs: subs, channel: ch, at: len(ch.subscribers)}
	ch.subscribers = append(ch.subscribers, s)
	own[ch.name] = s
	if name == invalidations {
		subs.invalidated.Store(true)
	}
	subs.lens[kind].Add(1)
	c.noteChange()
	subs.bytes.Add(int64(subscriptionBytes + len(name)))
	h.bytes += int64(subscriptionBytes + len(name))
	return s
}

// drop ends one subscription of a client, if it exists.
func (h *channels) drop(subs *subscriptions, kind channelKind, name string) {
	s := subs.of[kind][name]
	if s == nil {
		return
	}
	delete(subs.of[kind], name)
	subs.lens[kind].Add(-1)
	s.client.noteChange()
	subs.bytes.Add(-int64(subscriptionBytes + len(name)))
	h.bytes -= int64(subscriptionBytes + len(name))
	h.shown.Lock()
	defer h.shown.Unlock()
	h.kept = nil
	ch := s.channel
	ch.subscribers = removeAt(ch.subscribers, s.at)
	if s.at < len(ch.subscribers) {
		ch.subscribers[s.at].at = s.at
	}
	if len(ch.subscribers) == 0 {
		h.heard.count(kind, ch.name, -1)
		h.of[kind].close(ch)
	}
}

// leave ends all subscriptions of a client.
func (h *channels) leave(subs *subscriptions) {
	for kind := range channelKinds {
		for _, name := range slices.Sorted(maps.Keys(subs.of[kind])) {
			h.drop(subs, kind, name)
		}
	}
}

// dropShards ends the subscriptions to the shard channels of slots that this node no longer leads. As in Redis, their
// clients receive the push that would answer SUNSUBSCRIBE, and subscribe again at the new leader.
func (h *channels) dropShards(layout *cache.Layout, leads func(shard int) bool) {
	for _, ch := range slices.Clone(h.of[shardChannel].list) {
		if leads(layout.Shard(layout.Slot([]byte(ch.name)))) {
			continue
		}
		for _, s := range slices.Clone(ch.subscribers) {
			h.drop(s.subs, shardChannel, ch.name)
			r := resp.Reply{Proto: s.client.proto()}
			appendSubscription(&r, "sunsubscribe", ch.name, s.subs.len(shardChannel))
			s.client.Push(r.Bytes())
		}
	}
}

// open returns the channel with the given name. It creates the channel if it has no subscribers yet.
func (d *directory) open(name string) *channel {
	ch := d.byName[name]
	if ch == nil {
		if d.byName == nil {
			d.byName = map[string]*channel{}
		}
		ch = &channel{name: name, at: len(d.list)}
		d.byName[name] = ch
		d.list = append(d.list, ch)
	}
	return ch
}

// close removes a channel that has no subscribers.
func (d *directory) close(ch *channel) {
	delete(d.byName, ch.name)
	d.list = removeAt(d.list, ch.at)
	if ch.at < len(d.list) {
		d.list[ch.at].at = ch.at
	}
	if len(d.list) == 0 {
		d.byName = nil // a map never shrinks
	}
}

// subscribers returns the number of subscribers of a channel.
func (d *directory) subscribers(name []byte) int {
	if ch := d.byName[string(name)]; ch != nil {
		return len(ch.subscribers)
	}
	return 0
}

// removeAt removes an element from a list in constant time, by moving the last element to its place.
func removeAt[T any](list []T, at int) []T {
	last := len(list) - 1
	list[at] = list[last]
	clear(list[last:])
	if last == 0 {
		return nil
	}
	return list[:last]
}

// publish pushes a message to all subscribers of a channel and of the patterns that match it. It returns the number
// of pushes.
func (h *channels) publish(channel string, message []byte) (n int) {
	content := func(r *resp.Reply) { r.Bulk(message) }
	if ch := h.of[exactChannel].byName[channel]; ch != nil {
		n += ch.push("message", nil, content)
	}
	for _, p := range h.of[patterns].list {
		if cache.Match([]byte(p.name), []byte(channel), false) {
			n += p.push("pmessage", &channel, content)
		}
	}
	return n
}

// publishShard pushes a message to all subscribers of a shard channel, and returns their number.
func (h *channels) publishShard(channel string, message []byte) int {
	ch := h.of[shardChannel].byName[channel]
	if ch == nil {
		return 0
	}
	return ch.push("smessage", nil, func(r *resp.Reply) { r.Bulk(message) })
}

// push pushes a message to all subscribers of a channel or pattern, and returns their number. It encodes the message
// once per RESP version. If ch is a pattern, matched is the channel that it matches.
func (ch *channel) push(kind string, matched *string, content func(*resp.Reply)) int {
	var encoded [4][]byte // by RESP version
	var shared [4]*pubsubqueue.Message
	for _, s := range ch.subscribers {
		proto := s.client.proto()
		if encoded[proto] == nil {
			encoded[proto] = appendMessage(proto, kind, ch.name, matched, content)
			if len(ch.subscribers) > 1 {
				shared[proto] = &pubsubqueue.Message{Bytes: encoded[proto]}
			}
		}
		if s.early != nil {
			s.early.hold(ch, encoded[proto])
		} else {
			s.client.push(encoded[proto], shared[proto])
		}
	}
	return len(ch.subscribers)
}

// appendMessage encodes a message for the subscribers of a channel or pattern.
func appendMessage(proto int8, kind, name string, matched *string, content func(*resp.Reply)) []byte {
	r := resp.Reply{Proto: proto}
	if matched == nil {
		r.Push(3)
	} else {
		r.Push(4)
	}
	r.BulkString(kind)
	r.BulkString(name)
	if matched != nil {
		r.BulkString(*matched)
	}
	content(&r)
	return r.Bytes()
}

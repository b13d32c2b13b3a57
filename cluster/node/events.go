package node

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"duva/actor"
	"duva/cache"
	"duva/cluster/crossnode/broadcast"
	"duva/config"
)

// happened has the events of one turn, for keyspace notifications.
type happened struct {
	events []cache.Event
	places []messagePlace // one for each of them that hasPlace
}

// messagePlace has broadcast.Message.Place and After, and the past of its entry.
type messagePlace struct {
	place, after broadcast.Place
	past         []byte
}

// completed completes a request after the events before it have been published.
type completed struct{ done *actor.Join }

func (happened) toNode()  {}
func (completed) toNode() {}

// setEvents makes the keyspace collect the events that notify-keyspace-events selects. The caller holds the tokens of all
// shard actors.
func (n *Node) setEvents(cfg *config.Config) {
	classes := cache.EventClass(cfg.Events) & cache.EveryEvent
	if cfg.MoreEvents&config.EventArray != 0 {
		classes |= cache.EventArray
	}
	if cfg.MoreEvents&config.EventOverwritten != 0 {
		classes |= cache.EventOverwritten
	}
	if cfg.MoreEvents&config.EventTypeChanged != 0 {
		classes |= cache.EventTypeChanged
	}
	if cfg.Events&(config.ByKey|config.ByName) == 0 {
		classes &= cache.EventHash // only these have other channels
		if cfg.MoreEvents&config.FieldChannels == 0 {
			classes = 0
		}
	}
	if classes&cache.EventHash != 0 && cfg.MoreEvents&config.FieldChannels != 0 {
		classes |= cache.EventFields
	}
	n.all.Notify(classes)
	n.nodeActor.home.configure(classes != 0)
}

// announce sends the invalidations and the events that some shard actors have caused together. The caller holds their
// tokens, and completes the requests that have caused them afterwards, with complete. So the writer receives its reply
// last. announce reports whether there are events.
//
// The node actor publishes the events: see pubsubQueue.
func (n *Node) announce(owners []int) (events bool) {
	n.pushInvalidations(owners)
	var all []cache.Event
	for _, o := range owners {
		all = n.shards[o].space.TakeEvents(all)
	}
	if len(owners) > 1 {
		slices.SortStableFunc(all, func(x, y cache.Event) int {
			inLog := cmp.Or(cmp.Compare(x.Logged.Index, y.Logged.Index), cmp.Compare(x.Logged.Call, y.Logged.Call))
			return cmp.Or(inLog, cmp.Compare(x.Seed, y.Seed), cmp.Compare(x.Step, y.Step))
		})
	}
	if len(all) > 0 {
		n.queueEvents(all)
	}
	return len(all) > 0
}

// queueEvents passes events to the node actor. The messages that this node has to send are never dropped, because other
// nodes might not notice that. Their clients wait until they are published.
func (n *Node) queueEvents(all []cache.Event) {
	h, bytes, sends := happened{events: all}, 0, false
	var pasts entryPasts
	for i := range all {
		e := &all[i]
		if n.hasPlace(e) {
			last := &n.logOf(int(e.Logged.Shard)).lastMessage
			next := last.Next(uint32(e.Logged.Shard), e.Logged.Index, e.Time, e.HasEpoch)
			h.places, *last = append(h.places, messagePlace{next, *last, pasts.of(n, e)}), next
		} else if e.Logged.Shared {
			pasts.omit(n, e)
		}
		sends = sends || sendsMessage(e)
		bytes += queuedOverhead + len(e.Key) + len(e.Fields) + len(e.Channel)
		n.nodeActor.home.noteQueued(e)
	}
	if sends {
		n.pubsubQueue.put(h)
	} else {
		n.pubsubQueue.offer(h, bytes)
	}
}

// hasPlace reports whether an event is a message whose order all nodes keep by its place in a log. The shard channels
// of a cluster that began sharded need none, because only the leader sends their messages, and often to no other node.
func (n *Node) hasPlace(e *cache.Event) bool {
	return e.Logged.Shared && (e.Message == cache.PlainMessage || n.beganReplicated()) && !n.reserves(messageOf(e))
}

// sendsMessage reports whether an event is a message that this node has to send.
func sendsMessage(e *cache.Event) bool {
	return e.Message != cache.NoMessage && (!e.Logged.Shared || e.Logged.Sender)
}

// messageOf returns the message of an event, without its text.
func messageOf(e *cache.Event) broadcast.Message {
	return broadcast.Message{Channel: []byte(e.Channel), Shard: e.Message == cache.ShardMessage}
}

// complete completes a request. events is the result of announce.
func (n *Node) complete(done *actor.Join, events bool) {
	if events {
		n.pubsubQueue.put(completed{done})
	} else {
		done.Done()
	}
}

// publishEvents publishes events to the subscribers of this node.
func (a *nodeActor) publishEvents(h happened) {
	for _, e := range h.events {
		if e.Message != cache.NoMessage {
			m := messageOf(&e)
			if a.node.hasPlace(&e) {
				a.broadcaster.setPast(&m, h.places[0])
				m.Place, m.After, h.places = h.places[0].place, h.places[0].after, h.places[1:]
			}
			a.publishEffect(m, &e)
			continue
		}
		if e.Lost { // the home shard's feed notices the gap, because the event is not taken
			a.dropSubscribersOf(&e)
		} else if !a.home.take(&e) {
			a.publishEvent(&e)
		}
	}
}

// publishEvent publishes a keyspace event on the channels that notify-keyspace-events selects.
func (a *nodeActor) publishEvent(e *cache.Event) {
	cfg := a.node.Config()
	which, db := cfg.Events, strconv.Itoa(e.DB)
	if which&config.ByKey != 0 {
		a.channels.publish("__keyspace@"+db+"__:"+e.Key, []byte(e.Name))
	}
	if which&config.ByName != 0 {
		a.channels.publish("__keyevent@"+db+"__:"+e.Name, []byte(e.Key))
	}
	if e.Fields != "" {
		a.publishFields(e, db, cfg.MoreEvents)
	}
}

// publishFields publishes an event of a hash on the channels that name its fields.
func (a *nodeActor) publishFields(e *cache.Event, db string, which config.MoreEvents) {
	if which&config.FieldsByKey != 0 {
		a.channels.publish("__subkeyspace@"+db+"__:"+e.Key, []byte(e.Name+"|"+e.Fields))
	}
	if which&config.FieldsByName != 0 {
		a.channels.publish("__subkeyevent@"+db+"__:"+e.Name, []byte(strconv.Itoa(len(e.Key))+":"+e.Key+"|"+e.Fields))
	}
	if which&config.FieldsByField != 0 && !strings.Contains(e.Key, "\n") { // the name of the channel would be ambiguous
		for field := range e.EachField() {
			a.channels.publish("__subkeyspaceitem@"+db+"__:"+e.Key+"\n"+field, []byte(e.Name))
		}
	}
	if which&config.FieldsByBoth != 0 {
		a.channels.publish("__subkeyspaceevent@"+db+"__:"+e.Name+"|"+e.Key, []byte(e.Fields))
	}
}

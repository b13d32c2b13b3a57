package node

import (
	"fmt"
	"slices"

	"duva/cache"
	"duva/cluster/commit/entry"
	"duva/cluster/node/pubsubqueue"
)

// Audit adds up all memory again and compares the results with the sums that the node maintains. It returns an error
// that names the first difference. Simulations call it when no command has run for a second, because some sums are
// updated only once a second.
func (n *Node) Audit() error {
	var charged, small [2]int64 // of authenticated clients, then of the others
	var pushed, exemptOutput, cuts int64
	messages := map[*pubsubqueue.Message]bool{}
	var subscriptions, subscribers [channelKinds]int
	for _, c := range n.nodeActor.clients {
		if err := c.audit(&subscriptions); err != nil {
			return fmt.Errorf("client %d: %w", c.ID(), err)
		}
		who := 0
		if c.public.stranger.Load() {
			who = 1
		}
		charged[who] += c.public.charged.Load()
		small[who] += c.small()
		c.inbox.mu.Lock()
		pushed += int64(c.inbox.pushed.Audit(messages))
		exemptOutput += int64(c.inbox.output)
		c.inbox.mu.Unlock()
	}
	for kind := range channelKinds {
		for _, ch := range n.nodeActor.channels.of[kind].list {
			subscribers[kind] += len(ch.subscribers)
		}
	}
	m := &n.memory
	sums := []sum{
		{"clients", m.clients.Load(), charged[0]},
		{"inboxes", m.inboxes.Load(), pushed},
		{"exempt output", m.exemptOutput.Load(), exemptOutput},
		{"clients without the password", m.strangers.Load(), charged[1]},
		{"small buffers", m.smallClients.Load(), small[0]},
		{"small buffers of clients without the password", m.smallStrangers.Load(), small[1]},
		{"subscribers of channels", int64(subscribers[exactChannel]), int64(subscriptions[exactChannel])},
		{"subscribers of patterns", int64(subscribers[patterns]), int64(subscriptions[patterns])},
		{"subscribers of shard channels", int64(subscribers[shardChannel]), int64(subscriptions[shardChannel])},
		{"clients with copies", int64(n.tracking.Len()), int64(len(n.trackers))},
	}
	for o, s := range n.shards {
		cuts += m.owners[o].held
		sums = append(sums, sum{fmt.Sprintf("bytes of shard actor %d", o), m.owners[o].bytes.Load(), s.used()})
		if s.tracked.Keys() == 0 || len(n.trackers) == 0 {
			sums = append(sums, sum{fmt.Sprintf("bytes of copies of shard actor %d", o), int64(s.tracked.Bytes()), 0})
		}
	}
	return compare(append(sums, sum{"old values for snapshots", m.cuts.Load(), cuts}))
}

// audit checks the account of one client, and adds its subscriptions to the given counts.
func (c *Client) audit(subscriptions *[channelKinds]int) error {
	if now := c.sums(); c.public.counted.Load() && now != c.summed {
		return fmt.Errorf("its figures have changed from %+v to %+v without noteChange", c.summed, now)
	}
	a, own, prefixes := &c.account, 0, 0
	if subs := c.public.subs.Load(); subs != nil {
		for kind := range channelKinds {
			subscriptions[kind] += len(subs.of[kind])
			for name := range subs.of[kind] {
				own += subscriptionBytes + len(name)
			}
		}
	}
	if t := c.public.tracker.Load(); t != nil {
		for _, p := range t.mode.Prefixes {
			prefixes += prefixBytes + len(p)
		}
	}
	p := profileOf(&c.sess)
	return compare([]sum{
		{"charges", c.public.charged.Load(), int64(a.connection + a.input + a.ahead + a.output + a.names + a.subscriptions + a.prefixes + a.watches)},
		{"names", int64(a.names), int64(len(p.name) + len(p.libName) + len(p.libVer))},
		{"subscriptions", int64(a.subscriptions), int64(own)},
		{"prefixes", int64(a.prefixes), int64(prefixes)},
	})
}

// sum is a sum as the node maintains it (got) and as Audit computes it (want).
type sum struct {
	name      string
	got, want int64
}

func compare(sums []sum) error {
	for _, s := range sums {
		if s.got != s.want {
			return fmt.Errorf("the sum of %s is %d, want %d", s.name, s.got, s.want)
		}
	}
	return nil
}

// AuditIndex returns the index of the last entry that a member has applied to a shard. whole is false while an entry or a
// snapshot is only partly applied. Only simulations may call it, between two steps.
func (n *Node) AuditIndex(shard int) (index uint64, whole bool) {
	s := n.logOf(shard)
	return s.Index(), !s.InEntry() && s.install == nil
}

// AuditCorrupt sets a key on this member alone, past its log. It returns false if the key's shard has applied no
// entry, or its actor is in the middle of an entry. Only simulations may call it, between two steps.
func (n *Node) AuditCorrupt(db int, key, value string) bool {
	args := [][]byte{[]byte("SET"), []byte(key), []byte(value)}
	c := cache.Call{Cmd: entry.Commands.Lookup(args[0]), Args: args, DB: db, Now: n.now(), Marks: cache.Unheard}
	c.Keys = []cache.Key{n.layout.Key(args[1])}
	shard := int(c.Keys[0].Shard)
	a := n.shards[n.layout.Owner(shard)]
	if n.logOf(shard).Index() == 0 || slices.ContainsFunc(a.ownLogs, (*logState).InEntry) {
		return false
	}
	var b cache.Batch
	b.Add(&c)
	a.space.Run(&b)
	return true
}

// AuditState returns a hash of all items of a shard, like the last CutPart. It uses the memory of items. Only simulations may call
// it, between two steps.
func (n *Node) AuditState(shard int, items *cache.Items) (state uint64) {
	owner := n.layout.Owner(shard)
	cut := n.shards[owner].space.CutShard(shard)
	for done := false; !done; {
		items.Clear()
		done = cut.Step(owner, items)
		state += items.State()
	}
	return state
}

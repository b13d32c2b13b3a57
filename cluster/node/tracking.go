package node

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"sync/atomic"

	"duva/actor"
	"duva/cache"
	"duva/cluster/node/handler"
	"duva/cluster/node/tracking"
	"duva/cluster/session"
	"duva/config"
	"duva/resp"
)

// tracker is the state of a client in CLIENT TRACKING mode. Each CLIENT TRACKING ON creates a new one.
//
// Each shard actor has a table of the clients that may hold copies of its keys. The turn that reads a key for a
// client registers the client, and the turn that changes the key pushes an invalidation into the client's inbox. The
// inbox is emptied only between rounds, so an invalidation always follows the reply with the value that it
// invalidates.
type tracker struct {
	client   *Client
	how      session.Tracking
	mode     tracking.Mode
	redirect int64   // id of the client that receives the invalidations instead; 0: none
	target   *Client // the client with the id redirect

	broken atomic.Bool // an invalidation could not be delivered because target has disconnected
}

// shrinkKeys is the number of keys that a sweep removes from a table that exceeds its part of
// tracking-table-max-keys.
const shrinkKeys = 1000

// newTable returns the table of one shard actor.
func (n *Node) newTable(owner int, cfg *config.Config) *tracking.Table {
	return tracking.New(&n.tracking, n.trackedKeys(owner, cfg), n.sys.Uint64())
}

// infoTracking adds the fields of INFO stats about CLIENT TRACKING. The caller holds the tokens of all shard actors.
func (a *nodeActor) infoTracking(w *facts) {
	w.add("tracking_total_keys", w.shards.trackedKeys)
	w.add("tracking_total_items", w.shards.trackedItems)
	w.add("tracking_total_prefixes", w.shards.prefixes)
}

// trackedKeys returns one shard actor's part of tracking-table-max-keys.
func (n *Node) trackedKeys(owner int, cfg *config.Config) int {
	limit, owners := cfg.TrackingMaxKeys, int64(n.layout.Owners)
	if limit == 0 {
		return math.MaxInt // no limit
	}
	part := limit / owners
	if int64(owner) < limit%owners {
		part++
	}
	return int(part)
}

// setTracking applies tracking-table-max-keys. The caller holds the tokens of all shard actors.
func (n *Node) setTracking(cfg *config.Config) {
	for _, a := range n.shards {
		a.tracked.SetLimit(n.trackedKeys(a.owner, cfg))
	}
}

// track puts t in force for its client. The caller holds the tokens of all shard actors and runs a command of the
// client.
func (n *Node) track(t *tracker) {
	n.trackers[t.client.ID()] = t
	t.client.public.tracker.Store(t)
	n.tracking.Join(t.client.ID(), t.mode)
	t.client.chargePrefixes(t.mode.Prefixes)
	for _, a := range n.shards {
		a.observe()
	}
}

// forget removes a tracker from the tables, unless the client has a newer one. The caller holds the tokens of all
// shard actors.
func (n *Node) forget(t *tracker) {
	id := t.client.ID()
	if n.trackers[id] != t {
		return
	}
	delete(n.trackers, id)
	n.tracking.Leave(id)
	if n.tracking.Len() > 0 {
		return
	}
	for _, a := range n.shards {
		a.tracked.Forget()
		a.observe()
	}
}

// untrack ends the client's tracking when it disconnects or after a RESET. The driver calls it.
func (c *Client) untrack() {
	t := c.public.tracker.Load()
	if t == nil {
		return
	}
	c.public.tracker.Store(nil)
	c.chargePrefixes(nil)
	new(actor.Hold).Start(func() { c.node.forget(t) }, c.node.shardTokens()...)
}

// pushInvalidations sends the invalidations that some shard actors have caused together. The caller holds their tokens.
func (n *Node) pushInvalidations(owners []int) {
	if !slices.ContainsFunc(owners, func(o int) bool { return n.shards[o].tracked.Pending() }) {
		return
	}
	broadcasts := map[int64][]string{} // changed keys by client id
	for _, o := range owners {
		n.shards[o].tracked.Take(func(id int64, key []byte) {
			t := n.trackers[id]
			switch {
			case t == nil:
			case key == nil:
				if o == owners[0] { // after a FLUSHALL that holds all shard actors, each reports it: one message is enough
					t.send(nil)
				}
			case t.mode.Broadcast:
				broadcasts[id] = append(broadcasts[id], string(key))
			default:
				t.send([]string{string(key)})
			}
		})
	}
	for _, id := range slices.Sorted(maps.Keys(broadcasts)) {
		n.trackers[id].broadcast(broadcasts[id])
	}
}

// broadcast sends the changed keys to a client in BCAST mode: as in Redis, one message for each of its prefixes, with
// the keys in ascending order.
func (t *tracker) broadcast(keys []string) {
	slices.Sort(keys)
	keys = slices.Compact(keys)
	if t.mode.Prefixes[0] == "" { // it covers all keys, and is the only prefix that may overlap with others
		t.send(keys)
		return
	}
	for len(keys) > 0 {
		// The last prefix that is not greater than the key is a prefix of it, because prefixes do not overlap.
		i, equal := slices.BinarySearch(t.mode.Prefixes, keys[0])
		if !equal {
			i--
		}
		n := 1
		for n < len(keys) && strings.HasPrefix(keys[n], t.mode.Prefixes[i]) {
			n++
		}
		t.send(keys[:n])
		keys = keys[n:]
	}
}

// invalidations is the channel for invalidations to a RESP2 client that receives them for another client.
const invalidations = "__redis__:invalidate"

// send sends an invalidation to the client, or to the client that receives them instead. nil stands for all keys.
func (t *tracker) send(keys []string) {
	if t.redirect == 0 {
		t.client.invalidate(keys)
		return
	}
	sent := false
	if t.target.Subscribed() && t.target.proto() < 3 { // as in Redis, whatever the client is subscribed to
		sent = t.target.Push(appendMessage(t.target.proto(), "message", invalidations, nil, func(r *resp.Reply) { appendKeys(r, keys) }))
	} else {
		sent = t.target.invalidate(keys)
	}
	if sent {
		return
	}
	t.broken.Store(true)
	t.client.pushThree(func(r *resp.Reply) {
		r.Push(2)
		r.BulkString("tracking-redir-broken")
		r.Int(t.redirect)
	})
}

// invalidate sends an invalidation to this client if it speaks RESP3. nil stands for all keys. It returns false if the
// client is being disconnected.
func (c *Client) invalidate(keys []string) bool {
	return c.pushThree(func(r *resp.Reply) {
		r.Push(2)
		r.BulkString("invalidate")
		appendKeys(r, keys)
	})
}

// appendKeys appends the list of changed keys, or null for all keys.
func appendKeys(r *resp.Reply, keys []string) {
	if keys == nil {
		r.Null()
		return
	}
	handler.AppendList(r, keys)
}

// pushThree is Push for messages that exist only in RESP3. A client that speaks RESP2 does not receive them. It
// returns false if the client is being disconnected.
func (c *Client) pushThree(write func(r *resp.Reply)) bool {
	if c.proto() < 3 {
		return c.DisconnectReason() == ""
	}
	r := resp.Reply{Proto: 3}
	write(&r)
	return c.Push(r.Bytes())
}

// clientTracking: CLIENT TRACKING ON|OFF [REDIRECT id] [PREFIX prefix ...] [BCAST] [OPTIN] [OPTOUT] [NOLOOP]
func clientTracking(a *nodeActor, c *Client, call *cache.Call) {
	t, before := &tracker{client: c}, c.public.tracker.Load()
	if fault := a.parseTracking(t, call); fault != "" {
		call.Reply.Error(fault)
		return
	}
	switch {
	case cache.Is(call.Args[2], "off"):
		if before != nil {
			a.node.forget(before)
			c.chargePrefixes(nil)
			c.public.tracker.Store(nil)
			c.sess.Track(0)
		}
	case !cache.Is(call.Args[2], "on"):
		call.Reply.Error(cache.ErrSyntax)
		return
	default:
		if fault := t.follow(before); fault != "" {
			call.Reply.Error(fault)
			return
		}
		c.publish()
		a.node.track(t)
		c.sess.Track(t.how)
	}
	call.Reply.OK()
}

// parseTracking parses the options of CLIENT TRACKING into t. It returns an error reply, or "".
func (a *nodeActor) parseTracking(t *tracker, call *cache.Call) (fault string) {
	t.how = session.TrackKeys
	for args := call.Args[3:]; len(args) > 0; args = args[1:] {
		switch arg := args[0]; {
		case cache.Is(arg, "redirect") && len(args) > 1:
			args = args[1:]
			if t.redirect != 0 {
				return "ERR A client can only redirect to a single other client"
			}
			id, ok := cache.ParseInt(args[0])
			if !ok {
				return cache.ErrNotInteger
			}
			t.redirect, t.target = id, a.clients[id]
			if t.target == nil {
				return "ERR The client ID you want redirect to does not exist"
			}
		case cache.Is(arg, "bcast"):
			t.how |= session.Broadcast
			t.mode.Broadcast = true
		case cache.Is(arg, "optin"):
			t.how |= session.OptIn
		case cache.Is(arg, "optout"):
			t.how |= session.OptOut
		case cache.Is(arg, "noloop"):
			t.mode.NoLoop = true
		case cache.Is(arg, "prefix") && len(args) > 1:
			args = args[1:]
			t.mode.Prefixes = append(t.mode.Prefixes, string(args[0]))
		default:
			return cache.ErrSyntax
		}
	}
	return ""
}

// follow checks the options for contradictions, with each other and with those in force. Prefixes in force stay, so
// it adds them to the new ones. It returns an error reply, or "".
func (t *tracker) follow(before *tracker) (fault string) {
	var was session.Tracking
	if before != nil {
		was = before.how
	}
	has := func(how session.Tracking) bool { return t.how&how != 0 }
	switch {
	case !t.mode.Broadcast && len(t.mode.Prefixes) > 0:
		return "ERR PREFIX option requires BCAST mode to be enabled"
	case before != nil && has(session.Broadcast) != (was&session.Broadcast != 0):
		return "ERR You can't switch BCAST mode on/off before disabling tracking for this client, and then re-enabling it with a different mode."
	case has(session.Broadcast) && has(session.OptIn|session.OptOut):
		return "ERR OPTIN and OPTOUT are not compatible with BCAST"
	case has(session.OptIn) && has(session.OptOut):
		return "ERR You can't specify both OPTIN mode and OPTOUT mode"
	case has(session.OptIn) && was&session.OptOut != 0, has(session.OptOut) && was&session.OptIn != 0:
		return "ERR You can't switch OPTIN/OPTOUT mode before disabling tracking for this client, and then re-enabling it with a different mode."
	}
	if !t.mode.Broadcast {
		return ""
	}
	var old []string
	if before != nil {
		old = before.mode.Prefixes
	}
	if i := firstOverlap(t.mode.Prefixes, old); i >= 0 {
		p := t.mode.Prefixes[i]
		overlaps := func(q string) bool { return strings.HasPrefix(p, q) || strings.HasPrefix(q, p) }
		if j := slices.IndexFunc(old, overlaps); j >= 0 {
			return collision(p, "an existing", old[j])
		}
		others := t.mode.Prefixes[i+1:]
		return collision(p, "another provided", others[slices.IndexFunc(others, overlaps)])
	}
	if len(t.mode.Prefixes) == 0 && !slices.Contains(old, "") {
		t.mode.Prefixes = []string{""}
	}
	t.mode.Prefixes = append(t.mode.Prefixes, old...)
	slices.Sort(t.mode.Prefixes)
	return ""
}

// firstOverlap returns the index of the first new prefix that overlaps with another new prefix or with an old one, or
// -1. Two prefixes overlap if one of them begins with the other. In sorted order, all texts that begin with a prefix
// follow it directly. So each text is compared only once, which matters because clients may send any number of
// prefixes.
func firstOverlap(new, old []string) (first int) {
	all := make([]int, len(new)+len(old)) // indexes into new, followed by those into old
	text := func(i int) string {
		if i < len(new) {
			return new[i]
		}
		return old[i-len(new)]
	}
	for i := range all {
		all[i] = i
	}
	slices.SortFunc(all, func(i, j int) int { return cmp.Or(strings.Compare(text(i), text(j)), i-j) })
	first = len(new)
	for i, outer := 1, 0; i < len(all); i++ {
		if strings.HasPrefix(text(all[i]), text(all[outer])) {
			first = min(first, all[i], all[outer])
		} else {
			outer = i
		}
	}
	if first == len(new) {
		return -1
	}
	return first
}

func collision(p, which, q string) string {
	shown := func(s string) string { // as in Redis: on one line, and only up to the first zero byte
		return strings.NewReplacer("\r", " ", "\n", " ").Replace(session.Shown([]byte(s)))
	}
	return "ERR Prefix '" + shown(p) + "' overlaps with " + which + " prefix '" + shown(q) + "'. Prefixes for a single client must not overlap."
}

// clientTrackingInfo: CLIENT TRACKINGINFO
func clientTrackingInfo(_ *nodeActor, c *Client, call *cache.Call) {
	r, t := call.Reply, c.public.tracker.Load()
	flags, redirect, prefixes := []string{"off"}, int64(-1), []string(nil)
	if t != nil {
		flags, redirect, prefixes = []string{"on"}, t.redirect, t.mode.Prefixes
		said := c.sess.CachingSaid()
		for _, f := range []struct {
			on   bool
			name string
		}{
			{t.mode.Broadcast, "bcast"},
			{t.how&session.OptIn != 0, "optin"},
			{t.how&session.OptIn != 0 && said, "caching-yes"},
			{t.how&session.OptOut != 0, "optout"},
			{t.how&session.OptOut != 0 && said, "caching-no"},
			{t.mode.NoLoop, "noloop"},
			{t.broken.Load(), "broken_redirect"},
		} {
			if f.on {
				flags = append(flags, f.name)
			}
		}
	}
	r.Map(3)
	r.BulkString("flags")
	r.Set(len(flags))
	appendStrings(r, flags...)
	r.BulkString("redirect")
	r.Int(redirect)
	r.BulkString("prefixes")
	handler.AppendList(r, prefixes)
}

// clientGetRedir: CLIENT GETREDIR
func clientGetRedir(_ *nodeActor, c *Client, call *cache.Call) { call.Reply.Int(c.redirection()) }

// redirection returns the id of the client that receives the invalidations instead of this one: 0 if there is none,
// -1 if tracking is off.
func (c *Client) redirection() int64 {
	if t := c.public.tracker.Load(); t != nil {
		return t.redirect
	}
	return -1
}

// trackingCommands are the commands for CLIENT TRACKING.
var trackingCommands = []command{
	{run: clientTracking, shards: true, Command: cache.Command{Name: "client|tracking"}},
	{run: clientTrackingInfo, Command: cache.Command{Name: "client|trackinginfo"}},
	{run: clientGetRedir, Command: cache.Command{Name: "client|getredir"}},
}

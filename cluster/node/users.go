package node

import (
	"bytes"
	"slices"
	"sync"

	"duva/actor"
	"duva/cache"
	"duva/cluster/acl"
	"duva/resp"
)

// Users returns the users in force.
func (n *Node) Users() *acl.Users { return n.shared.Users() }

// UpdateUsers replaces the users by the result of change, for all clients from their next round on. change must be pure, because it is
// called again if another goroutine has replaced the users meanwhile. If it returns an error, the users stay as they are. Any goroutine
// may call UpdateUsers.
func (n *Node) UpdateUsers(change func(*acl.Users) (*acl.Users, error)) error {
	err := n.shared.UpdateUsers(change)
	if err == nil {
		n.certainly(usersChanged{})
	}
	return err
}

// usersChanged makes the node actor compare the clients with the users.
type usersChanged struct{}

func (usersChanged) toNode() {}

// expel disconnects the clients whose user was deleted, and the subscribers whose user may not use one of their channels any longer.
// All other clients stay connected: they get an error when they send or wait in a command that is not allowed any longer.
func (a *nodeActor) expel() {
	users := a.node.Users()
	var blocked []*Client
	for _, c := range a.byID(nil) {
		p := c.public.profile.Load()
		if p == nil || p.user == nil {
			continue
		}
		switch user, deleted := users.Present(p.user); {
		case deleted && c.awaitsUsers: // awaitUsers closes the connection after the reply
		case deleted:
			c.Disconnect("its user was deleted")
		case c.public.follows.Load() && !user.ReadsAllKeys():
			c.Disconnect("it is a replica, and its user may not read all keys any longer")
		case c.Subscribed() && !c.mayListen(user):
			c.Disconnect("its user may not use one of its channels any longer")
		case c.far != nil && user.CheckIn(p.db, c.far.call.Cmd, c.far.call.Args).Reason != acl.Allowed:
			c.far.end("ERROR")
		case c.public.blocked.Load() && !user.Everything():
			blocked = append(blocked, c)
		}
	}
	if len(blocked) > 0 {
		new(actor.Hold).StartAfter(a.node.sys, 0, func() { a.node.refuseWaiters(blocked) }, a.node.shardTokens()...)
	}
}

// DisconnectUsers disconnects the clients that are logged in as one of the named users. Any goroutine may call it.
func (n *Node) DisconnectUsers(names []string) {
	n.certainly(task(func() {
		for _, c := range n.nodeActor.byID(nil) {
			if p := c.public.profile.Load(); p != nil && p.user != nil && slices.Contains(names, p.user.Name()) {
				c.Disconnect("the configuration has revoked a password of its user")
			}
		}
	}))
}

// refuseWaiters ends the blocking commands that their users may not run any longer. The caller holds all shard actors.
func (n *Node) refuseWaiters(clients []*Client) {
	for _, c := range clients {
		w := c.waiter
		if w == nil {
			continue
		}
		user, _ := n.Users().Present(c.public.profile.Load().user)
		if refusal := user.CheckIn(w.call.DB, w.call.Cmd, w.call.Args); refusal.Reason != acl.Allowed {
			var reply resp.Reply
			reply.Error(refusal.Error(w.call.Cmd))
			w.endUnserved(&reply)
		}
	}
}

// mayListen reports whether a user may have all subscriptions of the client. The caller holds the token of the node actor.
func (c *Client) mayListen(user *acl.User) bool {
	subs := c.public.subs.Load()
	if user.Everything() || subs == nil {
		return true
	}
	for kind := range channelKinds {
		for name := range subs.of[kind] {
			if !user.AllowsChannel(name, kind == patterns) {
				return false
			}
		}
	}
	return true
}

// Certify authenticates the client as the first enabled user among the names in its certificate, which the caller has
// verified. Without such a user it stays the user default, as in Redis. Call it before Open.
func (c *Client) Certify(names []string) {
	if c.sess.Certify(names) {
		p := profileOf(&c.sess)
		c.public.profile.Store(&p)
	}
}

// userName returns the name of the client's user for CLIENT LIST.
func (c *Client) userName() string {
	switch p := c.public.profile.Load(); {
	case p == nil:
		return acl.Default
	case p.user == nil:
		return "(superuser)" // as in Redis
	default:
		return p.user.Name()
	}
}

// AllowsAllKeys reports whether the client's user may run a command with every key. The command has a single key.
func (c *Client) AllowsAllKeys(command string) bool {
	user, cmd := c.sess.User(), c.node.shared.Table.LookupFull([]byte(command))
	return user == nil || user.AllowsAllKeys(cmd) && !c.node.shared.Names.Hides(cmd)
}

// recheck replies with an error to a node command that the user may not run, although the session has allowed it: the rights have changed
// while it waited for its turn.
func (c *Client) recheck(call *cache.Call) (refused bool) {
	text := c.sess.Recheck(call.Cmd, call.Args)
	if text != "" {
		call.Reply.Error(text)
	}
	return text != ""
}

// denials holds the log of ACL LOG. Drivers of clients add to it, so it has a lock.
type denials struct {
	mu     sync.Mutex
	log    acl.Log
	counts [acl.Database + 1]int64 // by reason, since CONFIG RESETSTAT
}

// info writes the counts of the denials.
func (d *denials) info(w *facts) {
	d.mu.Lock()
	defer d.mu.Unlock()
	w.add("acl_access_denied_auth", d.counts[acl.Login])
	w.add("acl_access_denied_cmd", d.counts[acl.Command])
	w.add("acl_access_denied_key", d.counts[acl.Key])
	w.add("acl_access_denied_channel", d.counts[acl.Channel])
	w.add("acl_access_denied_db", d.counts[acl.Database])
}

// resetCounts sets the counts to 0, and keeps the log.
func (d *denials) resetCounts() {
	d.mu.Lock()
	defer d.mu.Unlock()
	clear(d.counts[:])
}

// noteDenials adds what the client was not allowed to do to the log.
func (c *Client) noteDenials() {
	list := c.sess.TakeDenials()
	if len(list) == 0 {
		return
	}
	now, client := c.node.sys.NowMillis(), string(bytes.TrimSpace(c.describe(nil, c.node.sys.Elapsed(), nil)))
	d := &c.node.denials
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, denial := range list {
		if denial.Reason == acl.Login {
			c.node.guesses.add(c.addr)
		}
		d.counts[denial.Reason]++
		d.log.Add(denial, now, client, c.node.keptDenials())
	}
}

// keptDenials returns the greatest length of the log.
func (n *Node) keptDenials() int { return int(n.Config().ACLLogMaxLen) }

// rotation has the password of the start, and the one that its file has now.
type rotation struct{ old, next string }

// RenewPassword lets the default user of this node log in with next as with old, unless a restart would refuse next.
// Any goroutine may call it.
func (n *Node) RenewPassword(old, next string) {
	n.nodeActor.watched.secrets.rotation.Store(&rotation{old, next})
	if n.ports.Files == nil {
		checkNextStart(n)
		return
	}
	n.withFiles(func() {
		if next != old {
			followRotation(n, old)
		}
		checkNextStart(n)
	}, func(err error) {
		n.ports.Logger.Warn("a stored user may keep the old password: send CONFIG REWRITE or ACL SAVE", "error", err)
	})
}

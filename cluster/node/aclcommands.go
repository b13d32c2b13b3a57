package node

import (
	"crypto/rand"
	"encoding/hex"

	"duva/cache"
	"duva/cluster/acl"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/node/handler"
	"duva/cluster/session/trait"
	"duva/resp"
)

// changeUsers changes the users for a command. The reply is the error, or else write appends it. UpdateUsers explains change.
func (c *Client) changeUsers(call *cache.Call, change func(*acl.Users) (*acl.Users, error), write func(*resp.Reply)) {
	if !c.node.Clustered() {
		handler.ErrorOr("ERR ", c.node.UpdateUsers(change), write)(call.Reply)
		return
	}
	c.node.changeUsers(change, c.awaitUsers(write))
}

// awaitUsers is laterOr for a command that changes the users. If the command deletes the client's own user, the client
// still gets the reply before its connection closes, as in Redis.
func (c *Client) awaitUsers(write func(*resp.Reply)) (done func(error)) {
	reply := c.later()
	c.awaitsUsers = true
	return func(err error) {
		reply(func(to *resp.Reply) {
			c.awaitsUsers = false
			handler.ErrorOr("ERR ", err, write)(to)
			if user := c.sess.User(); user != nil {
				if _, deleted := c.node.Users().Present(user); deleted {
					c.sess.Hangup()
				}
			}
		})
	}
}

// changeUsers changes the users of this server, or of all nodes of its cluster. done may be called in a turn of any actor.
func (n *Node) changeUsers(change func(*acl.Users) (*acl.Users, error), done func(error)) {
	if !n.Clustered() {
		done(n.UpdateUsers(change))
		return
	}
	n.ports.Cluster.ChangeUsers(change, done)
}

// aclSetUser: ACL SETUSER username [rule ...]
func aclSetUser(_ *nodeActor, c *Client, call *cache.Call) {
	name, rules := string(call.Args[2]), sliceutil.Strings(call.Args[3:])
	change := func(users *acl.Users) (*acl.Users, error) { return users.Set(name, rules...) }
	c.changeUsers(call, change, (*resp.Reply).OK)
}

// aclDelUser: ACL DELUSER username [username ...]
func aclDelUser(_ *nodeActor, c *Client, call *cache.Call) {
	names, deleted := sliceutil.Strings(call.Args[2:]), 0
	change := func(users *acl.Users) (next *acl.Users, err error) {
		next, deleted, err = users.Delete(names...)
		return next, err
	}
	c.changeUsers(call, change, func(r *resp.Reply) { r.Int(int64(deleted)) })
}

// aclGetUser: ACL GETUSER username
func aclGetUser(a *nodeActor, _ *Client, call *cache.Call) {
	r, user := call.Reply, a.node.Users().Get(string(call.Args[2]))
	if user == nil {
		r.Null()
		return
	}
	selectors, databases := user.Selectors(), user.Databases()
	r.Map(6 + min(1, len(databases[0])))
	r.BulkString("flags")
	flags := user.Flags()
	r.Set(len(flags))
	appendStrings(r, flags...)
	r.BulkString("passwords")
	handler.AppendList(r, user.Passwords())
	appendSelector(r, selectors[0], databases[0])
	r.BulkString("selectors")
	r.Array(len(selectors) - 1)
	for i := 1; i < len(selectors); i++ {
		r.Map(3 + min(1, len(databases[i])))
		appendSelector(r, selectors[i], databases[i])
	}
}

// appendSelector appends the fields of a selector. As in Redis, there is none for databases if it allows all.
func appendSelector(r *resp.Reply, s acl.Selector, databases string) {
	appendStrings(r, "commands", s.Commands, "keys", s.Keys, "channels", s.Channels)
	if databases != "" {
		appendStrings(r, "databases", databases)
	}
}

// aclList returns the function of ACL LIST and ACL USERS, which show a text for each user.
func aclList(show func(*acl.User) string) func(*nodeActor, *Client, *cache.Call) {
	return func(a *nodeActor, _ *Client, call *cache.Call) {
		all := a.node.Users().All()
		call.Reply.Array(len(all))
		for _, user := range all {
			call.Reply.BulkString(show(user))
		}
	}
}

// aclWhoAmI: ACL WHOAMI
func aclWhoAmI(_ *nodeActor, c *Client, call *cache.Call) {
	if user := c.sess.User(); user != nil {
		call.Reply.BulkString(user.Name())
		return
	}
	call.Reply.Null()
}

// aclCat: ACL CAT [category]
func aclCat(a *nodeActor, _ *Client, call *cache.Call) {
	switch len(call.Args) {
	case 2:
		handler.AppendList(call.Reply, cache.CategoryNames())
	case 3:
		category := cache.CategoryNamed(call.Args[2])
		if category == 0 {
			call.Reply.Error("ERR Unknown category '" + string(call.Args[2][:min(len(call.Args[2]), 128)]) + "'")
			return
		}
		var names []string
		for _, cmd := range a.node.shared.Table.All() {
			if cmd.AllCategories()&category != 0 {
				names = append(names, cmd.Name)
			}
		}
		handler.AppendList(call.Reply, names)
	default:
		appendSubcommandSyntax(call)
	}
}

// aclDryRun: ACL DRYRUN username command [arg ...]
func aclDryRun(a *nodeActor, c *Client, call *cache.Call) {
	args := call.Args[3:]
	user, cmd := a.node.Users().Get(string(call.Args[2])), a.node.shared.Table.Find(args)
	switch {
	case user == nil:
		call.Reply.Error("ERR User '" + string(call.Args[2]) + "' not found")
		return
	case cmd == nil:
		call.Reply.Error("ERR Command '" + string(args[0]) + "' not found")
		return
	case !cmd.AllowsArity(len(args)):
		cache.AppendWrongArity(call.Reply, cmd)
		return
	}
	refusal := user.CheckIn(c.sess.DB(), cmd, args)
	if refusal.Reason != acl.Allowed {
		call.Reply.BulkString(refusal.Explain(cmd, args))
		return
	}
	call.Reply.OK()
}

const (
	passwordBits     = 256
	mostPasswordBits = 4096
)

// aclGenPass: ACL GENPASS [bits]
func aclGenPass(_ *nodeActor, _ *Client, call *cache.Call) {
	bits := int64(passwordBits)
	switch len(call.Args) {
	case 2:
	case 3:
		var ok bool
		if bits, ok = cache.ParseInt(call.Args[2]); !ok {
			call.Reply.Error(cache.ErrNotInteger)
			return
		}
	default:
		appendSubcommandSyntax(call)
		return
	}
	if bits <= 0 || bits > mostPasswordBits {
		call.Reply.Error("ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up to 4096")
		return
	}
	secret := make([]byte, (bits+7)/8)
	_, _ = rand.Read(secret) // never fails: see crypto/rand
	call.Reply.BulkString(hex.EncodeToString(secret)[:(bits+3)/4])
}

// aclLog: ACL LOG [count|RESET]
func aclLog(a *nodeActor, _ *Client, call *cache.Call) {
	d, count := &a.node.denials, int64(10)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.log.Trim(a.node.keptDenials())
	switch {
	case len(call.Args) > 3:
		appendSubcommandSyntax(call)
		return
	case len(call.Args) == 3 && cache.Is(call.Args[2], "reset"):
		d.log.Trim(0)
		call.Reply.OK()
		return
	case len(call.Args) == 3:
		var ok bool
		if count, ok = cache.ParseInt(call.Args[2]); !ok {
			call.Reply.Error(cache.ErrNotInteger)
			return
		}
	}
	entries, now := d.log.Entries(), a.node.sys.NowMillis()
	entries = entries[:max(0, min(count, int64(len(entries))))]
	call.Reply.Array(len(entries))
	for i := range entries {
		appendDenial(call.Reply, &entries[i], now)
	}
}

func appendDenial(r *resp.Reply, e *acl.Entry, now int64) {
	context := "toplevel"
	if e.Queued {
		context = "multi"
	}
	if e.Scripted {
		context = "lua"
	}
	r.Map(10)
	r.BulkString("count")
	r.Int(e.Count)
	appendStrings(r, "reason", e.Reason.String(), "context", context, "object", e.Object, "username", e.User, "age-seconds")
	r.Double(float64(now-e.At) / 1000)
	r.BulkString("client-info")
	r.BulkString(e.Client)
	r.BulkString("entry-id")
	r.Int(e.ID)
	r.BulkString("timestamp-created")
	r.Int(e.Created)
	r.BulkString("timestamp-last-updated")
	r.Int(e.At)
}

const (
	aclFlags      = cache.NoScript | cache.Loading | cache.Stale
	aclAdminFlags = aclFlags | cache.Admin
)

// aclCommands are the commands for ACL.
var aclCommands = []command{
	{run: containerHelp, Command: cache.Command{Name: "acl", Group: "server", Since: "6.0.0",
		Summary: "A container for commands about users and their rights."}},
	{run: aclCat, Command: cache.Command{Name: "acl|cat", Flags: aclFlags, Complexity: "O(1) since the categories and commands are a fixed set.",
		Traits:  trait.ThisNode | trait.Inspects,
		Summary: "Lists the categories of commands, or the commands of one category.", Syntax: "[categoryname]"}},
	{run: aclDelUser, Command: cache.Command{Name: "acl|deluser", Flags: aclAdminFlags, Complexity: "O(1) amortized time considering the typical user.",
		Traits: trait.AllNodes | trait.Audited, Summary: "Deletes users and disconnects their clients.",
		Syntax: "username [username ...]"}},
	{run: aclDryRun, Command: cache.Command{Name: "acl|dryrun", Flags: aclAdminFlags, Since: "7.0.0", Complexity: "O(1).",
		Traits: trait.AllNodes | trait.Inspects, Summary: "Returns whether a user may run a command, without running it.", Syntax: "username command [arg ...]"}},
	{run: aclGenPass, Command: cache.Command{Name: "acl|genpass", Flags: aclFlags, Complexity: "O(1)",
		Traits: trait.ThisNode | trait.Inspects, Summary: "Returns a random password.", Syntax: "[bits:integer]"}},
	{run: aclGetUser, Command: cache.Command{Name: "acl|getuser", Flags: aclAdminFlags, Complexity: "O(N). Where N is the number of password, command and pattern rules that the user has.",
		Traits: trait.AllNodes | trait.Inspects, Summary: "Returns the rules of a user.", Syntax: "username"}},
	{run: aclList(func(u *acl.User) string { return u.String() }), Command: cache.Command{Name: "acl|list", Flags: aclAdminFlags, Complexity: "O(N). Where N is the number of configured users.",
		Traits: trait.AllNodes | trait.Inspects, Summary: "Lists all users with their rules, as in a file of users."}},
	{run: aclLog, Command: cache.Command{Name: "acl|log", Flags: aclAdminFlags, Complexity: "O(N) with N being the number of entries shown.",
		Traits:  trait.ThisNode | trait.Audited,
		Summary: "Shows the latest wrong passwords and refused commands, or forgets them.", Syntax: "[count|RESET]"}},
	{run: aclLoad, Command: cache.Command{Name: "acl|load", Flags: aclAdminFlags, Complexity: "O(N). Where N is the number of configured users.",
		Traits: trait.AllNodes | trait.Audited, Summary: "Replaces all users by those in the file of users."}},
	{run: aclSave, Command: cache.Command{Name: "acl|save", Flags: aclAdminFlags, Tips: "request_policy:all_nodes response_policy:all_succeeded", Complexity: "O(N). Where N is the number of configured users.",
		Traits: trait.ThisNode | trait.Audited, Summary: "Writes all users into the file of users."}},
	{run: aclSetUser, Command: cache.Command{Name: "acl|setuser", Flags: aclAdminFlags, Complexity: "O(N). Where N is the number of rules provided.",
		Traits: trait.AllNodes | trait.Audited, Summary: "Creates a user or changes the rights of one.",
		Syntax: "username [rule ...]"}},
	{run: aclList((*acl.User).Name), Command: cache.Command{Name: "acl|users", Flags: aclAdminFlags, Complexity: "O(N). Where N is the number of configured users.",
		Traits: trait.AllNodes | trait.Inspects, Summary: "Lists the names of all users."}},
	{run: aclWhoAmI, Command: cache.Command{Name: "acl|whoami", Flags: aclFlags, Complexity: "O(1)",
		Traits: trait.ThisNode | trait.Inspects, Summary: "Returns the name of the connection's user."}},
	helpCommand("acl", ""),
}

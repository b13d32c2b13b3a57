// Package acl decides what the users of a server may do, as in Redis.
//
// A [User] has passwords and rights. The rights come from rules such as "+@read", "-keys" or "~app:*", which an
// administrator sends with ACL SETUSER or writes into a file. [Users] are all users of a server. Both never change:
// each change returns a new value, so a server can exchange all users at once while clients use the old ones.
//
//	users := acl.New(acl.NewCatalog(table)) // only the user "default", who may do everything
//	next, err := users.Set("app", "on", ">secret", "~app:*", "+@read", "+@write")
//	user := next.Authenticate("app", []byte("secret")) // nil: wrong
//	if !user.Everything() {
//		refusal := user.CheckIn(db, cmd, args)
//	}
//
// # Rules
//
//	on off                         the user may log in, or may not
//	>password <password            add or remove a password
//	#hash !hash                    the same with its SHA-256 as 64 hexadecimal digits
//	nopass resetpass               accept any password; remove all passwords
//	+get -get +config|set          allow or forbid a command or subcommand
//	+select|0                      allow a command with this first argument
//	+@read -@dangerous +@all       allow or forbid the commands of a category
//	~pattern %R~pattern %W~pattern allow keys: for any use, to read, to write
//	allkeys resetkeys              allow all keys; forget all patterns
//	&pattern                       allow channels
//	allchannels resetchannels      allow all channels; forget all patterns
//	db=0,3                         allow only these databases, as in Valkey
//	alldbs resetdbs                allow all databases, as for a new user; allow none
//	(rules)                        one more selector
//	clearselectors reset           remove these selectors; return to the state of a new user
//
// A selector is a set of rules for commands, keys, channels and databases. A user may run a command if one of their selectors
// allows all of it.
//
// # Design
//
// A user keeps the rules about commands as they were written, without those that a later rule replaces. Redis 7.0
// instead computes rules from the commands that are allowed, so "-@dangerous" can turn into a list of commands. A
// command that comes with a new version would then be allowed, although it is dangerous. Here each version judges the
// rules by its own table of commands.
//
// Rules may name commands of Redis that this server lacks. They have no effect, but a file of users from Redis can be
// used unchanged.
package acl

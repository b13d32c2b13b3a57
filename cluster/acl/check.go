package acl

import (
	"slices"

	"duva/cache"
)

// Reason says why a user may not run a command. A greater value is a more precise reason, but Database is the least
// precise one.
type Reason uint8

const (
	Allowed  Reason = iota
	Command         // the command or subcommand is not allowed
	Key             // one of the keys is not allowed
	Channel         // one of the channels is not allowed
	Login           // the password or the name of the user is wrong
	Database        // the selected database, or one that the command names, is not allowed
)

// Refusal is the result of a check.
type Refusal struct {
	Reason Reason
	At     int // the position of the key, channel or database among the arguments; 0: the command does not name it
}

// Object returns the name of what is not allowed, or that of the command.
func (r Refusal) Object(cmd *cache.Command, args [][]byte) []byte {
	if r.At == 0 {
		return []byte(cmd.Name)
	}
	return args[r.At]
}

// outranks reports whether a refusal is more precise than another one.
func (r Refusal) outranks(other Refusal) bool {
	switch {
	case r.Reason == other.Reason:
		return r.At > other.At
	case r.Reason == Database:
		return other.Reason == Allowed
	}
	return r.Reason > other.Reason || other.Reason == Database
}

// Error returns the reply to a command that is not allowed, or "".
func (r Refusal) Error(cmd *cache.Command) string {
	switch r.Reason {
	case Command:
		return "NOPERM this user has no permissions to run the '" + cmd.Name + "' command"
	case Key:
		return "NOPERM this user has no permissions to access one of the keys used as arguments"
	case Channel:
		return "NOPERM this user has no permissions to access one of the channels used as arguments"
	case Database:
		return "NOPERM No permissions to access database"
	}
	return ""
}

// Change returns the reason for which a command of a transaction is not allowed any longer.
func (r Refusal) Change() string {
	switch r.Reason {
	case Command:
		return "no permission to execute the command or subcommand"
	case Key:
		return "no permission to touch the specified keys"
	case Database:
		return "no permission to access the database"
	}
	return "no permission to access one of the channels used as arguments"
}

// Explain returns the reply of ACL DRYRUN to a command that is not allowed.
func (r Refusal) Explain(cmd *cache.Command, args [][]byte) string {
	switch r.Reason {
	case Command:
		return "This user has no permissions to run the '" + cmd.Name + "' command"
	case Key:
		return "This user has no permissions to access the '" + string(args[r.At]) + "' key"
	case Channel:
		return "This user has no permissions to access the '" + string(args[r.At]) + "' channel"
	case Database:
		if r.At == 0 {
			return "This user has no permissions to access the databases of the '" + cmd.Name + "' command"
		}
		return "This user has no permissions to access database " + string(args[r.At])
	}
	return ""
}

// Everything reports whether the user may run all commands with all keys, channels and databases.
func (u *User) Everything() bool { return u.free }

// Check is CheckIn for database 0.
func (u *User) Check(cmd *cache.Command, args [][]byte) Refusal { return u.CheckIn(0, cmd, args) }

// CheckIn reports whether the user may run a command while a database is selected. The number of arguments must be right.
//
// If no selector allows the command, the refusal is the most precise one, as in Redis: a key that is not allowed counts
// more than a command, and a later argument counts more than an earlier one.
func (u *User) CheckIn(db int, cmd *cache.Command, args [][]byte) Refusal {
	var worst Refusal
	for i := range u.selectors {
		r := u.selectors[i].check(u.catalog, db, cmd, args)
		if r.Reason == Allowed {
			return r
		}
		if r.outranks(worst) {
			worst = r
		}
	}
	return worst
}

func (s *selector) check(c *Catalog, db int, cmd *cache.Command, args [][]byte) Refusal {
	if s.someDatabases {
		if at, ok := s.checkDatabases(db, c.withTraits(cmd), args); !ok {
			return Refusal{Database, at}
		}
	}
	if !s.allowed.has(cmd.ID) && cmd.Flags&cache.NoAuth == 0 && !s.allowsFirst(cmd, args) {
		return Refusal{Reason: Command}
	}
	switch {
	case s.allKeys:
	case cmd.HasOneKey(): // most commands
		if use := c.use(cmd, args, 0); use&noKey == 0 && !s.allowsKey(use, args[1]) {
			return Refusal{Key, 1}
		}
	case cmd.HasKeys():
		n, valid := cmd.CountKeys(args)
		for i := 0; i < n && valid; i++ { // if not valid, the command has no effect but an error
			at := cmd.KeyAt(args, i)
			if use := c.use(cmd, args, i); use&noKey == 0 && !s.allowsKey(use, args[at]) {
				return Refusal{Key, at}
			}
		}
	}
	if !s.allChannels && cmd.Flags&cache.PubSub != 0 {
		from, to, patterns := channels(cmd, args)
		for at := from; at < to; at++ {
			if !s.allowsChannel(args[at], patterns) {
				return Refusal{Channel, at}
			}
		}
	}
	return Refusal{}
}

// AllowsAllKeys reports whether the user may run a command with every key of every database. Only a selector with the pattern * allows
// this. The command has a single key.
func (u *User) AllowsAllKeys(cmd *cache.Command) bool { return u.AllowsAllKeysIn(everyDatabase, cmd) }

// AllowsAllKeysIn is AllowsAllKeys for one database.
func (u *User) AllowsAllKeysIn(db int, cmd *cache.Command) bool {
	needs := u.catalog.uses[cmd.ID][0]
	return slices.ContainsFunc(u.selectors, func(s selector) bool {
		return s.allowed.has(cmd.ID) && s.allowsDatabase(db) && (s.allKeys ||
			slices.ContainsFunc(s.keys, func(k keyPattern) bool { return k.text == "*" && k.allows&needs == needs }))
	})
}

func (s *selector) allowsFirst(cmd *cache.Command, args [][]byte) bool {
	for _, f := range s.firsts {
		if f.id == cmd.ID && len(args) > 1 && cache.Is(args[1], f.arg) {
			return true
		}
	}
	return false
}

func (s *selector) allowsKey(needs use, key []byte) bool {
	begins := -1
	if len(key) > 0 {
		begins = int(key[0])
	}
	for i := range s.keys {
		if k := &s.keys[i]; (k.begins < 0 || k.begins == begins) && k.allows&needs == needs && k.glob.Match(key) {
			return true
		}
	}
	return false
}

// allowsChannel reports whether the selector allows a channel. A pattern of channels must be allowed literally.
func (s *selector) allowsChannel(name []byte, isPattern bool) bool {
	for i := range s.channels {
		if p := &s.channels[i]; isPattern && p.text == string(name) || !isPattern && p.glob.Match(name) {
			return true
		}
	}
	return s.allChannels
}

// AllowsChannel reports whether the user may subscribe to a channel, or to a pattern of channels.
func (u *User) AllowsChannel(name string, isPattern bool) bool {
	return slices.ContainsFunc(u.selectors, func(s selector) bool { return s.allowsChannel([]byte(name), isPattern) })
}

// isFull reports whether a set has all commands.
func (c *Catalog) isFull(s commands) bool {
	return !slices.ContainsFunc(c.Table.All(), func(cmd *cache.Command) bool { return !s.has(cmd.ID) })
}

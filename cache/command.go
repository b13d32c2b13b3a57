package cache

import (
	"strings"

	"duva/cache/replicacmd"
)

// Command is one row of the command table. The arity check, routing, access flags, COMMAND INFO and DOCS, the hints
// of redis-cli and the reference in .docs all come from this row.
//
// Rows are literals. They do not change while the program runs.
type Command struct {
	Name   string // in lower case; a subcommand's is "container|sub"
	Syntax string // the arguments; see parseSyntax
	Flags  Flags
	Traits Traits // 0: NewTable takes those of the row in Commands with the same name

	private  privateTraits
	dataType *dataType // nil unless the command is in an entry of dataTypes

	// NewTable derives Arity and the positions of the keys from Syntax, Categories from Group, and Group and Since of a subcommand from its
	// container. A row only sets values that differ: see derive.
	Arity      int        // number of arguments, the name included; negative: the minimum
	Categories Categories // without those that follow from Flags; see AllCategories

	// The keys are Args[FirstKey], Args[FirstKey+KeyStep], ... up to Args[LastKey]. A negative LastKey counts from
	// the end. FirstKey is 0 if the command has no keys.
	FirstKey, LastKey, KeyStep int

	// CountAt is the position of an argument with the number of the keys that follow it; 0: none. FirstKey is then the
	// destination of ZUNIONSTORE, or 0. A KeyStep of 2 means that a value follows each key.
	CountAt int

	// StreamsFrom is the first position that the word STREAMS can have; 0: the command has no such word. The keys are the first
	// half of the arguments behind it.
	StreamsFrom int

	// StoreAt is the position of the first option, if one of the options is STORE or STOREDIST and names one more key; 0: none.
	StoreAt int

	// DatabaseAt is the position of the database that the command selects, or to which it moves its key; 0: none.
	DatabaseAt int

	// Element is the position of the first element that the command looks up in a container; 0: none. The cache uses it to
	// look up the elements of several commands together.
	Element int

	// Reach is the position of an argument that sets a minimum length for the new value (the offset of SETRANGE and SETBIT);
	// 0: none. See Call.Reach.
	Reach int
	reach func(args [][]byte) int64 // returns that length if several arguments decide it; it may be nil
	pads  func(args [][]byte) bool  // reports whether the arguments are valid and write there; Reach and reach need it

	// growth returns the bytes that a call adds beside its arguments, if Reach cannot tell: see moduleGrowth. It may be nil.
	growth func(*Space, *Call) int64

	// Long allows a call to run in slices if its keys have many elements: see Job. With Least set, the key with the fewest
	// elements decides. Other commands call Space.takesLong when they know how long they take.
	Long, Least bool

	// Undeclared: the command may use keys that its arguments do not name.
	Undeclared bool

	// Renames: the command can create a key, although it needs no memory. See Space.Judge.
	Renames bool

	// KeyAccess lists how the command uses its keys, in the words of Redis's key specifications: "RW access
	// update". If it uses its keys differently, there is one list for each key, separated by '|'.
	KeyAccess string
	KeyNotes  string // notes in the key specifications, separated by '|'; or ""

	// access replaces KeyAccess for one call. It is nil unless KeyAccess has the word variable_flags.
	access func(args [][]byte) string

	Group      string // in the documentation: "string", "generic", ...
	Since      string // first Redis version that has the command
	Complexity string
	Summary    string // one sentence without a full stop
	Tips       string // hints for proxies, as in COMMAND INFO; separated by blanks

	// A deprecated command names its replacement, and the version that deprecated it.
	ReplacedBy, DeprecatedSince string

	// Internal marks a command that only tests need.
	Internal bool

	// Level is the lowest level of a cluster that allows the command. All nodes know the command then, and agree on its
	// effect. 0: every cluster allows it.
	Level int

	// OptionLevel returns the level that the options of a call need, and the name of the option that needs it; 0: Level suffices. It
	// is nil if all options are as old as the command. Run must treat an option of level 4 as unknown in a call below level 4.
	OptionLevel func(args [][]byte) (level int, option string)

	// LegacyArity is the arity for calls below level 4; 0: the same as Arity.
	LegacyArity int

	legacy   *Command // see AtLevel; nil: the same row
	isLegacy bool     // this row is the legacy of another one

	ID     int    // index in Table.All; set by NewTable
	demand demand // likewise
	pace   pace   // likewise

	form    replicacmd.Form // how a Redis replica receives the write; NewTable sets it for the commands of dataTypes
	fate    Fate            // of all its keys, unless the arguments are wrong
	event   string          // the name of its keyspace event, if that is not Name: see eventOf
	cost    Cost            // in the budget of a script
	foresee foresight       // nil: the work follows from Long and cost

	// differs reports whether a call may have another effect in Redis. A Redis replica then receives the changed keys
	// instead of the command. It may be nil.
	differs func(args [][]byte) bool

	// Open is the same command for a server that stands alone, if an option has a pattern of keys. It is nil unless Scope is
	// ScopePatterns.
	Open *Command

	// entire is the same command for the keys of an entire origin: see Origins.Entire. It is nil if there is no difference.
	entire *Command

	Scope Scope
	Sub   []*Command // the subcommands of a container (OBJECT, CLIENT, ...)

	// Run executes the command on the shards of its scope and appends its reply. It is nil for containers and for
	// commands that the session or the node executes. For a command with Walk, only transactions use it.
	Run func(*Space, *Call)

	// Walk starts a command that visits the keyspace in slices (Scope is ScopeWalk).
	Walk func(*Layout, *Call) *Walk

	// Handler executes a command that needs no shards. Its type belongs to the package that executes the command.
	Handler any
}

// Scope says which owners of shards a command needs while it runs.
type Scope uint8

const (
	ScopeKeys     Scope = iota // the owners of its keys, all at once; any one owner if it has no keys
	ScopeWalk                  // one owner after another, in slices
	ScopeAll                   // every owner at once
	ScopeSession               // none: the session answers it
	ScopeScript                // those of the keys that the script uses: the session finds out, and runs another row
	ScopeNode                  // none: the node answers it
	ScopePatterns              // as ScopeKeys, but with patterns of keys among its options as ScopeAll: see Command.Open
)

// Flags are a command's properties as COMMAND INFO prints them, but for MayReplicate, which it omits.
type Flags uint32

// The constants are in the order in which Redis prints them.
const (
	Write Flags = 1 << iota
	ReadOnly
	DenyOOM
	Module
	Admin
	PubSub
	NoScript // with Blocking it holds only for scripts below level 4, and COMMAND INFO omits it
	Blocking
	Loading
	Stale
	SkipMonitor
	SkipSlowlog
	Asking
	Fast
	NoAuth
	MayReplicate // CLIENT PAUSE WRITE postpones the command although it changes no key
	NoMandatoryKeys
	NoAsyncLoading
	NoMulti
	MovableKeys
	AllowBusy
)

var flagNames = [...]string{"write", "readonly", "denyoom", "module", "admin", "pubsub", "noscript", "blocking",
	"loading", "stale", "skip_monitor", "skip_slowlog", "asking", "fast", "no_auth", "may_replicate",
	"no_mandatory_keys", "no_async_loading", "no_multi", "movablekeys", "allow_busy"}

// Categories are the ACL categories of a command.
type Categories uint32

// The constants are in the order in which Redis prints them. The categories of modules follow; see categoryNames.
const (
	CategoryKeyspace Categories = 1 << iota
	CategoryRead
	CategoryWrite
	CategorySet
	CategorySortedSet
	CategoryList
	CategoryHash
	CategoryString
	CategoryArray
	CategoryBitmap
	CategoryHyperLogLog
	CategoryGeo
	CategoryStream
	CategoryPubSub
	CategoryAdmin
	CategoryFast
	CategorySlow
	CategoryBlocking
	CategoryDangerous
	CategoryConnection
	CategoryTransaction
	CategoryScripting
)

var coreCategoryNames = [...]string{"keyspace", "read", "write", "set", "sortedset", "list", "hash", "string", "array",
	"bitmap", "hyperloglog", "geo", "stream", "pubsub", "admin", "fast", "slow", "blocking", "dangerous", "connection",
	"transaction", "scripting"}

// CategoryNames returns the names of all categories, in Redis's order.
func CategoryNames() []string { return categoryNames }

// AllCategories returns the categories of a command, with those that follow from its flags.
func (c *Command) AllCategories() Categories {
	all := c.Categories
	for _, implied := range [...]struct {
		flag Flags
		adds Categories
	}{
		{Write, CategoryWrite},
		{Admin, CategoryAdmin | CategoryDangerous},
		{PubSub, CategoryPubSub},
		{Fast, CategoryFast},
		{Blocking, CategoryBlocking},
	} {
		if c.Flags&implied.flag != 0 {
			all |= implied.adds
		}
	}
	if c.Flags&ReadOnly != 0 && all&CategoryScripting == 0 {
		all |= CategoryRead
	}
	if c.Flags&Fast == 0 {
		all |= CategorySlow
	}
	return all
}

// AllowsArity reports whether n arguments, the name among them, are a right number.
func (c *Command) AllowsArity(n int) bool {
	if c.Arity >= 0 {
		return n == c.Arity
	}
	return n >= -c.Arity
}

// CountKeys returns the number of keys among args, whose number is allowed by the arity. KeyAt returns their positions.
//
// valid is false if the argument at CountAt or those around STREAMS are wrong. The command will return an error then, and
// CountKeys counts one key, so that the call has a place to run.
func (c *Command) CountKeys(args [][]byte) (n int, valid bool) {
	if c.StreamsFrom != 0 {
		if at := c.streamsAt(args); at > 0 {
			return (len(args) - at) / 2, true
		}
		return 1, false
	}
	if c.CountAt != 0 {
		most := (len(args) - c.CountAt - 1) / max(1, c.KeyStep)
		count, ok := ParseInt(args[c.CountAt])
		valid = ok && (count > 0 || count == 0 && c.Flags&NoMandatoryKeys != 0) && count <= int64(most)
		n = min(1, most)
		if valid {
			n = int(count)
		}
		if c.FirstKey != 0 {
			n++
		}
		return n, valid
	}
	if c.FirstKey == 0 {
		return 0, true
	}
	if c.HasOneKey() && len(args) > 1 { // most commands need no division
		return 1, true
	}
	if c.storedAt(args) != 0 {
		return 2, true
	}
	last := c.LastKey
	if last < 0 {
		last += len(args)
	}
	return (min(last, len(args)-1)-c.FirstKey)/c.KeyStep + 1, true
}

// streamsAt returns the position of the first key behind the word STREAMS, or 0 if the arguments are wrong.
func (c *Command) streamsAt(args [][]byte) int {
	for i := 1; i < len(args); i++ {
		switch arg := args[i]; {
		case Is(arg, "streams"):
			if left := len(args) - i - 1; left == 0 || left%2 == 1 {
				return 0
			}
			return i + 1
		case Is(arg, "group"):
			i += 2
		case Is(arg, "count"), Is(arg, "block"), Is(arg, "claim") && !c.isLegacy:
			i++
		case !Is(arg, "noack"):
			return 0
		}
	}
	return 0
}

// storedAt returns the position of the key that an option STORE or STOREDIST names, or 0. The last of these options counts.
func (c *Command) storedAt(args [][]byte) (at int) {
	if c.StoreAt == 0 {
		return 0
	}
	for i := c.StoreAt; i+1 < len(args); i++ {
		switch option := args[i]; {
		case Is(option, "store"), Is(option, "storedist"):
			i++
			at = i
		case Is(option, "by"), Is(option, "get"): // the options of SORT have values that may look like options
			i++
		case Is(option, "limit"):
			i += 2
		}
	}
	return at
}

// KeyAt returns the position of a key in args. The first key has the number 0.
func (c *Command) KeyAt(args [][]byte, i int) int {
	switch {
	case c.StreamsFrom != 0:
		return max(1, c.streamsAt(args)) + i
	case c.StoreAt != 0 && i > 0:
		return c.storedAt(args)
	case c.CountAt == 0:
		return c.FirstKey + i*c.KeyStep
	case c.FirstKey == 0:
		return c.CountAt + 1 + i*max(1, c.KeyStep)
	case i == 0:
		return c.FirstKey
	}
	return c.CountAt + i
}

// Reach returns the length that the argument at Command.Reach demands of the new value, in bytes.
func (c *Call) Reach() int64 {
	n, _ := ParseInt(c.Args[c.Cmd.Reach])
	if c.Cmd.Categories&CategoryBitmap != 0 {
		n /= 8
	}
	return n
}

// HasOneKey reports whether the first argument is the only key, as in most commands.
func (c *Command) HasOneKey() bool {
	return c.FirstKey == 1 && c.LastKey == 1 && c.CountAt == 0 && c.StoreAt == 0
}

// HasKeys reports whether the command can have keys.
func (c *Command) HasKeys() bool { return c.FirstKey != 0 || c.CountAt != 0 || c.StreamsFrom != 0 }

// Subcommand returns the subcommand of a container, nil if there is none of this
// name. Letters of both cases are equal.
func (c *Command) Subcommand(name []byte) *Command {
	for _, sub := range c.Sub {
		if Is(name, sub.Name[len(c.Name)+1:]) {
			return sub
		}
	}
	return nil
}

// UseOf returns which of the lists in KeyAccess, whose number is given, belongs to a key.
func (c *Command) UseOf(i, lists int) int {
	if c.StoreAt != 0 && i > 0 {
		return lists - 1
	}
	return min(i, lists-1)
}

// keyAccess returns the access words of each key specification.
func (c *Command) keyAccess() []string {
	if !c.HasKeys() {
		return nil
	}
	return strings.Split(c.KeyAccess, "|")
}

package cache

// Traits are properties that several commands share. Unlike Flags, they are not visible to clients. The upper 24 bits
// are reserved for packages that define their own commands.
type Traits uint64

// The traits of data commands.
const (
	// Brief commands have short replies, and use time and memory in proportion to their arguments. Omitting this trait
	// is safe but slower: for example, pipelines then run in shorter rounds.
	Brief Traits = 1 << iota

	AllKeys      // needs the keys of all shards, like DBSIZE
	Flushes      // empties the selected database, or all databases
	AllDatabases // deletes keys in every database, whichever is selected
	Swaps        // swaps databases Args[1] and Args[2]
	PerKey       // does the same thing to each key; see Command.Separable
	Deletes      // deletes its keys, whatever they hold
	Overwrites   // if it succeeds, its keys' new values and deadlines don't depend on the old ones
	Transfers    // moves or copies a whole value along with its deadline
	KeepsSource  // with Transfers: copies rather than moves
	TwoDatabases // may specify a second database; see Call.Target
	Pops         // removes and returns elements, so a count can make it slow even though it is Fast
	RemovesRange // may remove any number of elements, and replies with that number
	GetsStrings  // replies with its keys' string values

	TakesSeconds  // Args[2] is a TTL in seconds, for fields in the "hash" group and otherwise for the key
	TakesMillis   // like TakesSeconds, but in milliseconds
	TakesUnixTime // Args[2] is a Unix time rather than a TTL
	TakesLifetime // has the options EX, PX, EXAT and PXAT
	TakesPayload  // Args[3] is a DUMP payload and Args[2] is its TTL, as in RESTORE
	MayRetime     // counts as a write only because its options can change its key's deadline

	ByDigest      // identifies its script by SHA-1 digest
	CallsFunction // calls a function from a library

	GetsField // replies with the value of one field

	FollowsLinks  // may use the keys that its keys are linked to; see module.Links
	AddsLinks     // with FollowsLinks: may link its keys, like TS.CREATERULE
	CreatesLinked // with FollowsLinks: may create linked keys, if ts-compaction-policy is set
	Relabels      // may change the labels of an existing time series
	QueriesLabels // finds time series in all shards by their labels, like TS.MGET

	inTable // set by NewTable, so that the Traits of a completed definition are never 0
)

// privateTraits are traits that no other package sets or tests.
type privateTraits uint32

const (
	retimesKey privateTraits = 1 << iota // changes only its key's deadline

	retimesFields // changes only the deadlines of fields
	// describesItem commands, such as EXISTS and EXPIRE, are about the cached item or its TTL. They involve an origin
	// only if the origin stores TTLs too; see Origins.Entire and HoldsDeadlines.
	describesItem
	upkeep        // is issued by the shard actor, and never needs a key from an origin
	unrecorded    // is a write, but changes no values in its keys' origins
	conditional   // needs the old value, even though KeyAccess doesn't say so
	needsReplace  // changes its last key only if that doesn't exist or REPLACE is given
	setsStrings   // each key argument is followed by a new string value
	patchesString // writes its last argument into a string
	unites        // its destination may become as large as its largest source
	claims        // reserves memory with Call.takes, so Call.NeedsBound must be true
	sorts         // has SORT's options
	borrows       // see Command.Borrows
	loadsDump     // may be used to import a key from a dump, so it can be sent in parts; see RestoreParts
	increments    // adds its last argument to an integer
	decrements    // subtracts its last argument from an integer, or 1 if the key is the only argument
)

// Has reports whether the command has at least one of the traits.
func (c *Command) Has(traits Traits) bool { return c.Traits&traits != 0 }

// hasPrivate reports whether the command has at least one of the private traits.
func (c *Command) hasPrivate(traits privateTraits) bool { return c.private&traits != 0 }

// Empties reports whether the command flushes database db when the client has database selected.
func (c *Command) Empties(db, selected int) bool {
	return c.Has(Flushes) && (db == selected || c.Has(AllDatabases))
}

// A program may supply its own definition of a known command, such as FLUSHALL. Unless that definition sets traits, it
// inherits the properties of the built-in command with the same name, because permissions, origins and replicas depend
// on them.

// builtins holds the built-in definitions by name. It is filled by init rather than an initializer, because the
// commands' functions refer to it.
var builtins = map[string]*Command{
	"select":            {DatabaseAt: 1},
	"cluster|flushslot": {Traits: AllDatabases},
}

func init() {
	addBuiltins(&Evict, &ExpireDue, &Load, &Unload, &Outdate, &Spare)
	for i := range Commands {
		addBuiltins(&Commands[i])
	}
}

func addBuiltins(rows ...*Command) {
	for _, row := range rows {
		known := *row // copy, because a program may replace the exported definition
		builtins[row.Name] = &known
		addBuiltins(row.Sub...)
	}
}

// facts returns the definition that holds the command's traits and related properties. For a command in a Table, that
// is c itself.
func (c *Command) facts() *Command {
	if c.Traits == 0 && c.private == 0 {
		if known := builtins[c.Name]; known != nil {
			return known
		}
	}
	return c
}

// inherit copies the traits and related properties from c.facts() to a command that is being added to a Table.
func (c *Command) inherit() {
	from := c.facts()
	c.Traits, c.DatabaseAt = from.Traits|inTable, from.DatabaseAt
	c.private = from.private
	c.form, c.fate, c.event = from.form, from.fate, from.event
	c.reach, c.pads, c.access = from.reach, from.pads, from.access
	c.cost, c.foresee = from.cost, from.foresee
}

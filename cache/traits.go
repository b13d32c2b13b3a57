package cache

// Traits are facts that several commands share. Unlike Flags, clients do not see them. The upper 24 bits belong to the
// packages that add rows of their own.
type Traits uint64

// The traits of commands that work on data.
const (
	// Brief commands have short replies, and take time and memory in proportion to their arguments. A command that
	// lacks this trait only makes the rounds of a pipeline shorter.
	Brief Traits = 1 << iota

	AllKeys      // it needs the keys of all shards, like DBSIZE
	Flushes      // it empties the selected database, or all
	AllDatabases // it deletes keys in every database, whichever is selected
	Swaps        // it exchanges the databases Args[1] and Args[2]
	PerKey       // it does the same for each key: see Command.Separable
	Deletes      // it deletes its keys, whatever they hold
	Overwrites   // the new values and deadlines of its keys never depend on the old ones
	Transfers    // it moves or copies a whole value with its deadline
	KeepsSource  // it transfers a copy
	TwoDatabases // it may name a second database: see Call.Target
	Pops         // it removes elements and returns them, so a count may make it long although it is Fast
	RemovesRange // it may remove any number of elements, and replies with that number
	GetsStrings  // its reply has the strings of its keys

	TakesSeconds  // Args[2] is a lifetime in seconds: of fields in the group "hash", and else of the key
	TakesMillis   // the same in milliseconds
	TakesUnixTime // that argument counts from 1970, and not from now
	TakesLifetime // it has the options EX, PX, EXAT and PXAT
	TakesPayload  // Args[3] is a result of DUMP, and Args[2] its lifetime as in RESTORE
	MayRetime     // it counts as a write only because its options change the deadline of its key

	ByDigest      // it names its script by the SHA-1 digest
	CallsFunction // it names a function of a library

	GetsField // its reply is the value of one field

	inTable // NewTable has completed the row, so its Traits are not 0
)

// privateTraits are the traits that no other package states or asks for.
type privateTraits uint32

const (
	retimesKey privateTraits = 1 << iota // it changes only the deadline of its key

	retimesFields // it changes only the deadlines of fields
	describesItem // it concerns an item of the cache or its lifetime there, and no origin unless that is entire
	upkeep        // the shard actor issues it, and it never needs a key of an origin
	unrecorded    // it writes keys, but their origins have the values already
	conditional   // it needs the old value, although KeyAccess does not show that
	needsReplace  // it changes its last key only if the key does not exist, or with the option REPLACE
	setsStrings   // a new string follows each key
	patchesString // it writes its last argument into a string
	unites        // its destination may become as large as its largest source
	claims        // it calls Call.takes, although nothing else in its row makes Call.Amplifies true
	sorts         // it has the options of SORT
	borrows       // see Command.Borrows
	loadsDump     // it creates the keys of a dump, so it may travel in parts: see RestoreParts
	increments    // it adds its last argument to an integer
	decrements    // it subtracts its last argument from an integer, or 1 if that is its key
)

// Has reports whether the command has at least one of the traits.
func (c *Command) Has(traits Traits) bool { return c.Traits&traits != 0 }

// hasPrivate reports whether the command has at least one of the private traits.
func (c *Command) hasPrivate(traits privateTraits) bool { return c.private&traits != 0 }

// Empties reports whether the command flushes the database db if a client has selected the given one.
func (c *Command) Empties(db, selected int) bool {
	return c.Has(Flushes) && (db == selected || c.Has(AllDatabases))
}

// A program may write its own row for a known command, such as FLUSHALL. Unless that row states traits, it has the
// facts of its namesake. Rights, origins and replicas depend on them.

// namesakes has the known rows by name. An initializer cannot fill it, because the functions of the rows refer to it.
var namesakes = map[string]*Command{
	"select":            {DatabaseAt: 1},
	"cluster|flushslot": {Traits: AllDatabases},
}

func init() {
	addNamesakes(&Evict, &ExpireDue, &Load, &Unload, &Outdate, &Spare)
	for i := range Commands {
		addNamesakes(&Commands[i])
	}
}

func addNamesakes(rows ...*Command) {
	for _, row := range rows {
		known := *row // a program may replace the exported row
		namesakes[row.Name] = &known
		addNamesakes(row.Sub...)
	}
}

// facts returns the row with the facts about a command. For a row of a Table, that is the row itself.
func (c *Command) facts() *Command {
	if c.Traits == 0 && c.private == 0 {
		if known := namesakes[c.Name]; known != nil {
			return known
		}
	}
	return c
}

// inherit gives a new row in a Table its facts.
func (c *Command) inherit() {
	from := c.facts()
	c.Traits, c.DatabaseAt = from.Traits|inTable, from.DatabaseAt
	c.private = from.private
	c.form, c.fate, c.event = from.form, from.fate, from.event
	c.reach, c.access = from.reach, from.access
	c.cost, c.foresee = from.cost, from.foresee
}

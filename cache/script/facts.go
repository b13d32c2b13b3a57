package script

import (
	"slices"

	"duva/cache"
	"duva/cache/lua"
)

// facts say what the runs of a script may do. They follow from its lua.Outline, so they leave out nothing. They decide
// what a node puts into a log, but never how an entry is applied. So a later release may know more.
type facts struct {
	store *Store
	loops bool

	habits  habits      // of the program, and of the commands that its text names
	named   lua.Operand // the names of commands that come from KEYS or ARGV
	queries []query
	sorts   []query

	usesCounts bool // it may do more with a number of subscribers than to return that of a message
}

// habits say what a script or one of its commands may do.
type habits uint8

const (
	lasts     habits = 1 << iota // it may take any time
	usesTime                     // it starts a TTL, or reads the time
	debugs                       // it runs DEBUG
	publishes                    // it sends a message
	allHabits = lasts | usesTime | debugs | publishes
)

// factsOf returns the facts of a script or a library.
func (s *Store) factsOf(o lua.Outline) facts {
	f := facts{store: s, loops: o.Loops}
	if !o.Linear {
		f.habits = lasts
	}
	for _, site := range o.Sites {
		for _, form := range site.Argument(0) {
			f.addName(form, site)
		}
		f.addSort(site)
		if q, asks := queryOf(site); asks {
			f.queries = append(f.queries, q)
			f.usesCounts = f.usesCounts || q.usesCount(site)
		}
	}
	return f
}

// addName notes a form that the name of a command may have.
func (f *facts) addName(form []lua.Piece, site lua.Site) {
	switch first := form[0]; {
	case len(form) == 1 && first.From == lua.FromText:
		count, more := site.Count()
		f.habits |= habitsOf(f.store.Table.Lookup([]byte(first.Text)), more || count > plainSet)
	case len(form) > 1 || first.Index == 0 || first.Decoded:
		f.habits = allHabits
	default:
		f.named = append(f.named, form)
	}
}

// may reports whether a call of the script may have a habit.
func (f *facts) may(h habits, args [][]byte) bool {
	return f.habits&h != 0 || len(f.named) > 0 && slices.ContainsFunc(f.named, func(form []lua.Piece) bool {
		names := inputOf(args).elements(form[0])
		return len(names) > 0 && habitsOf(f.store.Table.Lookup(names[0]), true)&h != 0
	})
}

// plainSet is the number of words in a SET without options.
const plainSet = 3

// habitsOf returns the habits of a command, which may be nil. options reports whether it may exceed plainSet.
func habitsOf(cmd *cache.Command, options bool) (h habits) {
	if cmd == nil {
		return 0 // the call is an error
	}
	switch cmd.Name {
	case "set":
		if options {
			return usesTime
		}
		return 0
	case "time":
		return usesTime
	case "debug":
		return debugs | lasts
	case "publish", "spublish":
		return publishes
	case "del", "mset", "msetnx":
		return 0
	}
	if cmd.Has(cache.TakesPayload) {
		return usesTime | lasts
	}
	if cmd.Has(cache.TakesSeconds|cache.TakesMillis|cache.TakesLifetime) && !cmd.Has(cache.TakesUnixTime) {
		return usesTime
	}
	if cmd.Flags&(cache.Fast|cache.Module) != cache.Fast || cmd.Long || cmd.Has(cache.Pops) {
		return lasts
	}
	return 0
}

// Unbounded reports whether a row runs a script that may take any time. The others have no loop, and take time in
// proportion to the strings that they read and write.
func Unbounded(row *cache.Command, args [][]byte) bool {
	s, _ := Of(row)
	return s != nil && s.facts.may(lasts, args)
}

// UsesTime reports whether a command or a script may start a TTL, or read the time.
func UsesTime(row *cache.Command, args [][]byte) bool {
	if s, _ := Of(row); s != nil {
		return s.facts.may(usesTime, args)
	}
	return habitsOf(row, len(args) > plainSet)&usesTime != 0
}

// MayPublish reports whether a row runs a script that may send a message.
func MayPublish(row *cache.Command, args [][]byte) bool {
	s, _ := Of(row)
	return s != nil && s.facts.may(publishes, args)
}

// MayDebug reports whether a call of the script may run DEBUG. args begin with the name of EVAL or its relative.
func (s *Script) MayDebug(args [][]byte) bool { return s.facts.may(debugs, args) }

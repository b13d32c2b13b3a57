package script

import (
	"slices"

	"duva/cache"
	"duva/cache/script/lua"
)

// facts is the result of static analysis: what any run of a script might do. It is derived from lua.Outline, so it may
// overestimate. It misses nothing, except for the SORT calls that addSort skips. Facts affect what a node writes to a
// log, but never what an entry does to the keys, so a later release is free to make them more precise.
type facts struct {
	store *Store
	loops bool

	behaviors behaviors   // behaviors of the Lua code, and of the commands that it names with constants
	named     lua.Operand // command names that come from KEYS or ARGV
	queries   []query
	sorts     []query

	usesCounts bool // may use a subscriber count other than by returning the result of PUBLISH
}

// behaviors is a set of things that a script or command may do.
type behaviors uint8

const (
	runsUnbounded behaviors = 1 << iota // running time is unbounded
	usesTime                            // sets a relative TTL, or reads the time
	debugs                              // runs DEBUG
	publishes                           // publishes a message
	allBehaviors  = runsUnbounded | usesTime | debugs | publishes
)

// factsOf returns the facts of a script or a library.
func (s *Store) factsOf(o lua.Outline) facts {
	f := facts{store: s, loops: o.Loops}
	if !o.Linear {
		f.behaviors = runsUnbounded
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

// addName records one possible form of the command name at a call site.
func (f *facts) addName(form []lua.Piece, site lua.Site) {
	switch first := form[0]; {
	case len(form) == 1 && first.From == lua.FromText:
		count, more := site.Count()
		f.behaviors |= behaviorsOf(f.store.Table.Lookup([]byte(first.Text)), more || count > plainSetWords)
	case len(form) > 1 || first.Index == 0 || first.Decoded:
		f.behaviors = allBehaviors
	default:
		f.named = append(f.named, form)
	}
}

// may reports whether a call of the script with args may have any of the behaviors in h.
func (f *facts) may(h behaviors, args [][]byte) bool {
	return f.behaviors&h != 0 || len(f.named) > 0 && slices.ContainsFunc(f.named, func(form []lua.Piece) bool {
		names := inputOf(args).elements(form[0])
		return len(names) > 0 && behaviorsOf(f.store.Table.Lookup(names[0]), true)&h != 0
	})
}

// plainSetWords is the number of words in a SET without options.
const plainSetWords = 3

// behaviorsOf returns the behaviors of cmd, which may be nil. For SET, options says whether the call may have options.
func behaviorsOf(cmd *cache.Command, options bool) (h behaviors) {
	if cmd == nil {
		return 0 // the call will fail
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
		return debugs | runsUnbounded
	case "publish", "spublish":
		return publishes
	case "del", "mset", "msetnx":
		return 0
	}
	if cmd.Has(cache.TakesPayload) {
		return usesTime | runsUnbounded
	}
	if cmd.Has(cache.TakesSeconds|cache.TakesMillis|cache.TakesLifetime) && !cmd.Has(cache.TakesUnixTime) {
		return usesTime
	}
	if cmd.Flags&(cache.Fast|cache.Module) != cache.Fast || cmd.Long || cmd.Has(cache.Pops) {
		return runsUnbounded
	}
	return 0
}

// Unbounded reports whether row runs a script whose running time may be unbounded. Other scripts have no loops, and
// take time proportional to the size of the strings that they read and write.
func Unbounded(row *cache.Command, args [][]byte) bool {
	s, _ := Of(row)
	return s != nil && s.facts.may(runsUnbounded, args)
}

// UsesTime reports whether a command or script may set a relative TTL, or read the time.
func UsesTime(row *cache.Command, args [][]byte) bool {
	if s, _ := Of(row); s != nil {
		return s.facts.may(usesTime, args)
	}
	return behaviorsOf(row, len(args) > plainSetWords)&usesTime != 0
}

// MayPublish reports whether row runs a script that may publish a message.
func MayPublish(row *cache.Command, args [][]byte) bool {
	s, _ := Of(row)
	return s != nil && s.facts.may(publishes, args)
}

// MayDebug reports whether a call of the script may run DEBUG. args starts with the command name, such as EVAL.
func (s *Script) MayDebug(args [][]byte) bool { return s.facts.may(debugs, args) }

package script

import (
	"slices"
	"strings"

	"duva/cache"
	"duva/cache/lua"
)

// Needs are the facts about its server for which a call of a script may ask. A script cannot wait for other actors or
// nodes, and each replica must give it the same replies. So its node collects them before it begins: see Conditions.
type Needs struct {
	Sections []string // arguments of INFO, in lower case
	Channels ChannelQuery
}

// Needs returns the needs of a call. args begin with the name of EVAL or its relative, and have a valid number of keys.
func (s *Script) Needs(args [][]byte) Needs {
	if s.facts.queries == nil {
		return Needs{}
	}
	return s.facts.needs(inputOf(args))
}

// Sections returns Needs.Sections for all calls of the script.
func (s *Script) Sections() []string { return s.facts.needs(input{unknown: true}).Sections }

// Mentions reports whether a call of the script may count subscribers, and whether it may run DEBUG. args has its keys
// and its other arguments.
func (s *Script) Mentions(args [][]byte) (pubsub, debug bool) {
	named := func(words ...string) bool {
		return input{arguments: args}.mayBe(lua.Operand{{{From: lua.FromArguments}}}, words...)
	}
	for _, q := range s.facts.queries {
		in := input{unknown: named(countingCommands...)}
		pubsub = pubsub || in.mayBe(q.name, countingCommands...)
	}
	return pubsub, s.facts.habits&debugs != 0 || s.facts.named != nil && named("debug")
}

// The commands that have needs.
var (
	countingCommands   = []string{"publish", "spublish", "pubsub"}
	describingCommands = []string{"info", "lastsave"}
)

// query is a place in a script that may run one of these commands, and uses the reply.
type query struct {
	name, first, rest lua.Operand
	least             int  // number of words
	more              bool // it may have more
}

// queryOf returns the query of a site, and reports whether it is one.
func queryOf(site lua.Site) (q query, asks bool) {
	q.name = site.Argument(0)
	in := input{unknown: true}
	if site.Dropped && !in.mayBe(constantForms(q.name), "pubsub", "info", "lastsave") { // they fail below listenersLevel
		return q, false
	}
	if !in.mayBe(q.name, countingCommands...) && !in.mayBe(q.name, describingCommands...) {
		return q, false
	}
	q.first, q.rest = site.Argument(1), site.ArgumentsFrom(2)
	q.least, q.more = site.Count()
	return q, true
}

// usesCount reports whether the program may do more with a number of subscribers from the query's site than to return
// that of a message.
func (q *query) usesCount(site lua.Site) bool {
	in := input{unknown: true}
	return in.mayBe(q.name, "pubsub") || !site.Returned && in.mayBe(q.name, countingCommands...)
}

// constantForms returns the forms that are constant strings.
func constantForms(o lua.Operand) lua.Operand {
	computed := func(form []lua.Piece) bool { return len(form) > 1 || form[0].From != lua.FromText }
	return slices.DeleteFunc(slices.Clone(o), computed)
}

// mayHave reports whether the command may have a number of words.
func (q *query) mayHave(words int) bool { return q.least == words || q.more && q.least < words }

func (f *facts) needs(in input) (n Needs) {
	for i := range f.queries {
		q := &f.queries[i]
		if q.mayHave(3) && in.mayBe(q.name, "publish", "spublish") {
			n.Channels.add(in, q.first)
		}
		switch {
		case !in.mayBe(q.name, "pubsub"):
		case q.least <= 3 && in.mayBe(q.first, "channels", "shardchannels", "numpat"):
			n.Channels = ChannelQuery{All: true}
		case in.mayBe(q.first, "numsub", "shardnumsub"):
			n.Channels.add(in, q.rest)
		}
		if q.mayHave(1) && in.mayBe(q.name, "lastsave") {
			n.Sections = append(n.Sections, lastSaveSection)
		}
		if in.mayBe(q.name, "info") {
			n.Sections = append(n.Sections, f.sections(q, in)...)
		}
	}
	if n.Channels.All && !f.usesCounts && f.store.Receivers != nil {
		n.Channels = ChannelQuery{} // see Engine.countsForReply
	}
	if !slices.ContainsFunc(n.Sections, func(s string) bool { return !describesRole(s) }) {
		n.Sections = nil
	}
	slices.Sort(n.Sections)
	n.Sections = slices.Compact(n.Sections)
	return n
}

// sections returns the arguments of INFO that cover a query.
func (f *facts) sections(q *query, in input) (names []string) {
	if q.mayHave(1) {
		names = append(names, "default")
	}
	words := f.store.InfoWords
	if words == nil {
		names, known := in.values(names, slices.Concat(q.first, q.rest))
		if !known {
			return []string{"everything"}
		}
		return strings.Fields(strings.ToLower(strings.Join(names, " ")))
	}
	for _, word := range words {
		if in.mayBe(q.first, word) || in.mayBe(q.rest, word) {
			names = append(names, word)
		}
	}
	return names
}

// ChannelQuery selects channels for a ChannelList. The zero value selects none.
type ChannelQuery struct {
	All   bool
	Names []string // plain and shard channels, with the patterns that match them
}

// Empty reports whether the query selects nothing.
func (q ChannelQuery) Empty() bool { return !q.All && len(q.Names) == 0 }

// Add makes the query select the channels of another one, too.
func (q *ChannelQuery) Add(other ChannelQuery) {
	if q.All || other.All || len(q.Names)+len(other.Names) > mostValues {
		*q = ChannelQuery{All: true}
		return
	}
	q.Names = append(q.Names, other.Names...)
}

func (q *ChannelQuery) add(in input, channel lua.Operand) {
	names, known := in.values(nil, channel)
	q.Add(ChannelQuery{All: !known, Names: names})
}

// selected returns the channels of a kind that the query selects, in ascending order.
func (q ChannelQuery) selected(of Channels, kind ChannelKind) []string {
	switch {
	case of.Len(kind) == 0:
		return nil
	case q.All:
		return of.Names(kind)
	case kind != ChannelPatterns:
		return slices.Compact(slices.Sorted(slices.Values(q.Names)))
	}
	return slices.DeleteFunc(of.Names(kind), func(pattern string) bool {
		matches := func(name string) bool { return cache.Match([]byte(pattern), []byte(name), false) }
		return !slices.ContainsFunc(q.Names, matches)
	})
}

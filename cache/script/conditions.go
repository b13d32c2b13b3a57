package script

import (
	"bytes"
	"iter"
	"slices"
	"strings"
	"unsafe"

	"duva/cache"
	"duva/cache/internal/glob"
	"duva/resp"
)

// Conditions are the facts of a server on which the effect of a script depends, beside its keys and arguments. They may differ between
// nodes and change over time. So the node that receives a call decides them, and a log has them with the call.
//
// The zero value is right for a user with all rights on a server without origins.
type Conditions struct {
	User    string // the name of a user who may not do everything
	Rules   string // the rights of this user: see Store.Rights
	Debug   bool   // the client may use DEBUG
	Origins Origins

	// OneDatabase is set in a cluster whose nodes have not agreed on the number of databases.
	OneDatabase bool

	// ExpectsAll is set if the client takes a sharded cluster for one server. The script must then not take the keys of
	// its shard for all keys. It is false below level 6, whose nodes would ignore it.
	ExpectsAll bool

	// Followed is set if database 0 must not be swapped, because its keys would miss the changes of their rows.
	Followed bool

	// Channels has those of Needs.Channels, if a log repeats the script or other nodes have subscribers. Other scripts
	// ask Store.Channels.
	Channels ChannelList

	// Info has the sections of Needs.Sections. It is empty below level 6, whose nodes cannot read it.
	Info InfoSections

	anchored bool // stands for anchorMark in a log
}

// Empty reports whether no condition is set.
//
// Deprecated: Compare with the zero value.
func (c *Conditions) Empty() bool { return *c == Conditions{} }

// sealMark begins an argument that has conditions. Neither a program nor the name of a function can begin with it.
//
//	+---+=============================================================+==========================+
//	| 0 | user, rules, flags, origins, channels, [info], as a command | text, or a function name |
//	+---+=============================================================+==========================+
const sealMark = 0

// Seal returns the first argument of a script with the conditions before it, for a log or another node.
func (c Conditions) Seal(arg []byte) []byte {
	if c == (Conditions{}) {
		return arg
	}
	flags := ""
	if c.Debug {
		flags = "debug"
	}
	if c.ExpectsAll {
		flags += "*"
	}
	if c.Followed {
		flags += "f"
	}
	if c.anchored {
		flags += "a"
	}
	if c.OneDatabase {
		flags += "0"
	}
	parts := []string{c.User, c.Rules, flags, string(c.Origins), string(c.Channels), string(c.Info)}
	if c.Info == "" {
		parts = parts[:len(parts)-1]
	}
	return append(resp.AppendCommandString([]byte{sealMark}, parts...), arg...)
}

// Unseal reverses Seal. The results alias sealed. It must not be an argument of a client, who could choose any rights in this way.
func Unseal(sealed []byte) (c Conditions, arg []byte) {
	if len(sealed) == 0 || sealed[0] != sealMark {
		return c, sealed
	}
	var room [6][]byte
	parts, arg, ok := resp.CutCommand(room[:0], sealed[1:])
	if len(parts) == len(room)-1 {
		parts = append(parts, nil)
	}
	if !ok || len(parts) != len(room) {
		return c, sealed // it is no program, so the call fails
	}
	text := func(i int) string { return unsafe.String(unsafe.SliceData(parts[i]), len(parts[i])) }
	return Conditions{User: text(0), Rules: text(1), Debug: strings.HasPrefix(text(2), "debug"), OneDatabase: strings.HasSuffix(text(2), "0"),
		Origins: Origins(text(3)), Channels: ChannelList(text(4)), Info: InfoSections(text(5)),
		anchored:   strings.Contains(text(2), "a"),
		ExpectsAll: strings.Contains(text(2), "*"), Followed: strings.Contains(text(2), "f")}, arg
}

// records returns the commands that resp.AppendCommand has written into a text.
func records(text string) iter.Seq[[][]byte] {
	return func(yield func([][]byte) bool) {
		for rest := []byte(text); len(rest) > 0; {
			record, after, ok := resp.CutCommand(nil, rest)
			if !ok || !yield(record) {
				return
			}
			rest = after
		}
	}
}

// Origins lists the patterns of the keys that have an origin. The first one that matches a key counts.
type Origins string

// With adds a pattern, in which only '*' is special. writes reports whether the origin receives the new values of its keys.
func (o Origins) With(pattern string, writes bool) Origins {
	if writes {
		return Origins(resp.AppendCommandString([]byte(o), pattern, "write"))
	}
	return Origins(resp.AppendCommandString([]byte(o), pattern))
}

// WithBehind is With for an origin that receives the new values after the reply.
func (o Origins) WithBehind(pattern string) Origins {
	return Origins(resp.AppendCommandString([]byte(o), pattern, "write", "behind"))
}

// Rights decide what a user may do.
type Rights interface {
	// Refuses reports whether the user may not run a command, and why. The number of arguments is right.
	Refuses(db int, cmd *cache.Command, args [][]byte) (d Denial, refused bool)
}

// Denial is the reason why a user may not run a command of a script.
type Denial struct {
	Of     Denied
	Object string // the name of the command, the key or the channel
}

// Denied says what a user may not use.
type Denied uint8

const (
	DeniedCommand Denied = iota
	DeniedKey
	DeniedChannel
	DeniedDatabase
)

// text returns the error of Redis's script.c.
func (d Denial) text(user string) string {
	const prefix = "ACL failure in script: "
	switch d.Of {
	case DeniedKey:
		return prefix + "No permissions to access a key"
	case DeniedChannel:
		return prefix + "No permissions to access a channel"
	case DeniedDatabase:
		return prefix + "No permissions to access database"
	}
	return prefix + "User " + user + " has no permissions to run the '" + d.Object + "' command"
}

// guard has the parsed rights and origins of some Conditions.
type guard struct {
	rights  Rights // nil: all
	origins []originLine
}

type originLine struct {
	pattern string
	keys    cache.Pattern
	writes  bool
	behind  bool
}

// guardName identifies a guard.
type guardName struct {
	rules   string
	origins Origins
}

// maxGuards limits the guards that an engine keeps. Beyond it, the engine forgets all of them.
const maxGuards = 1024

// guardOf returns the guard for the conditions of the script that begins.
func (e *Engine) guardOf(c *Conditions) guard {
	if c.Rules == "" && c.Origins == "" {
		return guard{}
	}
	g, known := e.guards[guardName{c.Rules, c.Origins}]
	if known {
		return g
	}
	name := guardName{strings.Clone(c.Rules), Origins(strings.Clone(string(c.Origins)))}
	if name.rules != "" {
		g.rights = e.store.Rights(name.rules)
	}
	for line := range records(string(name.origins)) {
		pattern := string(line[0])
		keys := cache.NewPattern([]byte(glob.FromStars(pattern)))
		g.origins = append(g.origins, originLine{pattern, keys, len(line) > 1, len(line) > 2})
	}
	if e.guards == nil || len(e.guards) == maxGuards {
		e.guards = map[guardName]guard{}
	}
	e.guards[name] = g
	return g
}

// behindLevel is the first level on which a script cannot flush keys with write behind. The leader cannot foresee such
// a flush, so the next writes in the log would compute from missing keys.
const behindLevel = 5

// followedLevel is the first level on which all nodes obey Conditions.Followed.
const followedLevel = 6

// checkOrigins returns the error for a write that an origin would miss, or that needs a value which nobody has loaded; or "".
func (e *Engine) checkOrigins(c *cache.Call) string {
	if c.Cmd.Empties(0, c.DB) && !e.call.Below(behindLevel) {
		at := slices.IndexFunc(e.guard.origins, func(o originLine) bool { return o.behind })
		if at >= 0 {
			return "ORIGIN refused: scripts cannot flush database 0, because " + e.guard.origins[at].pattern +
				" has the option write behind. Send the flush as a command"
		}
	}
	if c.Cmd.Has(cache.Swaps) && swapsZero(c.Args) {
		if at := slices.IndexFunc(e.guard.origins, func(o originLine) bool { return o.writes }); at >= 0 {
			return "ORIGIN refused: the origin of " + e.guard.origins[at].pattern + " receives the values of database 0, so SWAPDB cannot replace them"
		}
		if e.conditions.Followed && !e.call.Below(followedLevel) {
			return "ORIGIN refused: keys of database 0 follow an origin, and would miss its changes after SWAPDB"
		}
	}
	for i := range c.Keys {
		key := c.Keys[i].Bytes
		line := e.guard.lineOf(key)
		switch {
		case line == nil || !c.InZero(i):
		case line.writes && (len(c.Keys) == 1 || c.Alters(i)):
			return "ORIGIN refused: scripts cannot write keys of " + line.pattern + ", because its line has the option write. Use a command or a transaction"
		case c.Needs(i) && !e.declares(key):
			return line.undeclared()
		}
	}
	return e.checkPatterns(c)
}

// patternsLevel is the first level on which the patterns of SORT cannot name a key that nobody has tried to load.
const patternsLevel = 6

// checkPatterns returns the error for such a SORT, or "". After a rehearsal, the command itself does.
func (e *Engine) checkPatterns(c *cache.Call) (fault string) {
	if c.Rehearsal != nil || e.call.Below(patternsLevel) {
		return ""
	}
	if !slices.ContainsFunc(e.guard.origins, func(o originLine) bool { return c.PatternsOverlap(o.pattern) }) {
		return ""
	}
	e.space.PatternKeys(c, c, c.Now, func(k cache.Key) (lacks bool) {
		e.spend(1)
		line := e.guard.lineOf(k.Bytes)
		if line != nil && !e.space.Exists(0, &k, c.Now) && !e.declares(k.Bytes) {
			fault = max(fault, line.undeclared()) // neither this nor the work may depend on the order of a set
		}
		return fault != ""
	})
	return fault
}

// checkLoaded returns the error for a read of a key that the cache lacks and nobody has tried to load; or "".
func (e *Engine) checkLoaded(c *cache.Call) string {
	for i := range c.Keys {
		k := &c.Keys[i]
		if !c.InZero(i) || !c.Needs(i) {
			continue
		}
		if line := e.guard.lineOf(k.Bytes); line != nil && !e.declares(k.Bytes) && !e.space.Exists(0, k, c.Now) {
			return line.undeclared()
		}
	}
	return e.checkPatterns(c)
}

func (l *originLine) undeclared() string {
	return "ORIGIN refused: the command needs the value of a key of " + l.pattern + ", which is loaded only if the key is in KEYS"
}

// swapsZero reports whether the arguments of SWAPDB exchange database 0 with another one.
func swapsZero(args [][]byte) bool { return (string(args[1]) == "0") != (string(args[2]) == "0") }

// lineOf returns the origin of a key, or nil.
func (g *guard) lineOf(key []byte) *originLine {
	for i := range g.origins {
		if g.origins[i].keys.Match(key) {
			return &g.origins[i]
		}
	}
	return nil
}

// declares reports whether a key is in KEYS.
func (e *Engine) declares(key []byte) bool {
	at := slices.IndexFunc(e.keyNames, func(name []byte) bool { return bytes.Equal(name, key) })
	e.spend(at + 1)
	return at >= 0
}

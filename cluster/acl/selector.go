package acl

import (
	"slices"
	"strings"

	"duva/cache"
)

// selector is a set of rules for commands, keys, channels and databases. It is immutable once its user is complete.
type selector struct {
	all     bool     // the last rule for all commands allowed them
	rules   []string // the rules for commands after that, such as "-@dangerous" and "+info"
	allowed commands // the result of these rules
	firsts  []first

	allKeys     bool
	keys        []keyPattern
	allChannels bool
	channels    []pattern

	someDatabases bool  // only these are allowed:
	databases     []int // in ascending order; the list is never changed
}

// first allows a command with this first argument.
type first struct {
	id  int
	arg string
}

type pattern struct {
	text string
	glob cache.Pattern
}

type keyPattern struct {
	begins int // the first byte of all keys that match, or -1: it rules most keys out without a call
	allows use
	pattern
}

func newPattern(text string) pattern { return pattern{text, cache.NewPattern([]byte(text))} }

// newSelector returns a selector that allows nothing, except perhaps all channels.
func (c *Catalog) newSelector(allChannels bool) selector {
	return selector{allowed: make(commands, c.words), allChannels: allChannels}
}

// clone returns a copy that can be changed.
func (s selector) clone() selector {
	s.rules, s.allowed, s.firsts = slices.Clone(s.rules), slices.Clone(s.allowed), slices.Clone(s.firsts)
	s.keys, s.channels = slices.Clone(s.keys), slices.Clone(s.channels)
	return s
}

// apply changes the selector by one rule. It returns the reason if the rule is wrong. With lenient set, it accepts
// commands and categories that it does not know.
func (s *selector) apply(c *Catalog, rule string, lenient bool) (fault string) {
	switch word := strings.ToLower(rule); {
	case word == "allkeys", word == "~*":
		s.allKeys, s.keys = true, nil
	case word == "resetkeys":
		s.allKeys, s.keys = false, nil
	case word == "allchannels", word == "&*":
		s.allChannels, s.channels = true, nil
	case word == "resetchannels":
		s.allChannels, s.channels = false, nil
	case word == "allcommands", word == "+@all":
		s.allowAll(c, true)
	case word == "nocommands", word == "-@all":
		s.allowAll(c, false)
	case word == "alldbs", word == "resetdbs":
		s.someDatabases, s.databases = word == "resetdbs", nil
	case strings.HasPrefix(word, "db="):
		return s.setDatabases(word[len("db="):])
	case word == "":
		return badSyntax
	case word[0] == '~':
		return s.addKeys(anyUse, rule[1:])
	case word[0] == '%':
		letters, text, _ := strings.Cut(rule[1:], "~")
		allows, known := map[string]use{"r": reads, "w": writes, "rw": anyUse, "wr": anyUse}[strings.ToLower(letters)]
		if !known {
			return badSyntax
		}
		return s.addKeys(allows, text)
	case word[0] == '&':
		return s.addChannels(rule[1:])
	case word[0] == '+', word[0] == '-':
		return s.allow(c, word[1:], word[0] == '+', lenient)
	default:
		return badSyntax
	}
	return ""
}

func (s *selector) addKeys(allows use, text string) (fault string) {
	switch {
	case s.allKeys:
		return afterAll
	case hasSpace(text):
		return badSyntax
	}
	i := slices.IndexFunc(s.keys, func(k keyPattern) bool { return k.text == text })
	if i < 0 {
		p := newPattern(text)
		s.keys = append(s.keys, keyPattern{p.glob.First(), allows, p})
	} else {
		s.keys[i].allows |= allows
	}
	return ""
}

func (s *selector) addChannels(text string) (fault string) {
	switch {
	case s.allChannels:
		return afterAllChannels
	case hasSpace(text):
		return badSyntax
	}
	if !slices.ContainsFunc(s.channels, func(p pattern) bool { return p.text == text }) {
		s.channels = append(s.channels, newPattern(text))
	}
	return ""
}

func (s *selector) allowAll(c *Catalog, yes bool) {
	s.all, s.rules, s.firsts = yes, nil, nil
	for _, cmd := range c.Table.All() {
		s.allowed.put(cmd.ID, yes)
	}
}

// allow applies a rule for a command or a category. name has no capitals.
func (s *selector) allow(c *Catalog, name string, yes, lenient bool) (fault string) {
	cmd := c.Table.LookupFull([]byte(name))
	category, isCategory := strings.CutPrefix(name, "@")
	container, arg, bar := cutLast(name)
	switch {
	case isCategory:
		chosen := cache.CategoryNamed([]byte(category))
		if chosen == 0 {
			fault = unknownName
		}
		for _, cmd := range c.Table.All() {
			if cmd.AllCategories()&chosen != 0 {
				s.put(cmd, yes)
			}
		}
	case cmd != nil:
		s.put(cmd, yes)
		for _, sub := range cmd.Sub {
			s.put(sub, yes)
		}
	case c.names[name]: // only Redis has it
	case bar && yes:
		fault = s.allowFirst(c, container, arg)
	default:
		fault = unknownName
	}
	if fault != "" && !(lenient && fault == unknownName) {
		return fault
	}
	s.note(name, yes)
	return ""
}

// cutLast splits a name at the last bar.
func cutLast(name string) (before, after string, found bool) {
	i := strings.LastIndexByte(name, '|')
	if i < 0 {
		return name, "", false
	}
	return name[:i], name[i+1:], true
}

// put allows or forbids one command, with any first argument.
func (s *selector) put(cmd *cache.Command, yes bool) {
	s.allowed.put(cmd.ID, yes)
	s.firsts = slices.DeleteFunc(s.firsts, func(f first) bool { return f.id == cmd.ID })
}

// allowFirst allows a command that has no subcommands with one value of its first argument.
func (s *selector) allowFirst(c *Catalog, name, arg string) (fault string) {
	cmd := c.Table.LookupFull([]byte(name))
	switch {
	case cmd == nil && !c.names[name]:
		return unknownName
	case strings.Contains(name, "|"):
		return firstOfSub
	case arg == "", hasSpace(arg): // stored rules are split at blanks
		return badSyntax
	case cmd == nil: // only Redis has it
	case cmd.Sub != nil:
		return unknownName
	case !slices.Contains(s.firsts, first{cmd.ID, arg}):
		s.firsts = append(s.firsts, first{cmd.ID, arg})
	}
	return ""
}

// note keeps the text of a rule, and removes those that it replaces: earlier ones for the same command or category, and
// for subcommands.
func (s *selector) note(name string, yes bool) {
	s.rules = slices.DeleteFunc(s.rules, func(rule string) bool {
		rest, same := strings.CutPrefix(rule[1:], name)
		return same && (rest == "" || rest[0] == '|')
	})
	s.rules = append(s.rules, sign(yes)+name)
}

func sign(yes bool) string {
	if yes {
		return "+"
	}
	return "-"
}

// commandRules returns the rules for commands as one text, such as "+@all -@dangerous".
func (s *selector) commandRules() string {
	return strings.Join(append([]string{sign(s.all) + "@all"}, s.rules...), " ")
}

// keyRules returns the patterns of keys as one text.
func (s *selector) keyRules() string {
	if s.allKeys {
		return "~*"
	}
	list := make([]string, len(s.keys))
	for i, k := range s.keys {
		list[i] = map[use]string{reads: "%R~", writes: "%W~", anyUse: "~"}[k.allows] + k.text
		if list[i] == "~*" && len(list) > 1 { // "~*" drops the patterns before it, and none may follow it
			list[i] = "%RW~*"
		}
	}
	return strings.Join(list, " ")
}

// channelRules returns the patterns of channels as one text.
func (s *selector) channelRules() string {
	if s.allChannels {
		return "&*"
	}
	list := make([]string, len(s.channels))
	for i, p := range s.channels {
		list[i] = "&" + p.text
	}
	return strings.Join(list, " ")
}

// String returns all rules of the selector.
func (s *selector) String() string {
	reset := "resetchannels"
	if s.allChannels {
		reset = ""
	}
	parts := []string{s.keyRules(), reset, s.channelRules(), s.databaseRules(), s.commandRules()}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), " ")
}

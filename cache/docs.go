package cache

import (
	"math/bits"
	"slices"
	"strings"

	"duva/cache/module"
	"duva/resp"
)

// The replies of COMMAND, made from the rows.

// RunCommand replies to COMMAND and all its subcommands except HELP. Resolve has accepted args.
func (t *Table) RunCommand(args [][]byte, r *resp.Reply) {
	if len(args) == 1 {
		t.appendInfos(nil, r)
		return
	}
	switch sub := args[1]; {
	case Is(sub, "count"):
		r.Int(int64(len(t.commands)))
	case Is(sub, "info"):
		t.appendInfos(args[2:], r)
	case Is(sub, "docs"):
		t.appendDocs(args[2:], r)
	case Is(sub, "list"):
		t.appendList(args[2:], r)
	case Is(sub, "getkeys"):
		t.appendKeys(args[2:], r, false)
	case Is(sub, "getkeysandflags"):
		t.appendKeys(args[2:], r, true)
	}
}

// appendInfos replies to COMMAND INFO. The reply has nil for an unknown name. Without names it has all commands.
func (t *Table) appendInfos(names [][]byte, r *resp.Reply) {
	if len(names) == 0 {
		r.Array(len(t.commands))
		for _, c := range t.commands {
			AppendInfo(r, c)
		}
		return
	}
	r.Array(len(names))
	for _, name := range names {
		if c := t.LookupFull(name); c != nil {
			AppendInfo(r, c)
		} else {
			r.Null()
		}
	}
}

// AppendInfo appends the entry of a command in COMMAND INFO.
func AppendInfo(r *resp.Reply, c *Command) {
	r.Array(10)
	r.BulkString(c.Name)
	r.Int(int64(c.Arity))
	flags, step := c.Flags&^MayReplicate, c.KeyStep
	if flags&Blocking != 0 {
		flags &^= NoScript
	}
	if c.FirstKey == 0 {
		step = 0
	}
	appendBits(r, uint32(flags), flagNames[:], "")
	r.Int(int64(c.FirstKey))
	r.Int(int64(c.LastKey))
	r.Int(int64(step))
	appendBits(r, uint32(c.AllCategories()), categoryNames, "@")
	tips := strings.Fields(c.Tips)
	r.Set(len(tips))
	for _, tip := range tips {
		r.BulkString(tip)
	}
	appendKeySpecs(r, c)
	if len(c.Sub) == 0 {
		r.Set(0)
		return
	}
	r.Array(len(c.Sub))
	for _, sub := range c.Sub {
		AppendInfo(r, sub)
	}
}

// appendBits appends the set of the names whose bits are set.
func appendBits(r *resp.Reply, set uint32, names []string, prefix string) {
	r.Set(bits.OnesCount32(set))
	for i, name := range names {
		if set&(1<<i) != 0 {
			r.Simple(prefix + name)
		}
	}
}

func appendWords(r *resp.Reply, words string) {
	list := strings.Fields(words)
	r.Set(len(list))
	for _, w := range list {
		r.Simple(w)
	}
}

// appendKeySpecs appends the key specifications: where the keys are and how the command uses them. There is one for
// all keys, or one for each key if the command uses them differently.
func appendKeySpecs(r *resp.Reply, c *Command) {
	access, notes := c.keyAccess(), strings.Split(c.KeyNotes, "|")
	r.Set(len(access))
	for i, words := range access {
		noted, isLast := i < len(notes) && notes[i] != "", i == len(access)-1
		r.Map(3 + countTrue(noted))
		if noted {
			appendTextField(r, "notes", notes[i])
		}
		r.BulkString("flags")
		appendWords(r, words)
		switch {
		case i > 0 && c.Scope == ScopePatterns: // the arguments do not name the keys, or anywhere
			beginSpec(r, "begin_search", "unknown", 0)
			beginSpec(r, "find_keys", "unknown", 0)
		case c.StreamsFrom != 0:
			appendKeyword(r, "STREAMS", c.StreamsFrom)
			appendKeyRange(r, -1, 1, 2)
		case i > 0 && c.StoreAt != 0:
			appendKeyword(r, [...]string{"STORE", "STOREDIST"}[i-1], c.StoreAt)
			appendKeyRange(r, 0, c.KeyStep, 0)
		case isLast && c.CountAt != 0: // a number of keys, and then the keys
			appendIndex(r, c.CountAt)
			beginSpec(r, "find_keys", "keynum", 3)
			module.AppendIntField(r, "keynumidx", 0)
			module.AppendIntField(r, "firstkey", 1)
			module.AppendIntField(r, "keystep", max(1, c.KeyStep))
		default:
			first, last := c.FirstKey+i*c.KeyStep, 0
			if isLast {
				if last = c.LastKey; last > 0 {
					last -= first
				}
			}
			appendIndex(r, first)
			appendKeyRange(r, last, c.KeyStep, 0)
		}
	}
}

// beginSpec begins one of the two parts of a key specification. The caller appends its fields.
func beginSpec(r *resp.Reply, part, kind string, fields int) {
	r.BulkString(part)
	r.Map(2)
	appendTextField(r, "type", kind)
	r.BulkString("spec")
	r.Map(fields)
}

// appendIndex appends the part of a key specification that says: the search for the keys begins at a position.
func appendIndex(r *resp.Reply, at int) {
	beginSpec(r, "begin_search", "index", 1)
	module.AppendIntField(r, "index", at)
}

// appendKeyword appends the part of a key specification that says: the keys begin behind a word.
func appendKeyword(r *resp.Reply, word string, from int) {
	beginSpec(r, "begin_search", "keyword", 2)
	appendTextField(r, "keyword", word)
	module.AppendIntField(r, "startfrom", from)
}

// appendKeyRange appends the part of a key specification that says how far the keys reach. last is relative to the first key, or to the
// end if it is negative. A limit of 2 means the first half.
func appendKeyRange(r *resp.Reply, last, step, limit int) {
	beginSpec(r, "find_keys", "range", 3)
	module.AppendIntField(r, "lastkey", last)
	module.AppendIntField(r, "keystep", step)
	module.AppendIntField(r, "limit", limit)
}

// appendDocs replies to COMMAND DOCS. It leaves out unknown names.
func (t *Table) appendDocs(names [][]byte, r *resp.Reply) {
	known := t.commands
	if len(names) > 0 {
		known = nil
		for _, name := range names {
			if c := t.LookupFull(name); c != nil {
				known = append(known, c)
			}
		}
	}
	r.Map(len(known))
	for _, c := range known {
		r.BulkString(c.Name)
		AppendDocs(r, c)
	}
}

// AppendDocs appends the documentation of a command.
func AppendDocs(r *resp.Reply, c *Command) {
	args := parseSyntax(c.Syntax)
	r.Map(4 + countTrue(c.Internal, c.ReplacedBy != "", c.ReplacedBy != "", c.ReplacedBy != "", len(args) > 0, len(c.Sub) > 0))
	appendTextField(r, "summary", c.Summary)
	appendTextField(r, "since", c.Since)
	appendTextField(r, "group", c.Group)
	appendTextField(r, "complexity", c.Complexity)
	if c.Internal {
		r.BulkString("doc_flags")
		appendWords(r, "syscmd")
	}
	if c.ReplacedBy != "" {
		r.BulkString("doc_flags")
		appendWords(r, "deprecated")
		appendTextField(r, "deprecated_since", c.DeprecatedSince)
		appendTextField(r, "replaced_by", c.ReplacedBy)
	}
	if len(args) > 0 {
		r.BulkString("arguments")
		keys := 0
		appendArguments(r, args, len(c.keyAccess()), &keys)
	}
	if len(c.Sub) > 0 {
		r.BulkString("subcommands")
		r.Map(len(c.Sub))
		for _, sub := range c.Sub {
			r.BulkString(sub.Name)
			AppendDocs(r, sub)
		}
	}
}

// appendArguments appends the documentation of arguments. specs is the number of key specifications of the command.
// keys counts the keys so far, which gives the specification of the next one.
func appendArguments(r *resp.Reply, args []Argument, specs int, keys *int) {
	r.Array(len(args))
	for _, a := range args {
		var flags []string
		for _, f := range [...]struct {
			set  bool
			name string
		}{{a.Optional, "optional"}, {a.Multiple, "multiple"}, {a.MultipleToken, "multiple_token"}} {
			if f.set {
				flags = append(flags, f.name)
			}
		}
		isKey := a.Type == "key" && specs > 0
		if a.Type == "pattern" && specs > 1 { // the options of SORT with patterns have one specification together
			isKey, *keys = true, 1
		}
		shown := a.Type != "oneof" && a.Type != "block"
		r.Map(2 + countTrue(shown, isKey, a.Token != "", len(flags) > 0, len(a.Args) > 0))
		appendTextField(r, "name", a.Name)
		appendTextField(r, "type", a.Type)
		if shown {
			appendTextField(r, "display_text", a.Name)
		}
		if isKey {
			module.AppendIntField(r, "key_spec_index", min(*keys, specs-1))
			*keys++
		}
		if a.Token != "" {
			appendTextField(r, "token", a.Token)
		}
		if len(flags) > 0 {
			r.BulkString("flags")
			appendWords(r, strings.Join(flags, " "))
		}
		if len(a.Args) > 0 {
			r.BulkString("arguments")
			appendArguments(r, a.Args, specs, keys)
		}
	}
}

// appendList replies to COMMAND LIST [FILTERBY <MODULE name | ACLCAT category | PATTERN pattern>] with the names of
// commands and subcommands.
func (t *Table) appendList(args [][]byte, r *resp.Reply) {
	wanted := func(*Command) bool { return true }
	if len(args) > 0 {
		if len(args) != 3 || !Is(args[0], "filterby") {
			r.Error(ErrSyntax)
			return
		}
		switch value := args[2]; {
		case Is(args[1], "module"):
			wanted = func(c *Command) bool { return len(value) > 0 && moduleOfGroup(c.Group) == string(value) }
		case Is(args[1], "aclcat"):
			category := CategoryNamed(value)
			wanted = func(c *Command) bool { return c.AllCategories()&category != 0 }
		case Is(args[1], "pattern"):
			wanted = func(c *Command) bool { return Match(value, []byte(c.Name), true) }
		default:
			r.Error(ErrSyntax)
			return
		}
	}
	var names []string
	for _, c := range t.commands {
		for _, c := range append([]*Command{c}, c.Sub...) {
			if wanted(c) {
				names = append(names, c.Name)
			}
		}
	}
	r.Array(len(names))
	for _, name := range names {
		r.BulkString(name)
	}
}

// CategoryNamed returns the category with this name, 0 if there is none.
func CategoryNamed(name []byte) Categories {
	for i, word := range categoryNames {
		if Is(name, word) {
			return 1 << i
		}
	}
	return 0
}

// appendKeys replies to COMMAND GETKEYS with the keys of the command in args. For COMMAND GETKEYSANDFLAGS it adds
// how the command uses each key.
func (t *Table) appendKeys(args [][]byte, r *resp.Reply, flags bool) {
	c := t.Find(args)
	switch {
	case c == nil:
		r.Error(errBadCommand)
		return
	case !c.HasKeys(), c.KeyAccess == "not_key":
		r.Error(errNoKeys)
		return
	case !c.AllowsArity(len(args)):
		r.Error(errBadArity)
		return
	}
	n, valid := c.CountKeys(args)
	if !valid {
		r.Error(errBadArguments)
		return
	}
	access := c.keyAccess()
	if c.access != nil {
		access[0] = c.access(args)
	}
	r.Array(n)
	for i := range n {
		if flags {
			r.Array(2)
		}
		r.Bulk(args[c.KeyAt(args, i)])
		if flags {
			appendWords(r, strings.TrimSuffix(access[c.UseOf(i, len(access))], " variable_flags"))
		}
	}
}

func accessOfBitField(args [][]byte) string {
	if OnlyReadsFields(args) {
		return "RO access"
	}
	return "RW access update"
}

func accessOfDelEx(args [][]byte) string {
	if slices.ContainsFunc(args[2:], isComparison) {
		return "RW delete"
	}
	return "RM delete"
}

func accessOfSet(args [][]byte) string {
	switch {
	case slices.ContainsFunc(args[3:], func(arg []byte) bool { return Is(arg, "get") }):
		return "RW access update"
	case slices.ContainsFunc(args[3:], isComparison):
		return "RW update"
	}
	return "OW update"
}

package streamcmd

import (
	"bytes"
	"cmp"
	"math"
	"strconv"

	"duva/cache/module"
	"duva/cache/stream"
	"duva/resp"
)

// This file implements XADD, XTRIM, XDEL and XSETID.

const (
	errStreamID     = "ERR Invalid stream ID specified as stream command argument"
	errStartID      = "ERR invalid start ID for the interval"
	errEndID        = "ERR invalid end ID for the interval"
	errZeroID       = "ERR The ID specified in XADD must be greater than 0-0"
	errSmallID      = "ERR The ID specified in XADD is equal or smaller than the target stream top item"
	errLastID       = "ERR The stream has exhausted the last possible ID, unable to add more items"
	errTwoTrims     = "ERR syntax error, MAXLEN and MINID options at the same time are not compatible"
	errNoTrim       = "ERR syntax error, XTRIM must be called with a trimming strategy"
	errLimitAlone   = "ERR syntax error, LIMIT cannot be used without specifying a trimming strategy"
	errLimitExact   = "ERR syntax error, LIMIT cannot be used without the special ~ option"
	errMaxLenStream = "ERR The MAXLEN argument must be >= 0."
	errLimitStream  = "ERR The LIMIT argument must be >= 0."
	errSetIDDeleted = "ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id"
	errSetIDBelow   = "ERR The ID specified in XSETID is smaller than current max_deleted_entry_id"
	errSetIDTop     = "ERR The ID specified in XSETID is smaller than the target stream top item"
	errSetIDAdded   = "ERR The entries_added specified in XSETID is smaller than the target stream length"
	errAddedSign    = "ERR entries_added must be positive"
)

// parseID parses an entry id as Redis does. seq is the sequence number to use if the id has none. If strict is set, -
// and + are rejected.
func parseID(arg []byte, seq uint64, strict bool) (id stream.ID, ok bool) {
	if len(arg) > 127 {
		return id, false
	}
	arg = module.UntilZero(arg)
	switch string(arg) {
	case "-":
		return stream.ID{}, !strict
	case "+":
		return stream.MaxID, !strict
	}
	ms, rest, both := bytes.Cut(arg, []byte("-"))
	id.Seq = seq
	if id.Ms, ok = parseUnsigned(ms); ok && both {
		id.Seq, ok = parseUnsigned(rest)
	}
	return id, ok
}

// parseUnsigned parses a number as Redis does. It rejects an ordinary negative integer, and otherwise follows C's
// strtoull, which accepts leading whitespace, a sign and leading zeros.
func parseUnsigned(arg []byte) (n uint64, ok bool) {
	if n, ok := resp.ParseInt(arg); ok {
		return uint64(n), n >= 0
	}
	arg = bytes.TrimLeft(arg, " \t\n\v\f\r")
	negative := false
	if len(arg) > 0 && (arg[0] == '+' || arg[0] == '-') {
		negative, arg = arg[0] == '-', arg[1:]
	}
	n, err := strconv.ParseUint(string(arg), 10, 64)
	if negative {
		n = -n
	}
	return n, err == nil
}

// parseStrictID is like parseID, for commands that need a real entry id. If the id is invalid, it appends an error to
// the reply.
func parseStrictID(c *Call, arg []byte) (id stream.ID, ok bool) {
	if id, ok = parseID(arg, 0, true); !ok {
		c.Reply.Error(errStreamID)
	}
	return id, ok
}

// parseIDs parses args with parseStrictID, and appends them to ids.
func parseIDs(c *Call, ids []stream.ID, args [][]byte) (all []stream.ID, ok bool) {
	for _, arg := range args {
		id, ok := parseStrictID(c, arg)
		if !ok {
			return nil, false
		}
		ids = append(ids, id)
	}
	return ids, true
}

// appendStreamID appends an id to the reply.
func appendStreamID(r *resp.Reply, id stream.ID) {
	var room [41]byte
	r.Bulk(appendIDText(room[:0], id))
}

func appendIDText(dst []byte, id stream.ID) []byte {
	return strconv.AppendUint(append(strconv.AppendUint(dst, id.Ms, 10), '-'), id.Seq, 10)
}

// addition holds the arguments of XADD, or the subset that XTRIM shares.
type addition struct {
	trim     bool
	how      stream.Trim
	limited  bool
	noCreate bool
	id       stream.ID
	auto     bool // generate the whole id
	autoSeq  bool // generate only the sequence number
	fieldsAt int

	references stream.References
	newOption  string // the first option that needs feature level 4, or ""
	message    message
}

// parseAddition parses the arguments of XADD or XTRIM, and returns an error message or "". If legacy is set, it only
// accepts the options of feature level 3.
func parseAddition(args [][]byte, adds, legacy bool) (a addition, errText string) {
	i, chosen, ok := 2, false, false
options:
	for ; i < len(args); i++ {
		arg, more := args[i], len(args)-1-i
		if adds && string(arg) == "*" {
			a.auto = true
			break
		}
		switch references, refers := referencesOf(arg); {
		case more > 0 && (module.Is(arg, "maxlen") || module.Is(arg, "minid")):
			if a.trim {
				return a, errTwoTrims
			}
			a.trim, a.how.ByID, a.how.Nodes = true, module.Is(arg, "minid"), false
			if sign := string(args[i+1]); more > 1 && (sign == "~" || sign == "=") {
				a.how.Nodes = sign == "~"
				i++
			}
			i++
			if a.how.ByID {
				if a.how.ID, ok = parseID(args[i], 0, true); !ok {
					return a, errStreamID
				}
			} else if a.how.Length, ok = resp.ParseInt(args[i]); !ok {
				return a, module.ErrNotInteger
			} else if a.how.Length < 0 {
				return a, errMaxLenStream
			}
		case more > 0 && module.Is(arg, "limit"):
			i++
			if a.how.Limit, ok = resp.ParseInt(args[i]); !ok {
				return a, module.ErrNotInteger
			} else if a.how.Limit < 0 {
				return a, errLimitStream
			}
			a.limited = true
		case adds && module.Is(arg, "nomkstream"):
			a.noCreate = true
		case refers && !chosen && !legacy:
			a.references, chosen = references, true
			a.newOption = cmp.Or(a.newOption, [...]string{"KEEPREF", "DELREF", "ACKED"}[references])
		case adds && !legacy && (more > 0 && module.Is(arg, "idmpauto") || more > 1 && module.Is(arg, "idmp")):
			option, values := "IDMP", 2
			if module.Is(arg, "idmpauto") {
				option, values = "IDMPAUTO", 1
			}
			a.newOption = cmp.Or(a.newOption, option)
			if errText = a.message.parse(args[i+1:][:values]); errText != "" {
				return a, errText
			}
			i += values
		case adds:
			if ms, auto := bytes.CutSuffix(arg, []byte("-*")); auto && !bytes.Contains(ms, []byte("-")) {
				arg, a.autoSeq = ms, true
			}
			if a.id, ok = parseID(arg, 0, true); !ok {
				return a, errStreamID
			} else if a.message.producer != nil {
				return a, errNamedID
			}
			break options
		default:
			return a, module.ErrSyntax
		}
	}
	a.fieldsAt = i + 1
	switch {
	case a.how.Limit > 0 && !a.trim:
		return a, errLimitAlone
	case !adds && !a.trim:
		return a, errNoTrim
	case a.limited && !a.how.Nodes:
		return a, errLimitExact
	}
	return a, ""
}

// AdditionLevel returns the cache.Command.OptionLevel function for XADD or, if adds is false, for XTRIM.
func AdditionLevel(adds bool) func([][]byte) (int, string) {
	return func(args [][]byte) (level int, option string) {
		if a, _ := parseAddition(args, adds, false); a.newOption != "" {
			return 4, a.newOption
		}
		return 0, ""
	}
}

// quickTrim is the most work that a trim can do without being timed for SLOWLOG. Each removed entry counts as one, and
// so does each lookup in a consumer group.
const quickTrim = 200

// trimStream removes the oldest entries, and returns how many it removed.
func (c *Call) trimStream(o *openedStream, a *addition) int64 {
	how := a.how
	if how.Nodes && !a.limited {
		how.Limit = c.Settings.Nodes.TrimLimit()
	}
	removed, lookups := c.trimAndSend(o, how, a.references)
	if removed+int64(lookups) > quickTrim {
		c.Labor()
	}
	if a.newOption != "" {
		c.Spend(module.NodeWork + int(o.Groups)*module.CopyWork + lookups*module.KeyWork)
	}
	return removed
}

func XAdd(c *Call) {
	a, errText := parseAddition(c.Args, true, c.Legacy)
	if errText != "" {
		c.Reply.Error(errText)
		return
	}
	if n := len(c.Args) - a.fieldsAt; n < 2 || n%2 == 1 {
		c.WrongArity("xadd")
		return
	}
	if !a.auto && !a.autoSeq && a.id == (stream.ID{}) {
		c.Reply.Error(errZeroID)
		return
	}
	o, ok := c.openStream(0)
	if !ok {
		return
	}
	if !o.exists && a.noCreate {
		c.Reply.Null()
		return
	}
	fields, m := c.Args[a.fieldsAt:], &a.message
	if m.producer != nil {
		if m.name == nil {
			m.name = stream.NameOf(fields, c.Memory(0))
		}
		if c.replyIfDuplicate(o, m) {
			return
		}
	}
	id, errText := a.next(c, o.Last)
	if errText != "" {
		if m.producer != nil {
			c.closeSilently(o, 0) // replyIfDuplicate may have removed expired idempotent ids
		}
		c.Reply.Error(errText)
		return
	}
	if !o.exists {
		c.createStream(o)
	}
	o.NodeLimit = c.Settings.Nodes
	o.Add(id, fields)
	c.sendEntry(id, fields, m)
	if o.Sweep(c.Now); m.producer != nil {
		o.Remember(m.producer, m.name, id)
	}
	trimmed := int64(0)
	if a.trim {
		trimmed = c.trimStream(o, &a)
	}
	c.closeStream(o, 1)
	if trimmed > 0 {
		c.Event(0, "xtrim")
	}
	appendStreamID(c.Reply, id)
}

// next returns the new entry's id, or an error message. last is the highest id so far.
func (a *addition) next(c *Call, last stream.ID) (id stream.ID, errText string) {
	after, more := last.Next()
	switch {
	case !more:
		return id, errLastID
	case a.auto && uint64(c.Now) > last.Ms:
		return stream.ID{Ms: uint64(c.Now)}, ""
	case a.auto:
		return after, ""
	case a.autoSeq && a.id.Ms == last.Ms:
		if last.Seq == math.MaxUint64 {
			return id, errSmallID
		}
		return after, ""
	case !last.Less(a.id):
		return id, errSmallID
	}
	return a.id, ""
}

func XTrim(c *Call) {
	a, errText := parseAddition(c.Args, false, c.Legacy)
	if errText != "" {
		c.Reply.Error(errText)
		return
	}
	o, ok := c.openStream(0)
	if !ok {
		return
	}
	removed, nodes := int64(0), o.Nodes
	if o.exists {
		removed = c.trimStream(o, &a)
	}
	if removed == 0 { // the trim may have deleted an empty node, which Redis doesn't count as a change
		o.quiet, o.event = true, module.NoEvent
	}
	if removed > 0 || o.Nodes < nodes {
		c.closeStream(o, int(removed))
	}
	c.Reply.Int(removed)
}

func XDel(c *Call) {
	o, ok := c.openStream(0)
	if !ok {
		return
	}
	if !o.exists {
		c.Reply.Int(0)
		return
	}
	var few [8]stream.ID
	ids, ok := parseIDs(c, few[:0], c.Args[2:])
	if !ok {
		return
	}
	deleted := 0
	for _, id := range ids {
		if o.Delete(id) {
			deleted++
		}
	}
	if deleted > 0 {
		c.closeStream(o, deleted)
	}
	c.Reply.Int(int64(deleted))
}

func XSetID(c *Call) {
	id, ok := parseStrictID(c, c.Args[2])
	if !ok {
		return
	}
	added, deleted := int64(-1), stream.ID{}
	for args := c.Args[3:]; len(args) > 0; args = args[2:] {
		switch {
		case len(args) > 1 && module.Is(args[0], "entriesadded"):
			if added, ok = c.Integer(args[1]); !ok {
				return
			} else if added < 0 {
				c.Reply.Error(errAddedSign)
				return
			}
		case len(args) > 1 && module.Is(args[0], "maxdeletedid"):
			if deleted, ok = parseStrictID(c, args[1]); !ok {
				return
			} else if id.Less(deleted) {
				c.Reply.Error(errSetIDDeleted)
				return
			}
		default:
			c.Reply.Error(module.ErrSyntax)
			return
		}
	}
	o, ok := c.openExisting()
	switch {
	case !ok:
		return
	case !o.Legacy && id.Less(o.Deleted):
		c.Reply.Error(errSetIDBelow)
		return
	case o.Length > 0 && id.Less(o.LastEntry()):
		c.Reply.Error(errSetIDTop)
		return
	case o.Length > 0 && added >= 0 && added < o.Length:
		c.Reply.Error(errSetIDAdded)
		return
	}
	o.Last = id
	if added >= 0 {
		o.Added = added
	}
	if deleted != (stream.ID{}) {
		o.Deleted = deleted
	}
	o.quiet = true // as in Redis
	c.closeStream(o, 1)
	c.Reply.OK()
}

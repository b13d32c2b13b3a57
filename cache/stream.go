package cache

import (
	"bytes"
	"cmp"
	"math"
	"strconv"

	"duva/cache/stream"
	"duva/cache/types"
	"duva/persist/rdb"
	"duva/resp"
)

// Streams: the commands that add and remove entries.

func streamForm(v *types.Container) rdb.Type {
	if st, _ := stream.Open(v, nil); st.Extended() {
		return rdb.TypeStreamExtended
	}
	return rdb.TypeStream
}

// loadedStreamGrown reports whether an element needs rdb.TypeStreamExtended.
func loadedStreamGrown(_ *Encodings, _ rdb.Type, _ int, e *rdb.Element) bool {
	return e.Text[0] >= rdb.StreamReleased
}

func sizeOfStream(v *types.Container) int {
	st, _ := stream.Open(v, nil)
	return st.Size()
}

func eachOfStream(v *types.Container, rank, n int, visit func(*rdb.Element) bool) {
	st, _ := stream.Open(v, nil)
	st.Each(rank, n, visit)
}

func addToStream(v *types.Container, _ rdb.Type, e *rdb.Element) bool {
	return stream.Load(v, nil, e)
}

// withoutActiveTimes returns a stream from a payload as a call with the mark Legacy loads it. The result is valid until the next begin.
func (m *containers) withoutActiveTimes(value []byte) []byte {
	v := m.begin(value)
	st, _ := stream.Open(&v, nil)
	st.ForgetActiveTimes()
	return m.end(&v)
}

// digestStream adds the entries of a stream. The digest of Redis contains nothing else.
func (it item) digestStream(d *digest) {
	v := it.container()
	st, _ := stream.Open(&v, nil)
	var space [20]byte
	st.Range(stream.ID{}, stream.MaxID, false, func(e *stream.Entry) bool {
		id := strconv.AppendUint(nil, e.ID.Ms, 10)
		d.follow(strconv.AppendUint(append(id, '.'), e.ID.Seq, 10))
		for e.Fields > 0 {
			name, value := e.Next()
			d.follow(name.Bytes(space[:0]))
			d.follow(value.Bytes(space[:0]))
		}
		return true
	})
}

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

// openedStream is a stream that a command may change.
type openedStream struct {
	opened
	stream.Stream
}

// openStream is openWrite for a stream. If the key does not exist, the command may call createStream. The result is valid until the
// next call.
func (s *Space) openStream(c *Call, k *Key) (o *openedStream, ok bool) {
	m := s.store(k).containers
	if m.stream == nil {
		m.stream = new(openedStream)
	}
	o = m.stream
	if !s.openWrite(c, k, KindStream, &o.opened) {
		return nil, false
	}
	o.Stream, _ = stream.Open(&o.Container, &m.streams)
	o.Legacy = c.Marks&Legacy != 0
	return o, true
}

// closeStream stores a stream after n changes.
func (s *Space) closeStream(c *Call, k *Key, o *openedStream, n int) {
	o.Save()
	o.grown = o.Extended()
	s.closeWrite(c, k, &o.opened, n)
}

// parseID reads the id of an entry as Redis does. seq is the second part if the id has only the first one. With strict set, - and +
// are no ids.
func parseID(arg []byte, seq uint64, strict bool) (id stream.ID, ok bool) {
	if len(arg) > 127 {
		return id, false
	}
	arg = untilZero(arg)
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

// parseUnsigned reads a number like strtoull of C, which accepts blanks, a sign and leading zeros.
func parseUnsigned(arg []byte) (n uint64, ok bool) {
	if n, ok := ParseInt(arg); ok {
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

// parseStrictID is parseID for commands that need the id of an entry. If it is invalid, parseStrictID appends the error to the
// reply.
func parseStrictID(c *Call, arg []byte) (id stream.ID, ok bool) {
	if id, ok = parseID(arg, 0, true); !ok {
		c.Reply.Error(errStreamID)
	}
	return id, ok
}

// parseIDs appends several ids.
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

// addition has the arguments of XADD, and the first ones of XTRIM.
type addition struct {
	trim     bool
	how      stream.Trim
	limited  bool
	noCreate bool
	id       stream.ID
	auto     bool // the whole id is to be chosen
	autoSeq  bool // or only its second part
	fieldsAt int

	references stream.References
	newOption  string // the first option that level 3 lacks, or ""
	message    message
}

// parseAddition reads the arguments of XADD or XTRIM, and returns an error or "". With legacy set it knows only the options of level 3.
func parseAddition(args [][]byte, adds, legacy bool) (a addition, fault string) {
	i, chosen, ok := 2, false, false
options:
	for ; i < len(args); i++ {
		arg, more := args[i], len(args)-1-i
		if adds && string(arg) == "*" {
			a.auto = true
			break
		}
		switch references, refers := referencesOf(arg); {
		case more > 0 && (Is(arg, "maxlen") || Is(arg, "minid")):
			if a.trim {
				return a, errTwoTrims
			}
			a.trim, a.how.ByID, a.how.Nodes = true, Is(arg, "minid"), false
			if sign := string(args[i+1]); more > 1 && (sign == "~" || sign == "=") {
				a.how.Nodes = sign == "~"
				i++
			}
			i++
			if a.how.ByID {
				if a.how.ID, ok = parseID(args[i], 0, true); !ok {
					return a, errStreamID
				}
			} else if a.how.Length, ok = ParseInt(args[i]); !ok {
				return a, ErrNotInteger
			} else if a.how.Length < 0 {
				return a, errMaxLenStream
			}
		case more > 0 && Is(arg, "limit"):
			i++
			if a.how.Limit, ok = ParseInt(args[i]); !ok {
				return a, ErrNotInteger
			} else if a.how.Limit < 0 {
				return a, errLimitStream
			}
			a.limited = true
		case adds && Is(arg, "nomkstream"):
			a.noCreate = true
		case refers && !chosen && !legacy:
			a.references, chosen = references, true
			a.newOption = cmp.Or(a.newOption, [...]string{"KEEPREF", "DELREF", "ACKED"}[references])
		case adds && !legacy && (more > 0 && Is(arg, "idmpauto") || more > 1 && Is(arg, "idmp")):
			option, values := "IDMP", 2
			if Is(arg, "idmpauto") {
				option, values = "IDMPAUTO", 1
			}
			a.newOption = cmp.Or(a.newOption, option)
			if fault = a.message.parse(args[i+1:][:values]); fault != "" {
				return a, fault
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
			return a, ErrSyntax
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

// additionLevel returns the OptionLevel of XADD or XTRIM.
func additionLevel(adds bool) func([][]byte) (int, string) {
	return func(args [][]byte) (level int, option string) {
		if a, _ := parseAddition(args, adds, false); a.newOption != "" {
			return 4, a.newOption
		}
		return 0, ""
	}
}

// trimStream removes the oldest entries, and returns their number.
func (s *Space) trimStream(c *Call, o *openedStream, a *addition) int64 {
	how := a.how
	if how.Nodes && !a.limited {
		how.Limit = s.store(&c.Keys[0]).streams.Nodes.TrimLimit()
	}
	removed, lookups := o.TrimWith(how, a.references)
	if a.newOption != "" {
		s.examined(c, nodeWork+int(o.Groups)*copyWork+lookups*keyWork)
	}
	return removed
}

func runXAdd(s *Space, c *Call) {
	a, fault := parseAddition(c.Args, true, c.Marks&Legacy != 0)
	if fault != "" {
		c.Reply.Error(fault)
		return
	}
	if n := len(c.Args) - a.fieldsAt; n < 2 || n%2 == 1 {
		AppendWrongArity(c.Reply, c.Cmd)
		return
	}
	if !a.auto && !a.autoSeq && a.id == (stream.ID{}) {
		c.Reply.Error(errZeroID)
		return
	}
	k := &c.Keys[0]
	o, ok := s.openStream(c, k)
	if !ok {
		return
	}
	if !o.exists() && a.noCreate {
		c.Reply.Null()
		return
	}
	fields, m := c.Args[a.fieldsAt:], &a.message
	if m.producer != nil {
		if m.name == nil {
			m.name = stream.NameOf(fields, &s.store(k).containers.streams)
		}
		if s.repeats(c, o, m) {
			return
		}
	}
	id, fault := a.next(c, o.Last)
	if fault != "" {
		if m.producer != nil {
			s.closeUnheard(c, o, 0) // repeats may have forgotten names
		}
		c.Reply.Error(fault)
		return
	}
	if !o.exists() {
		s.createStream(k, o)
	}
	o.NodeLimit = s.store(k).streams.Nodes
	o.Add(id, fields)
	if o.Sweep(c.Now); m.producer != nil {
		o.Remember(m.producer, m.name, id)
	}
	trimmed := int64(0)
	if a.trim {
		trimmed = s.trimStream(c, o, &a)
	}
	s.closeStream(c, k, o, 1)
	if trimmed > 0 {
		s.event(c, k, EventStream, "xtrim")
	}
	appendStreamID(c.Reply, id)
}

// next returns the id of the new entry, or an error. last is the greatest id so far.
func (a *addition) next(c *Call, last stream.ID) (id stream.ID, fault string) {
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

func runXTrim(s *Space, c *Call) {
	a, fault := parseAddition(c.Args, false, c.Marks&Legacy != 0)
	if fault != "" {
		c.Reply.Error(fault)
		return
	}
	k := &c.Keys[0]
	o, ok := s.openStream(c, k)
	if !ok {
		return
	}
	removed, nodes := int64(0), o.Nodes
	if o.exists() {
		removed = s.trimStream(c, o, &a)
	}
	if removed == 0 { // the trim may have deleted an empty node, which Redis does not count as a change
		o.quiet, o.event = true, noEvent
	}
	if removed > 0 || o.Nodes < nodes {
		s.closeStream(c, k, o, int(removed))
	}
	c.Reply.Int(removed)
}

func runXDel(s *Space, c *Call) {
	k := &c.Keys[0]
	o, ok := s.openStream(c, k)
	if !ok {
		return
	}
	if !o.exists() {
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
		s.closeStream(c, k, o, deleted)
	}
	c.Reply.Int(int64(deleted))
}

func runXSetID(s *Space, c *Call) {
	id, ok := parseStrictID(c, c.Args[2])
	if !ok {
		return
	}
	added, deleted := int64(-1), stream.ID{}
	for args := c.Args[3:]; len(args) > 0; args = args[2:] {
		switch {
		case len(args) > 1 && Is(args[0], "entriesadded"):
			if added, ok = parseInteger(c, args[1]); !ok {
				return
			} else if added < 0 {
				c.Reply.Error(errAddedSign)
				return
			}
		case len(args) > 1 && Is(args[0], "maxdeletedid"):
			if deleted, ok = parseStrictID(c, args[1]); !ok {
				return
			} else if id.Less(deleted) {
				c.Reply.Error(errSetIDDeleted)
				return
			}
		default:
			c.Reply.Error(ErrSyntax)
			return
		}
	}
	k := &c.Keys[0]
	o, ok := s.openStream(c, k)
	if !ok {
		return
	}
	switch {
	case !o.exists():
		c.Reply.Error(errNoKey)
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
	s.closeStream(c, k, o, 1)
	c.Reply.OK()
}

package cache

import (
	"bytes"
	"math"

	"duva/cache/types"
	"duva/resp"
)

// SORT sorts the elements of a list, a set or a sorted set. Its options BY and GET have patterns such as weight_* or object_*->name. The
// element takes the place of the star, and the result names another key, or a field of its hash.

// sortRequest has the options of SORT.
type sortRequest struct {
	descending, alpha bool
	offset, count     int64 // LIMIT; a negative count means all
	by                []byte
	unsorted          bool // BY has no star: the elements keep their order
	get               [][]byte
	stores            bool

	lacks func(Key) bool // only in a trial: see PatternKeys
}

// parseSort reads the options. If one is wrong, it returns the error.
func parseSort(cmd *Command, args [][]byte) (r sortRequest, text string) {
	r.count = -1
	for args = args[2:]; len(args) > 0; args = args[1:] {
		switch arg, left := args[0], len(args)-1; {
		case Is(arg, "asc"):
			r.descending = false
		case Is(arg, "desc"):
			r.descending = true
		case Is(arg, "alpha"):
			r.alpha = true
		case Is(arg, "limit") && left > 1:
			var ok1, ok2 bool
			r.offset, ok1 = ParseInt(args[1])
			r.count, ok2 = ParseInt(args[2])
			if !ok1 || !ok2 {
				return r, ErrNotInteger
			}
			args = args[2:]
		case Is(arg, "store") && left > 0 && cmd.StoreAt != 0:
			r.stores = true
			args = args[1:]
		case Is(arg, "by") && left > 0:
			r.by = args[1]
			r.unsorted = r.unsorted || bytes.IndexByte(r.by, '*') < 0
			args = args[1:]
		case Is(arg, "get") && left > 0:
			r.get = append(r.get, args[1])
			args = args[1:]
		default:
			return r, ErrSyntax
		}
	}
	return r, ""
}

// Patterns returns the first option of a command with ScopePatterns that names other keys than the arguments do: "BY" or "GET". It
// returns "" if there is none.
func (c *Command) Patterns(args [][]byte) string {
	for i := 2; i < len(args)-1; i++ {
		switch option := args[i]; {
		case Is(option, "by"):
			if i++; bytes.IndexByte(args[i], '*') >= 0 {
				return "BY"
			}
		case Is(option, "get"):
			return "GET"
		case Is(option, "store"):
			i++
		case Is(option, "limit"):
			i += 2
		case !Is(option, "asc") && !Is(option, "desc") && !Is(option, "alpha"):
			return "" // a syntax error
		}
	}
	return ""
}

// ErrorOfPatterns returns the error for an option of a command in a cluster that Patterns has returned.
func ErrorOfPatterns(option string) string {
	return "ERR " + option + " option of SORT denied in Cluster mode."
}

func runSort(s *Space, c *Call) {
	r, text := parseSort(c.Cmd, c.Args)
	if text != "" {
		c.Reply.Error(text)
		return
	}
	it, found := s.lookupRead(c, &c.Keys[0])
	var list [][]byte
	if found {
		if list, text = s.sortResult(c, &r, it); text != "" {
			c.Reply.Error(text)
			return
		}
	}
	if !c.fits() {
		c.refuse()
		return
	}
	if r.stores {
		s.storeSorted(c, &c.Keys[1], list, &r)
		return
	}
	c.Reply.Array(len(list) * max(1, len(r.get)))
	p := patternLookup{s: s, c: c}
	var ahead forecast
	for i, element := range list {
		if len(r.get) == 0 && len(element) >= resp.BlobBytes {
			c.Reply.Owned(element)
		} else if len(r.get) == 0 {
			c.Reply.Bulk(element)
		} else if ahead.due(c) {
			c.Reply.Expect(p.copied(r.get, list[i:]))
		}
		for _, pattern := range r.get {
			switch value, ok := p.find(pattern, element); {
			case !ok:
				c.Reply.Null()
			case p.stays:
				c.Reply.Blob(value)
			default:
				c.Reply.Bulk(value)
			}
		}
		s.pause(c, 1+lookupWork*len(r.get))
	}
}

// sortResult returns the elements of a SORT's result in their order, or its error. They are incomplete unless the
// call still fits.
func (s *Space) sortResult(c *Call, r *sortRequest, it item) (list [][]byte, fault string) {
	if it.kind() != KindList && it.kind() != KindSet && it.kind() != KindSortedSet {
		return nil, errWrongType
	}
	kind, compressed := it.kind(), c.Marks&Scripted == 0 && it.isCompressedList() // a script has its budget
	v := s.source(c, it)
	if kind == KindSet && r.unsorted && (r.stores || c.Marks&Scripted != 0) {
		r.unsorted, r.alpha, r.by = false, true, nil // the order of the result must not depend on that of the set
	}
	from, n := r.window(v.Len())
	if first, copied := r.copies(v.Len(), from, n); compressed && !s.canDecode(c, &v, first, copied) {
		return nil, errDecoded
	}
	switch {
	case r.unsorted && kind != KindSet && r.descending:
		list = s.elements(c, kind, &v, v.Len()-1-from, n, true)
	case r.unsorted:
		list = s.elements(c, kind, &v, from, n, false)
	default:
		var ok bool
		if list = s.elements(c, kind, &v, 0, v.Len(), false); !c.takes(len(list)*orderedBytes, 0) {
			return nil, ""
		}
		if fault = s.unloadedFault(c, r, list, r.by); fault != "" {
			return nil, fault
		}
		if list, ok = s.sorted(c, r, list, from, n); !ok && c.fits() {
			return nil, "ERR One or more scores can't be converted into double"
		}
	}
	if !c.fits() {
		return nil, ""
	}
	return list, s.unloadedFault(c, r, list, r.get...)
}

// window returns the position and the number of the elements that LIMIT selects.
func (r *sortRequest) window(length int) (from, n int) {
	from = int(min(max(r.offset, 0), int64(length)))
	n = length - from
	if r.count >= 0 {
		n = int(min(int64(n), r.count))
	}
	return from, n
}

// copies returns the elements of a list that SORT copies to return n of them from a position on.
func (r *sortRequest) copies(length, from, n int) (rank, count int) {
	switch {
	case !r.unsorted:
		return 0, length
	case r.descending:
		return length - from - n, n
	}
	return from, n
}

// The working memory of SORT for an element, beside its bytes.
const (
	listedBytes  = 24        // in a list of elements or of weights
	orderedBytes = 2*16 + 24 // in an order, and in the sorted list
)

// elements returns n elements of a container from a rank on, or backwards from it.
func (s *Space) elements(c *Call, kind Kind, v *types.Container, rank, n int, back bool) [][]byte {
	if !c.takes(n*listedBytes, 0) {
		return nil
	}
	list := make([][]byte, 0, n)
	var copies keeper
	add := func(e []byte) bool {
		list = append(list, copies.keep(e))
		return c.takes(len(e), 0)
	}
	const part = 1 << 10
	for done := 0; done < n && c.fits(); done += part {
		from, count := rank+done, min(part, n-done)
		if back {
			from = rank - done
		}
		switch kind {
		case KindList:
			v.AsList().Each(from, count, back, add)
		case KindSet:
			v.AsSet().Each(from, count, add)
		case KindSortedSet:
			v.AsSortedSet().Each(from, count, back, func(member []byte, _ float64) bool { return add(member) })
		}
		s.pause(c, part)
	}
	return list
}

// sorted returns n of the sorted elements from a position on. ok is false if one of the values by which to sort should be a number but
// is not, or if these values exceed the bound of the call.
func (s *Space) sorted(c *Call, r *sortRequest, list [][]byte, from, n int) (part [][]byte, ok bool) {
	o := s.beginOrder(c, len(list))
	o.tie = func(a, b uint32) int { return bytes.Compare(list[a], list[b]) }
	p := patternLookup{s: s, c: c, peeks: r.lacks != nil}
	var weights [][]byte // for ALPHA and BY
	var copies keeper
	ok = true
	for _, element := range list {
		weight, found, work := element, true, 1
		if r.by != nil {
			weight, found = p.find(r.by, element)
			work = lookupWork
		}
		switch {
		case r.alpha && r.by != nil && !c.takes(2*listedBytes+len(weight), 0):
			return nil, false
		case r.alpha:
			if r.by != nil && found {
				weight = copies.keep(weight)
			}
			if r.by != nil {
				weights = append(weights, weight)
			}
			o.add(textKey(weight))
		case !found:
			o.add(numberKey(0))
		default:
			score, valid := parseWeight(weight)
			ok = ok && valid
			o.add(numberKey(score))
		}
		s.pause(c, work)
	}
	if weights != nil {
		o.tie = func(a, b uint32) int { return compareWeights(weights[a], weights[b]) }
	}
	if r.descending {
		o.reverse()
	}
	switch {
	case !ok || n == 0:
		return nil, ok
	case r.by != nil && n < len(list):
		o.sortPart(from, from+n-1)
	default:
		o.sort()
	}
	part = make([][]byte, n)
	for i := range part {
		part[i] = list[o.list[from+i].at]
		s.pause(c, 1)
	}
	return part, true
}

// compareWeights compares the values of two keys. Those that do not exist, which are nil, come first.
func compareWeights(a, b []byte) int {
	switch {
	case a == nil && b == nil:
		return 0
	case a == nil:
		return -1
	case b == nil:
		return 1
	}
	return bytes.Compare(a, b)
}

// parseWeight reads a number like strtod in C: there may be blanks before it, and a zero byte ends it. No text is 0.
func parseWeight(b []byte) (weight float64, ok bool) {
	if weight, ok = parseShort(b); ok {
		return weight, true
	}
	b = untilZero(b)
	if len(b) == 0 {
		return 0, true
	}
	return parseScore(bytes.TrimLeft(b, " \t\n\v\f\r"))
}

// storeSorted replaces the value of a key by a list of the elements, or of the values that GET returns for them.
func (s *Space) storeSorted(c *Call, k *Key, list [][]byte, r *sortRequest) {
	v := s.store(k).containers.begin(nil)
	l := v.AsList()
	p := patternLookup{s: s, c: c}
	add := func(e []byte) bool {
		fits := c.takes(0, elementBytes[KindList]+len(e))
		if fits {
			l.Append(e)
		}
		return fits
	}
	left := int64(math.MaxInt64) // below budgetLevel, only the values of GET have a bound
	if c.Bound != 0 && c.Below(budgetLevel) {
		left = c.Bound.Bytes()
	}
	for _, element := range list {
		fits := len(r.get) > 0 || add(element)
		for i := 0; i < len(r.get) && fits; i++ {
			value, _ := p.find(r.get[i], element)
			left -= argumentOverhead + int64(len(value))
			fits = left >= 0 && add(value)
		}
		if !fits {
			l.Clear()
			c.refuse()
			return
		}
		l.Rest(1 + lookupWork*len(r.get))
	}
	s.replace(c, k, KindList, &l.Container, false)
	c.Reply.Int(int64(l.Len()))
}

// lookupWork is the number of elements that can be read while patternLookup finds a value.
const lookupWork = 5

// patternLookup returns values of the keys that patterns name.
type patternLookup struct {
	s      *Space
	c      *Call
	name   []byte
	digits [32]byte
	stays  bool // the last value never changes
	peeks  bool // lookups change no counters and cause no events
}

// cutPattern divides a pattern of the form prefix*suffix->field. names is false if it has no star.
func cutPattern(pattern []byte) (prefix, suffix, field []byte, names bool) {
	prefix, suffix, names = bytes.Cut(pattern, []byte("*"))
	if arrow := bytes.Index(suffix, []byte("->")); arrow >= 0 && arrow+2 < len(suffix) {
		suffix, field = suffix[:arrow], suffix[arrow+2:]
	}
	return prefix, suffix, field, names
}

// key returns the key for an element. It is valid until the next call.
func (p *patternLookup) key(prefix, element, suffix []byte) Key {
	p.name = append(append(append(p.name[:0], prefix...), element...), suffix...)
	k := p.s.layout.Key(p.name)
	if j := p.c.Job; j != nil {
		j.name(k.Hash)
	}
	return k
}

// find returns the value for a pattern and an element. The value is valid until the next call.
func (p *patternLookup) find(pattern, element []byte) (value []byte, ok bool) {
	p.stays = len(pattern) == 1 && pattern[0] == '#'
	if p.stays {
		return element, true
	}
	prefix, suffix, field, names := cutPattern(pattern)
	if !names {
		return nil, false
	}
	k := p.key(prefix, element, suffix)
	missed, lookup := p.c.missed, p.s.lookupRead // missed says whether the call has missed a key of its arguments
	if holder := p.s.holder(p.c, &k); p.peeks || holder != p.s {
		lookup = holder.find
	}
	it, found := lookup(p.c, &k)
	p.c.missed = missed
	p.c.reliesOn(it)
	switch {
	case !found:
	case field != nil && it.kind().named() == KindHash:
		return it.field(p.c, field)
	case field == nil && it.kind() == KindString:
		if value = it.shared(); value != nil {
			p.stays = true
			return value, true
		}
		return it.bytes(&p.digits), true
	}
	return nil, false
}

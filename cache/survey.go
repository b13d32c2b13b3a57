package cache

import (
	"bytes"
	"cmp"
	"slices"

	"duva/cache/module"
	"duva/cache/stream/streamcmd"
	"duva/resp"
)

// survey adds up the memory of all keys of a database for MEMORY SURVEY. It is part of a Walk, so other commands run between its
// slices.
type survey struct {
	home     bool // only the keys that spread-keys does not name count, but those of all databases
	all      surveyed
	types    []surveyed // by typeNumber
	prefixes map[string]*surveyed
	rest     surveyed // keys whose prefix found no room in prefixes
	largest  ranking
	longest  ranking // of the containers
}

// surveyed has the sums of some keys.
type surveyed struct{ keys, bytes, elements int64 }

func (s *surveyed) add(bytes, elements int64) {
	s.keys++
	s.bytes += bytes
	s.elements += elements
}

// Limits of a survey. They bound its memory to some 2 MB.
const (
	surveyTop      = 50      // keys in a ranking, and prefixes in the reply
	surveyPrefixes = 10_000  // further ones are added up in rest
	surveyPrefix   = 64      // bytes of a prefix; keys with a longer one are added to rest
	surveyKey      = 1 << 10 // bytes of a key in the reply; the end of a longer one is left out
)

const errNoHome = "ERR there is no home: the node must belong to a cluster, and spread-keys must name only some keys"

// WalkSurvey starts MEMORY SURVEY [HOME].
func WalkSurvey(l *Layout, c *Call) *Walk {
	w := newWalk(l, c)
	w.survey = &survey{types: make([]surveyed, typeCount()), prefixes: map[string]*surveyed{}}
	switch {
	case len(c.Args) <= 2:
	case len(c.Args) > 3 || !Is(c.Args[2], "home"):
		return w.fail(ErrSyntax)
	case !l.HasHome():
		return w.fail(errNoHome)
	default:
		w.survey.home, w.db, w.end = true, 0, homeSlot+1
	}
	return w
}

// add adds an item, and returns its cost in the unit of sliceWork. The prefix of its key ends before the first colon.
func (s *survey) add(key []byte, it item) (work int) {
	size, elements := int64(it.memory()), int64(1)
	work = 1
	if it.hasElements() {
		v := it.container()
		work += v.Len() >> 12 // it.memory visits each leaf
		if it.kind() == KindStream {
			elements = streamcmd.Entries(&v)
		} else {
			elements = int64(it.row().len(&v))
		}
		s.longest.add(key, it, elements, size, elements)
	}
	s.all.add(size, elements)
	s.types[it.typeNumber()].add(size, elements)
	s.largest.add(key, it, size, size, elements)
	end := bytes.IndexByte(key[:min(len(key), surveyPrefix+1)], ':')
	if end < 0 {
		s.rest.add(size, elements)
		return work
	}
	p := s.prefixes[string(key[:end])]
	if p == nil {
		if p = &s.rest; len(s.prefixes) < surveyPrefixes {
			p = new(surveyed)
			s.prefixes[string(key[:end])] = p
		}
	}
	p.add(size, elements)
	return work
}

// ranking has the keys with the highest ranks, in any order.
type ranking struct {
	keys  []ranked
	least int // the index of the lowest rank, if there are surveyTop keys
}

type ranked struct {
	key             string
	kind            typeNumber
	rank            int64
	bytes, elements int64
}

func (r *ranking) add(key []byte, it item, rank, size, elements int64) {
	full := len(r.keys) == surveyTop
	if full && rank <= r.keys[r.least].rank {
		return // nearly always
	}
	k := ranked{key: string(key[:min(len(key), surveyKey)]), kind: it.typeNumber(), rank: rank, bytes: size, elements: elements}
	if full {
		r.keys[r.least] = k
	} else {
		r.keys = append(r.keys, k)
	}
	for i := range r.keys {
		if r.keys[i].rank < r.keys[r.least].rank {
			r.least = i
		}
	}
}

// append appends the reply.
func (s *survey) append(r *resp.Reply) {
	r.Map(7)
	module.AppendIntField(r, "keys", s.all.keys)
	module.AppendIntField(r, "bytes", s.all.bytes)
	r.BulkString("types")
	kindsUsed := 0
	for _, t := range s.types {
		kindsUsed += min(1, int(t.keys))
	}
	r.Array(kindsUsed)
	for kind, t := range s.types {
		if t.keys > 0 {
			t.append(r, "type", typeNumber(kind).name())
		}
	}
	s.appendPrefixes(r)
	r.BulkString("largest")
	s.largest.append(r)
	r.BulkString("longest")
	s.longest.append(r)
}

// appendPrefixes appends the prefixes whose keys use most memory, and the sum of all other keys.
func (s *survey) appendPrefixes(r *resp.Reply) {
	type named struct {
		name string
		*surveyed
	}
	list := make([]named, 0, len(s.prefixes))
	for name, p := range s.prefixes {
		list = append(list, named{name, p})
	}
	slices.SortFunc(list, func(x, y named) int { return cmp.Or(cmp.Compare(y.bytes, x.bytes), cmp.Compare(x.name, y.name)) })
	other := s.rest
	for _, p := range list[min(surveyTop, len(list)):] {
		other.keys, other.bytes, other.elements = other.keys+p.keys, other.bytes+p.bytes, other.elements+p.elements
	}
	list = list[:min(surveyTop, len(list))]
	r.BulkString("prefixes")
	r.Array(len(list))
	for _, p := range list {
		p.append(r, "prefix", p.name)
	}
	r.BulkString("others")
	other.append(r, "prefix", "")
}

func (s *surveyed) append(r *resp.Reply, label, name string) {
	r.Map(4)
	appendTextField(r, label, name)
	module.AppendIntField(r, "keys", s.keys)
	module.AppendIntField(r, "bytes", s.bytes)
	module.AppendIntField(r, "elements", s.elements)
}

func (r *ranking) append(to *resp.Reply) {
	slices.SortFunc(r.keys, func(x, y ranked) int { return cmp.Or(cmp.Compare(y.rank, x.rank), cmp.Compare(x.key, y.key)) })
	to.Array(len(r.keys))
	for _, k := range r.keys {
		to.Map(4)
		appendTextField(to, "key", k.key)
		appendTextField(to, "type", k.kind.name())
		module.AppendIntField(to, "bytes", k.bytes)
		module.AppendIntField(to, "elements", k.elements)
	}
}

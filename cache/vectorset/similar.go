package vectorset

import (
	"math"
	"slices"

	"duva/cache/module"
	"duva/cache/vector"
	"duva/cache/vectorset/filter"
	"duva/resp"
)

// Defaults of VSIM.
const (
	defaultCount  = 10
	defaultEffort = 100

	filterEffortPerMatch = 100 // times COUNT is Redis's default for FILTER-EF
)

// listing says how to reply with the matches of a search.
type listing struct {
	scores, attributes bool

	// links selects the form of VLINKS: one level of a graph, which omits the element in slot itself.
	links bool
	slot  uint32

	// filter, if not nil, is applied after the search, and the first count matches that pass it are listed.
	filter *filter.Filter
	count  int
}

// limitFilter obeys a FILTER-EF that asks for less effort than Redis's default: the filter then sees only that many of
// the nearest elements. Any other search continues until it has enough matches.
func (l *listing) limitFilter(c *criteria) {
	if c.filter != nil && !c.exact && c.filterEffort > 0 && c.filterEffort/filterEffortPerMatch < c.count {
		l.filter, l.count = c.filter, c.count
		c.filter, c.count = nil, c.filterEffort
	}
}

// Similar implements VSIM.
func Similar(c *module.MapCall) {
	v, s, ok := openKey(c)
	if !ok {
		return
	}
	if s.count == 0 {
		c.Reply.Array(0)
		return
	}
	components, options, text := s.readQuery(c.Args[2:], c.Scratch())
	var l listing
	wanted := criteria{count: defaultCount, radius: 2, effort: defaultEffort}
	if text == "" {
		text = parseOptions(options, &wanted, &l)
	}
	if text != "" {
		c.Reply.Error(text)
		return
	}
	l.limitFilter(&wanted)
	q := beginSearch(c, v, s)
	if !s.encode(q.probe.from, components) {
		c.Reply.Error(errNorm)
		return
	}
	c.Pause(s.dim/16 + len(c.Args) + s.projectionWork())
	q.start(wanted)
	l.run(c, v, q)
}

// readQuery returns the vector at the start of args in the set's dimensions, and the arguments after it. Its last result
// is an error reply, or "".
func (s *set) readQuery(args [][]byte, buffer *[]byte) (components []float32, rest [][]byte, text string) {
	if module.Is(args[0], "ele") {
		slot, found := s.find(args[1])
		if !found {
			return nil, nil, "ERR element not found in set"
		}
		components = floats(reserve(buffer, 4*s.dim))
		s.decode(components, s.record(slot))
		return components, args[2:], ""
	}
	a, rest, ok := cutVector(args)
	if ok {
		components, ok = a.read(buffer)
	}
	switch {
	case !ok:
		return nil, nil, errVector
	case a.dim == s.dim:
		return components, rest, ""
	case a.dim == s.inputDim:
		return s.project(floats(reserve(buffer, 4*s.projectionRoom())), components), rest, ""
	case s.inputDim > 0:
		return nil, nil, inputDimensionError(a.dim, s.inputDim)
	}
	return nil, nil, dimensionError(a.dim, s.dim)
}

// parseOptions returns an error reply, or "".
func parseOptions(args [][]byte, wanted *criteria, l *listing) string {
	for ; len(args) > 0; args = args[1:] {
		switch option := args[0]; {
		case module.Is(option, "withscores"):
			l.scores = true
		case module.Is(option, "withattribs"):
			l.attributes = true
		case module.Is(option, "truth"):
			wanted.exact = true
		case module.Is(option, "nothread"):
		case len(args) == 1:
			return errOption
		default:
			args = args[1:]
			if text := wanted.set(option, args[0]); text != "" {
				return text
			}
		}
	}
	return ""
}

const errOption = "ERR syntax error in VSIM command"

// set applies an option that has a value. It returns an error reply, or "".
func (c *criteria) set(option, value []byte) string {
	var ok bool
	switch {
	case module.Is(option, "count"):
		if c.count, ok = parsePositive(value); !ok {
			return "ERR invalid COUNT"
		}
	case module.Is(option, "epsilon"):
		epsilon, ok := module.ParseFloat(value)
		if !ok || epsilon <= 0 {
			return "ERR invalid EPSILON"
		}
		c.radius = 2 * float32(math.Min(epsilon, 1))
	case module.Is(option, "ef"):
		if c.effort, ok = parseBetween(value, 1, maxEF); !ok {
			return errEF
		}
	case module.Is(option, "filter-ef"):
		if c.filterEffort, ok = parsePositive(value); !ok {
			return "ERR invalid FILTER-EF"
		}
	case module.Is(option, "filter"):
		var err error
		if c.filter, err = filter.Compile(value); err != nil {
			return "ERR " + err.Error()
		}
	default:
		return errOption
	}
	return ""
}

// Links implements VLINKS. There is no graph, so it replies with the M nearest neighbors, to which Redis links a new
// element.
func Links(c *module.MapCall) {
	scores := len(c.Args) == 4 && module.Is(c.Args[3], "withscores")
	if len(c.Args) > 3 && !scores {
		c.WrongArity("vlinks")
		return
	}
	v, s, ok := openKey(c)
	if !ok {
		return
	}
	slot, found := s.find(c.Args[2])
	if !found {
		c.Reply.Null()
		return
	}
	q := beginSearch(c, v, s)
	copy(q.probe.from, s.record(slot))
	q.start(criteria{count: s.hnswM + 1, radius: 2, effort: defaultEffort})
	listing{scores: scores, links: true, slot: uint32(slot)}.run(c, v, q)
}

// beginSearch returns a search that uses the set's index, unless all replicas must get the same reply.
func beginSearch(c *module.MapCall, v module.MapValue, s set) *search {
	if c.Scripted() {
		return newSearch(s, nil)
	}
	return newSearch(s, indexOf(v, &s.header))
}

// directWork is how long a search runs before it continues in time slices. It suffices for most indexed searches.
const directWork = 4 * module.SliceWork

// run completes a search and replies with its matches.
func (l listing) run(c *module.MapCall, v module.MapValue, q *search) {
	work := 0
	for q.phase != done && work < directWork {
		work += q.step()
	}
	if c.Pause(work); q.phase == done && len(q.best) <= maxReused && l.filter == nil {
		l.reply(c.Reply, q, c.Pause)
		return
	}
	v.Scan(func(scan *module.Scan) {
		for q.set.m = scan.Map; q.phase != done; {
			scan.Pause(q.step())
		}
		l.reply(scan.Reply, q, scan.Send)
	})
}

func (l listing) reply(r *resp.Reply, q *search, pause module.Pause) {
	matches := q.best
	if l.links {
		r.Array(1)
		matches = slices.DeleteFunc(matches, func(m vector.Match) bool { return m.ID == l.slot })
		matches = matches[:min(len(matches), q.count-1)]
	}
	if l.filter != nil {
		q.filter = l.filter
		matches = slices.DeleteFunc(matches, func(m vector.Match) bool {
			q.work = 0
			passes := q.accepts(m.ID)
			pause(q.work)
			return !passes
		})
		matches = matches[:min(len(matches), l.count)]
	}
	both := l.scores && l.attributes
	switch {
	case both && r.Proto != 3:
		r.Array(3 * len(matches))
	case l.scores || l.attributes:
		r.Map(len(matches))
	default:
		r.Array(len(matches))
	}
	for _, m := range matches {
		name, attributes := q.set.element(int(m.ID))
		copied := len(name)
		if r.Bulk(name); both && r.Proto == 3 {
			r.Array(2)
		}
		if l.scores {
			r.Double(1 - float64(m.Distance)/2)
		}
		if l.attributes {
			replyAttributes(r, attributes)
			copied += len(attributes)
		}
		pause(2*lookupWork + copied/bytesPerWork)
	}
	q.release()
}

package cache

import (
	"errors"
	"slices"
	"strings"

	"duva/cache/module"
	"duva/cache/timeseries"
	"duva/cache/timeseries/labelindex"
	"duva/cache/timeseries/labelquery"
	"duva/cache/types"
)

// A label query reads all shards of its Space. If it does less than jobFrom of work, it sees them at one instant.
// Otherwise it continues as a Job that no write restarts. It then covers the series that matched when it began and
// still do when their turn comes, and sees each of them at one instant.

const (
	labelOptions    = " [WITHLABELS|SELECTED_LABELS label [label ...]]"
	labelFilters    = " FILTER filter [filter ...]"
	labelRanges     = seriesRange + labelOptions + labelFilters + " [GROUPBY label REDUCE reducer]"
	perMatch        = "O(N) where N is the number of matching series"
	perMatchedRange = "O(N*M) where N is the number of matching series and M the number of samples in the range"
)

var labelCommands = []Command{
	labelRow(Command{Name: "ts.mget", Syntax: "[LATEST]" + labelOptions + labelFilters, Since: "1.0.0",
		Complexity: perMatch, Summary: "Returns the newest sample of each time series whose labels match"}),
	labelRow(Command{Name: "ts.mrange", Syntax: labelRanges, Arity: -4, Since: "1.0.0", Complexity: perMatchedRange,
		Summary: "Returns a range of samples from each time series whose labels match"}),
	labelRow(Command{Name: "ts.mrevrange", Syntax: labelRanges, Arity: -4, Since: "1.4.0", Complexity: perMatchedRange,
		Summary: "Returns a range of samples, newest first, from each time series whose labels match"}),
	labelRow(Command{Name: "ts.queryindex", Syntax: "filter [filter ...]", Since: "1.0.0",
		Complexity: perMatch, Summary: "Returns the keys of the time series whose labels match"}),
}

// labelRow completes the definition of a label query.
func labelRow(row Command) Command {
	row.Flags, row.Traits, row.Scope = ReadOnly, QueriesLabels, ScopeAll
	row.Run = func(s *Space, c *Call) { runLabelQuery(s, c, nil) }
	return row
}

// LimitedTo returns the definition of a label query for a user who may read only some keys. A nil predicate allows all.
func (c *Command) LimitedTo(readable func(key []byte) bool) *Command {
	if readable == nil {
		return c
	}
	row := *c
	row.Run = func(s *Space, c *Call) { runLabelQuery(s, c, readable) }
	return &row
}

// briefCandidates is the most candidates for which a query first tries to finish without a Job, which would cost it a
// coroutine and a reply buffer of its own.
const briefCandidates = 128

func runLabelQuery(s *Space, c *Call, readable func(key []byte) bool) {
	var q *LabelQuery
	done, visiting := 0, true
	q, err := NewLabelQuery(c, readable, func(work int) {
		s.examined(c, work*copyWork)
		switch done += work; {
		case done <= jobFrom>>s.halvings:
		case visiting && s.takesLong(c, jobFrom):
			q.Fail("the query runs again as a job")
		default:
			s.pause(c, work)
		}
	})
	if err != nil {
		c.Reply.Error(err.Error())
		return
	}
	if c.Marks&Scripted == 0 && s.stores[0].exports != nil {
		q.DrawFrom(s.LabelMemory())
		defer q.Release()
	} else if bound, spare := c.budget(); bound != 0 { // unlike the free memory, this is the same on all replicas
		q.FitInto(bound.Bytes() + spareOf(spare))
	}
	candidates := q.query.Candidates(labelIndexes(s.eachHome, c.DB), s.layout.hashLabel)
	if len(candidates) > briefCandidates && s.takesLong(c, jobFrom) {
		return
	}
	if c.Marks&Scripted != 0 { // the order differs between replicas, but it decides the work, and which error comes first
		slices.SortFunc(candidates, func(a, b *labelindex.Entry) int { return strings.Compare(a.Key, b.Key) })
	}
	q.visitAll(s, candidates)
	if visiting = false; !c.long {
		q.Reply(c.Reply)
	}
}

// LabelMemory returns the memory that all label queries share with the exports; see LimitExports. It is safe for
// concurrent use.
func (s *Space) LabelMemory() labelquery.Memory { return labelMemory{s.stores[0].exports} }

type labelMemory struct{ exports *ExportMemory }

func (m labelMemory) Reserve(bytes int64) bool { return m.exports.reserve(bytes) }
func (m labelMemory) Release(bytes int64)      { m.exports.release(bytes) }

// LabelQuery is a running TS.QUERYINDEX, TS.MGET, TS.MRANGE or TS.MREVRANGE. A sharded cluster runs one for each shard
// actor, and merges their results.
type LabelQuery struct {
	*labelquery.Result
	query    *labelquery.Query
	call     *Call
	readable func(key []byte) bool
	match    labelMatch
}

// NewLabelQuery parses the command of a call, which must stay valid while the query runs. readable is as in LimitedTo.
// An error's message is the reply to send.
func NewLabelQuery(c *Call, readable func(key []byte) bool, pause module.Pause) (*LabelQuery, error) {
	query, fault := labelquery.Parse(c.Cmd.Name, c.Args)
	if fault != "" {
		return nil, errors.New(fault)
	}
	result := labelquery.NewResult(query, c.Reply.Proto, pause)
	return &LabelQuery{Result: result, query: query, call: c, readable: readable}, nil
}

// Scan adds the matching series of some shards, which s must contain. The caller must hold their owners, except while
// the query is paused.
func (q *LabelQuery) Scan(s *Space, shards []int) {
	homes := func(yield func(*shard) bool) {
		for _, number := range shards {
			for _, home := range s.covering(number).homes {
				if !yield(home) {
					return
				}
			}
		}
	}
	q.visitAll(s, q.query.Candidates(labelIndexes(homes, q.call.DB), s.layout.hashLabel))
}

const errUnreadable = "NOPERM TSDB: current user doesn't have read permission to one or more keys that match the " +
	"specified filter"

func (q *LabelQuery) visitAll(s *Space, candidates []*labelindex.Entry) {
	m := &q.match
	m.s, m.c = s, q.call
	defer m.abandonView() // a job may be unwound by any goroutine
	for some := range slices.Chunk(candidates, stageKeys) {
		if q.Pause(len(some) * q.query.CandidateWork()); q.Fault() != "" {
			return
		}
		m.warmed += labelindex.Warm(some)
		some = slices.DeleteFunc(some, func(e *labelindex.Entry) bool { return !q.query.MayMatch(e) })
		if len(some) > 1 {
			m.stage(some)
		}
		for _, e := range some {
			if q.Fault() == "" && m.find(e.Key) && q.query.Matches(m.series.Labels()) {
				q.visit(m)
			}
		}
	}
}

// visit adds a series that matches, if the user may read it.
func (q *LabelQuery) visit(m *labelMatch) {
	switch listsKeys := q.query.Kind == labelquery.Keys; {
	case q.readable == nil || q.readable(m.key.Bytes):
		if !listsKeys {
			m.touch()
		}
		q.Add(m)
		m.releaseView()
	case !listsKeys:
		q.Fail(errUnreadable)
	}
}

// labelMatch implements labelquery.Match for one series at a time.
type labelMatch struct {
	s *Space
	c *Call

	key    Key
	it     item
	stored types.Container
	series timeseries.Series
	view   *Remainder // holds the pinned series, so that Space.Free can release it; may be nil

	warmed uint32 // keeps the compiler from removing reads
}

// stage brings up to stageKeys series into the processor's cache, one step at a time for all of them: see stage.go.
func (m *labelMatch) stage(entries []*labelindex.Entry) {
	var w *stages
	for _, e := range entries {
		if m.setKey(e.Key); w == nil {
			w = &m.s.store(&m.key).stages
		}
		w.addKey(m.s, m.c.DB, &m.key)
	}
	for i := range w.n {
		w.keys[i].flags = Module // so that walk also reads their heads
	}
	w.walk()
}

func (m *labelMatch) setKey(key string) { m.s.layout.SetKey(&m.key, append(m.key.Bytes[:0], key...)) }

// find looks up a key, and reports whether it is a time series.
func (m *labelMatch) find(key string) (ok bool) {
	m.setKey(key)
	m.it, _ = m.s.find(m.c, &m.key)
	m.series, ok = m.it.series(&m.stored)
	return ok
}

// touch records an access to the series, as a read of its key does.
func (m *labelMatch) touch() {
	if m.it.d.st.reads.bytes != nil {
		m.it.lookAlone(m.c, m.key.Bytes)
	} else {
		m.it.look(m.c)
	}
}

func (m *labelMatch) Key() []byte               { return m.key.Bytes }
func (m *labelMatch) Series() timeseries.Series { return m.series }

func (m *labelMatch) Pin() {
	if m.view == nil {
		in := m.it.d.st.containers
		m.view = &Remainder{from: in, view: in.pin(&m.stored)}
		in.remainders = append(in.remainders, m.view)
		m.stored = m.view.view // m.series refers to this field
	}
}

func (m *labelMatch) releaseView() {
	if m.view != nil {
		m.view.release()
		m.view = nil
	}
}

func (m *labelMatch) abandonView() {
	if m.view != nil {
		m.view.Abandon()
	}
}

func (m *labelMatch) OpenBucket() *timeseries.Sample {
	name, ok := m.series.Source()
	if !ok {
		return nil
	}
	var v types.Container
	k := m.s.layout.Key(name)
	if source, ok := m.s.findLinked(m.c, &m.key, &k).series(&v); ok {
		if sample, ok := source.OpenBucket(m.key.Bytes); ok {
			return &sample
		}
	}
	return nil
}

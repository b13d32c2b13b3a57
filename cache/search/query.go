package search

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"duva/cache/search/aggregate"
	"duva/resp"
)

// command is a parsed FT.SEARCH, FT.INFO, FT.TAGVALS, FT.AGGREGATE, FT.HYBRID, FT.EXPLAIN or FT.PROFILE
// command.
type command struct {
	requests []*request // the searches to run
	table    *table     // nil for FT.SEARCH and FT.INFO
	fusion   *fusion    // nil except for FT.HYBRID
	cursor   *Cursor    // nil without WITHCURSOR
	explains explanation
}

func parseCommand(d *Definition, args [][]byte) (*command, error) {
	q, a := newRequest(d), &arguments{rest: args[min(2, len(args)):]}
	c := &command{requests: []*request{q}}
	switch name := (arguments{rest: args}); {
	case name.take("FT.INFO"):
		q.info, q.limit = true, 0
	case name.take("FT.AGGREGATE"):
		c.parseAggregate(a, q)
	case name.take("FT.HYBRID"):
		c.parseHybrid(a, q)
	case name.take("FT.TAGVALS"):
		c.parseTagValues(a, q)
	case name.take("FT.EXPLAIN"):
		c.parseExplain(a, q, asText)
	case name.take("FT.EXPLAINCLI"):
		c.parseExplain(a, q, asLines)
	case name.take("FT.PROFILE"):
		c.parseProfile(a, q)
	default:
		q.parseSearch(a)
	}
	for _, q := range c.requests {
		q.planScores(a)
		q.parameters = nil
		// Release 0.3.0 does not split Chinese text into characters, so it would compute different scores. Marking the
		// request as revised keeps such nodes from running it; see Round.
		q.revised = q.revised || d.isChinese() && (q.ranked || q.surveyed)
	}
	return c, a.err
}

// Round tells the shards which part of a command to run. It may be sent between nodes, and is encoded as:
//
//	request index, 1 for a survey or 0 for a search, then for a search the statistics as float64
//
// A survey collects the statistics for scoring before the search runs.
//
// Each node parses the command independently. A request is called revised if release 0.3.0 might answer it differently.
// The rounds of such a request start with revisedMark, so that during a rolling upgrade it fails instead of mixing the
// two behaviors.
type Round []byte

// revisedMark is not a valid request index, so earlier releases reject it.
const revisedMark = 0x7f

// cutMark returns the round without revisedMark, and reports whether the mark was present.
func (r Round) cutMark() (Round, bool) { return bytes.CutPrefix(r, []byte{revisedMark}) }

// Query runs a command in rounds. In each round, every shard runs a [Search] and the Query merges the results.
type Query struct {
	// Parsed and Searched are the times since the start of the command at which NewQuery returned and the last round
	// ended. The caller sets them, and FT.PROFILE reports them.
	Parsed, Searched time.Duration

	command  *command
	round    Round
	searches []*Search // one per request begun so far; the last one merges the current round
	pipeline *aggregate.Pipeline
	next     func() *aggregate.Row // feeds the pipeline
	rows     *Cursor               // the pipeline's result
}

// NewQuery parses a whole command, and begins its first round. It keeps no reference to args. The error is an
// [Error].
func NewQuery(d *Definition, args [][]byte) (*Query, error) {
	c, err := parseCommand(d, args)
	if err != nil {
		return nil, err
	}
	q := &Query{command: c}
	q.begin(0, nil)
	return q, nil
}

// begin starts a round for the request with the given index. counts is the result of the request's survey, or nil if
// the survey has not run.
func (q *Query) begin(number int, counts []int) {
	s := &Search{q: q.command.requests[number]}
	q.searches = append(q.searches[:number], s)
	switch {
	case s.q.surveyed && counts == nil:
		s.beginSurvey()
		q.round = Round{byte(number), 1}
	default:
		st := s.q.statistics(counts)
		q.round = appendFloat(Round{byte(number), 0}, st.meanLength)
		for _, idf := range st.idf {
			q.round = appendFloat(q.round, idf)
		}
	}
	if s.q.revised {
		q.round = slices.Insert(q.round, 0, revisedMark)
	}
}

func (s *Search) beginSurvey() {
	s.survey, s.result.counts = new(survey), make([]int, termCounts+len(s.q.scored))
}

// join prepares s to run a round, and reports whether the round is valid for c.
func (s *Search) join(c *command, round Round) bool {
	d := decoder{Rest: round}
	s.q = c.requests[d.UpTo(uint64(len(c.requests)-1))]
	if d.UpTo(1) == 1 {
		s.beginSurvey()
	} else {
		s.statistics = statistics{d.float(), make([]float64, len(s.q.scored))}
		for i := range s.statistics.idf {
			s.statistics.idf[i] = d.float()
		}
	}
	return d.Done()
}

// ErrTimeout starts with the same words as the error in Redis.
const ErrTimeout Error = "Timeout limit was reached: narrow the query, or raise its TIMEOUT or search-timeout"

// Timeout returns how long the query may run, or 0 if there is no limit. usual is the limit in milliseconds for a query
// without the TIMEOUT option. FT.INFO has no limit, because clients use it to wait until an index is built.
func (q *Query) Timeout(usual int64) time.Duration {
	const longest = 1 << 40 // milliseconds; sums of durations do not overflow
	switch first := q.command.requests[0]; {
	case first.info:
		return 0
	case first.timeout != none:
		usual = int64(first.timeout)
	}
	return time.Duration(min(usual, longest)) * time.Millisecond
}

// HasRounds reports whether the query needs the shards. If not, it can be finished at once.
func (q *Query) HasRounds() bool { return q.command.explains == unexplained }

// Round returns the current round. The bytes are immutable, so other goroutines may read them.
func (q *Query) Round() Round { return q.round }

func (q *Query) current() *Search { return q.searches[len(q.searches)-1] }

// Merge is like [Search.Merge] for the current round, but retains partial, because copying many rows would delay other
// clients.
func (q *Query) Merge(partial []byte) { q.current().adopt(partial) }

// Outdated reports whether the query failed because some shard no longer has the index definition.
func (q *Query) Outdated() bool { return q.current().result.err == ErrUnknownIndex }

// Next ends the current round, once the results of all shards have been merged. It reports whether another round has
// begun.
func (q *Query) Next() bool {
	s, number := q.current(), len(q.searches)-1
	s.normalize()
	switch {
	case s.result.err != "":
		return false
	case s.survey != nil:
		q.begin(number, s.result.counts)
	case number+1 < len(q.command.requests):
		q.begin(number+1, nil)
	default:
		return false
	}
	return true
}

// normalize divides the scores by the highest one if the scorer is BM25STD.NORM.
func (s *Search) normalize() {
	if s.q.scorer != bm25Norm {
		return
	}
	best, hits := 0.0, s.result.hits
	for i := range hits {
		best = max(best, hits[i].score)
	}
	for i := 0; i < len(hits) && best > 0; i++ {
		hits[i].score /= best
	}
}

// Finish runs the aggregation steps that follow the last round for one time slice, and reports whether the reply is
// ready.
func (q *Query) Finish() (done bool) {
	s, t := q.current(), q.command.table
	if t == nil || s.result.err != "" {
		return true
	}
	if q.pipeline == nil {
		q.pipeline, q.next = aggregate.New(t.steps), q.source()
	}
	if !q.pipeline.Advance(SliceWork, q.next) {
		return false
	}
	rows, total, err := q.pipeline.Result()
	switch {
	case err != nil:
		s.Fail(Error("ERR " + err.Error()))
	case len(rows) > maxHits && q.command.cursor == nil && !s.q.listsTags:
		s.Fail(Error(fmt.Sprintf("ERR the reply has more than %d rows: add LIMIT or WITHCURSOR", maxHits)))
	case q.command.fusion == nil && s.q.knn == none && !slices.ContainsFunc(t.steps, changesTotal):
		total = s.result.total // count all matches, even if the shards sent only one page of them
	}
	q.rows = cmp.Or(q.command.cursor, new(Cursor))
	q.rows.names, q.rows.rows, q.rows.total, q.rows.Bytes = t.names, rows, total, q.pipeline.Bytes()
	return true
}

func changesTotal(step aggregate.Step) bool {
	switch step.(type) {
	case *aggregate.Filter, *aggregate.Group:
		return true
	}
	return false
}

// source returns a function that yields the rows of the merged results, and then nil.
func (q *Query) source() func() *aggregate.Row {
	s, f, row, streamed := q.current(), q.command.fusion, new(aggregate.Row), new(hit)
	fill := func(h *hit) {
		if !q.command.table.fill(row, h) {
			s.Fail(errDamaged)
		}
	}
	var joined []fused
	if f != nil {
		joined = f.join(q.searches)
	}
	i := -1
	return func() *aggregate.Row {
		i++
		switch {
		case i < len(joined):
			fill(joined[i].hit)
			row.Values[scoreColumn] = aggregate.NumberOf(joined[i].combined)
			for list, column := range f.columns {
				row.Values[column] = joined[i].scores[list]
			}
		case f == nil && i < len(s.result.hits):
			fill(&s.result.hits[i])
			if s.q.knn != none {
				row.Order = aggregate.Position(i)
			}
		case s.nextRow(streamed):
			fill(streamed)
		default:
			return nil
		}
		return row
	}
}

// Cursor returns the cursor of a successful WITHCURSOR command, or nil. After Finish, use it instead of calling Reply.
func (q *Query) Cursor() *Cursor {
	if q.current().result.err != "" {
		return nil
	}
	return q.command.cursor
}

// Reply appends the reply to a finished command. took is the execution time, which FT.HYBRID and FT.PROFILE report.
func (q *Query) Reply(r *resp.Reply, took time.Duration) {
	switch first := q.command.requests[0]; {
	case !q.HasRounds():
		first.replyExplanation(r, q.command.explains)
	case first.profiled && q.failure() == "":
		q.replyProfile(r, took)
	default:
		q.replyResults(r, took)
	}
}

// failure returns the error reply of a finished command, or "" if it has succeeded.
func (q *Query) failure() Error {
	if q.command.table != nil {
		return q.current().result.err
	}
	_, _, err := q.current().page()
	return err
}

// Returned returns the keys of the documents in the reply to a finished command. It also reports whether the command
// asked for documents, as opposed to a count, groups or a description.
func (q *Query) Returned() (keys [][]byte, asked bool) {
	s, t := q.current(), q.command.table
	switch {
	case !q.HasRounds() || q.failure() != "" || s.q.listsTags || t != nil && t.grouped:
		return nil, false
	case t != nil:
		for _, row := range q.rows.rows {
			keys = append(keys, row.Values[keyColumn].Text)
		}
		return keys, len(keys) > 0 || q.rows.total == 0
	}
	total, hits, _ := s.page()
	for i := range hits {
		keys = append(keys, hits[i].key)
	}
	return keys, len(keys) > 0 || total == 0 && s.q.limit > 0
}

func (q *Query) replyResults(r *resp.Reply, took time.Duration) {
	switch s := q.current(); {
	case q.rows == nil || s.result.err != "":
		s.Reply(r)
	case s.q.listsTags:
		q.command.table.replyTags(r, q.rows.rows)
	case q.command.fusion != nil:
		replyPairs(r, q.rows.hybridPairs(took))
	default:
		q.rows.replyPage(r, q.rows.rows)
	}
}

package cache

import (
	"time"

	"duva/cache/search"
	"duva/resp"
)

// Search is one round of a Query. It visits shards in any order, in slices, so that other commands run in between:
//
//	q, err := index.SearchRound(args, query.Round(), nil)
//	for _, shard := range shards {
//		for done := false; !done; {
//			done = q.Step(space, shard, now) // with the owner of the shard held
//			if q.Busy() {
//				// let other commands run
//			}
//		}
//	}
//	query.Merge(q.Partial())
//
// A shard's result reflects its exact state at the last slice that ran on it. A slice lasts until Busy reports true, or
// until Partial or Reply is called. Throughout a slice, the caller must hold the shard's owner (its actor) and pass the
// same time. A Search is not safe for concurrent use. No Space refers to it, so it can be dropped at any time.
type Search struct {
	s     *search.Search
	joint *search.Joint
}

// Query is a running FT.SEARCH, FT.INFO, FT.AGGREGATE or similar command. It runs in rounds, each of which merges the
// results of [Index.SearchRound] from all shards. See [Space.Answer].
type Query = search.Query

// QueryCursor holds the rows of a Query that have not been read yet.
type QueryCursor = search.Cursor

// Query parses a complete command for the index. It does not retain args. An error's message is the reply to send.
func (x *Index) Query(args [][]byte) (*Query, error) {
	x.def.NoteUse()
	return search.NewQuery(x.def, args)
}

// ErrSearchTimeout is the reply to a Query that has exceeded its timeout.
const ErrSearchTimeout = search.ErrTimeout

// Answering holds what Space.Answer needs in addition to the query.
type Answering struct {
	Index    *Index
	Args     [][]byte              // passed to SearchRound
	Readable func(key []byte) bool // passed to SearchRound
	Now      Millis

	Elapsed func() time.Duration // returns the time since the command started
	Timeout time.Duration        // 0 if there is none
}

func (a *Answering) expired() bool { return a.Timeout > 0 && a.Elapsed() >= a.Timeout }

// Answer runs a Query to completion without yielding. The Space must have all shards. A query changes no key, so its
// timeout cannot make replicas differ.
func (s *Space) Answer(q *Query, a Answering) error {
	q.Parsed = a.Elapsed()
	for more := q.HasRounds(); more; more = q.Next() {
		part, err := a.Index.SearchRound(a.Args, q.Round(), a.Readable)
		if err != nil {
			return err
		}
		for _, shard := range s.layout.Present() {
			for !part.Step(s, shard, a.Now) {
				if a.expired() {
					return ErrSearchTimeout
				}
			}
		}
		q.Merge(part.Partial())
	}
	q.Searched = a.Elapsed()
	for !q.Finish() {
		if a.expired() {
			return ErrSearchTimeout
		}
	}
	return nil
}

// CountSearch counts the outcome of a search in the statistics by prefix: a hit for each key that it returned, or one
// miss if it found nothing. The hit ratio of a semantic cache is then that of its prefix. The keys may belong to any
// shard or node.
func (s *Space) CountSearch(x *Index, returned [][]byte) {
	st := s.stores[0]
	for _, key := range returned {
		st.countRead(&Key{Bytes: key}, true)
	}
	if prefixes := x.Prefixes(); len(returned) == 0 && len(prefixes) == 1 && st.prefixes != nil {
		st.prefixes.countMissUnder(prefixes[0])
	}
}

// SearchRound prepares one round of a Query that was parsed from the same command. Only that query can merge the
// result. It does not retain args. An error's message is the reply to send.
//
// The search sees only keys for which readable returns true, even when it counts matches or selects nearest neighbors.
// A nil readable allows all keys.
func (x *Index) SearchRound(args [][]byte, round []byte, readable func(key []byte) bool) (*Search, error) {
	s, err := search.NewSearch(x.def, args, round, readable)
	if err != nil {
		return nil, err
	}
	return &Search{s, new(search.Joint)}, nil
}

// Step runs at most one slice on a shard, which s must contain, and reports whether the shard is done. It first
// finishes building the index for that shard. If the Space does not have the index, the search fails with an error.
func (q *Search) Step(s *Space, shard int, now Millis) (done bool) {
	q.s.Resume()
	sh := s.born(shard)
	if sh == nil {
		q.s.Fail(errAbsent)
		return true
	}
	ix := sh.st.indexes
	var x *storeIndex
	if ix != nil {
		x = ix.find(q.s.Definition())
	}
	if x == nil {
		q.s.Fail(search.ErrUnknownIndex)
		return true
	}
	ix.catchUp()
	parts := make([]*search.Index, 0, singleChildren)
	for _, home := range sh.homes {
		p := x.part(home.number)
		for p.position < scanEnd {
			q.s.Spend(ix.build(x, home, now))
			if q.s.Busy() {
				return false
			}
		}
		parts = append(parts, p.Index)
	}
	ix.source.now = now
	done = q.joint.Step(q.s, parts, &ix.reader, now)
	for _, home := range sh.homes {
		ix.recount(x.part(home.number))
	}
	return done
}

// Busy reports whether the recent steps have used up a slice, which is about 0.2 ms. If so, the next Step starts a new
// one.
func (q *Search) Busy() bool { return q.s.Busy() }

// Partial returns the result so far, encoded so that it can be sent over the network.
func (q *Search) Partial() []byte { return q.s.Partial() }

// Merge adds a Partial from running the same command on other shards. If partial is corrupt or holds an error, the
// search fails with an error.
func (q *Search) Merge(partial []byte) { q.s.Merge(partial) }

// Reply appends the command's reply to r.
func (q *Search) Reply(r *resp.Reply) { q.s.Reply(r) }

package cache

import (
	"duva/cache/internal/search"
	"duva/resp"
)

// Search is a running FT.SEARCH or FT.INFO. It visits shards in any order, in slices, so that other commands run in between:
//
//	q, err := index.Search(args, nil)
//	for _, shard := range shards {
//		for done := false; !done; {
//			done = q.Step(space, shard, now) // with the owner of the shard held
//			if q.Busy() {
//				// let other commands run
//			}
//		}
//	}
//	q.Merge(partial) // from q.Partial of the same command for other shards
//	q.Reply(reply)
//
// The result for a shard is its exact state at the last slice there. A slice lasts until Busy reports true, or until Partial or Reply:
// so long the caller holds the owner and passes the same time. One goroutine at a time may use a Search. No Space refers to it, so it can
// be dropped at any time.
type Search struct {
	s     *search.Search
	joint *search.Joint
}

// Search parses a whole FT.SEARCH or FT.INFO command for the index. It keeps no reference to args. The text of the error is the reply.
//
// The search sees only keys for which readable returns true, also when it counts matches or selects the nearest ones. nil stands for
// all keys. It neither stems nor ranks: [Index.Query] does.
func (x *Index) Search(args [][]byte, readable func(key []byte) bool) (*Search, error) {
	return x.SearchRound(args, nil, readable)
}

// Query is a running FT.SEARCH, FT.INFO, FT.AGGREGATE or FT.HYBRID. It needs rounds, in each of which it merges the
// results of [Index.SearchRound] for all shards: see [Space.Answer].
type Query = search.Query

// QueryCursor has the unread rows of a Query.
type QueryCursor = search.Cursor

// Query parses a whole command for the index. With literal it has the meaning of [Index.Search]. It keeps no reference
// to args. The text of the error is the reply.
func (x *Index) Query(args [][]byte, literal bool) (*Query, error) {
	x.def.NoteUse()
	return search.NewQuery(x.def, args, literal)
}

// Answer runs a whole Query in one piece, in a Space that has all shards. The other arguments are those of SearchRound.
func (s *Space) Answer(q *Query, x *Index, args [][]byte, readable func(key []byte) bool, now Millis) error {
	for more := true; more; more = q.Next() {
		part, err := x.SearchRound(args, q.Round(), readable)
		if err != nil {
			return err
		}
		for _, shard := range s.layout.Present() {
			for !part.Step(s, shard, now) {
			}
		}
		q.Merge(part.Partial())
	}
	for !q.Finish() {
	}
	return nil
}

// SearchRound is Search for a round of the Query with the same command. Only that query can merge its result.
func (x *Index) SearchRound(args [][]byte, round []byte, readable func(key []byte) bool) (*Search, error) {
	s, err := search.NewSearch(x.def, args, round, readable)
	if err != nil {
		return nil, err
	}
	return &Search{s, new(search.Joint)}, nil
}

// Step runs at most a slice in a shard, which s must have, and reports whether the shard is done. It first completes the index there. If
// the Space does not have the index, the result of the search is an error.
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

// Busy reports whether the last steps have used up a slice of some 0.2 ms. The next Step begins a new one.
func (q *Search) Busy() bool { return q.s.Busy() }

// Partial returns the result so far, in a form that may cross the network.
func (q *Search) Partial() []byte { return q.s.Partial() }

// Merge adds the Partial of the same command for other shards. If it is damaged or has an error, the result is an error.
func (q *Search) Merge(partial []byte) { q.s.Merge(partial) }

// Reply appends the reply of the command.
func (q *Search) Reply(r *resp.Reply) { q.s.Reply(r) }

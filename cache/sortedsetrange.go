package cache

import (
	"bytes"
	"sort"

	"duva/cache/types"
)

// Ranges of sorted sets, by rank, score or member.

// rangeOrder says by which of its properties a range selects members.
type rangeOrder uint8

const (
	byAny rangeOrder = iota // an option decides; without one it is byRank
	byRank
	byScore
	byMember
)

// memberRange selects members of a sorted set. Its fields are those of its order.
type memberRange struct {
	order rangeOrder

	start, stop int64       // ranks; negative ones count from the end
	min, max    scoreBound  // scores
	first, last memberBound // members
}

// memberBound is the end of a range of members.
type memberBound struct {
	member    []byte
	exclusive bool
	infinite  int // -1: before all members, 1: after all
}

// parseMemberBound reads the end of a range: - or +, or a member with '[' or '(' before it. '(' excludes the member.
func parseMemberBound(b []byte) (bound memberBound, ok bool) {
	if len(b) == 0 {
		return bound, false
	}
	alone := len(b) == 1 || b[1] == 0
	switch b[0] {
	case '-':
		return memberBound{infinite: -1}, alone
	case '+':
		return memberBound{infinite: 1}, alone
	case '(', '[':
		return memberBound{member: b[1:], exclusive: b[0] == '('}, true
	}
	return bound, false
}

// parseMemberRange reads the two ends of a range. If one is invalid, parseMemberRange appends the error to the reply.
func parseMemberRange(c *Call, order rangeOrder, from, to []byte) (r memberRange, ok bool) {
	r.order = order
	var other bool
	text := ErrNotInteger
	switch order {
	case byScore:
		r.min, ok = parseBound(from)
		r.max, other = parseBound(to)
		text = "ERR min or max is not a float"
	case byMember:
		r.first, ok = parseMemberBound(from)
		r.last, other = parseMemberBound(to)
		text = "ERR min or max not valid string range item"
	default:
		r.start, ok = ParseInt(from)
		r.stop, other = ParseInt(to)
	}
	if !ok || !other {
		c.Reply.Error(text)
		return r, false
	}
	return r, true
}

// find returns the rank of the first selected member, and the number of selected members. With back set, ranks in the
// range and the result count from the member with the highest score.
func (r *memberRange) find(c *Call, z *types.SortedSet, back bool) (rank, n int) {
	var from, to int
	switch r.order {
	case byScore:
		from, to = z.Below(r.min.score, r.min.exclusive), z.Below(r.max.score, !r.max.exclusive)
	case byMember:
		search := newMemberSearch(c, z)
		from, to = r.first.rank(search, false), r.last.rank(search, true)
	default:
		return rankRange(r.start, r.stop, z.Len())
	}
	if back {
		from, to = z.Len()-to, z.Len()-from
	}
	return from, max(0, to-from)
}

// rank returns the number of members before the end of a range. An end that is not exclusive is in the range, so it is
// before the last end.
func (b *memberBound) rank(search memberSearch, last bool) int {
	switch {
	case b.infinite < 0:
		return 0
	case b.infinite > 0:
		return search.set.Len()
	}
	return search.below(b.member, b.exclusive != last)
}

// rangeRequest is a ZRANGE or one of its relatives.
type rangeRequest struct {
	memberRange
	back          bool
	scores        bool
	offset, count int64 // LIMIT; a negative count means all
}

func (r *rangeRequest) find(c *Call, z *types.SortedSet) (rank, n int) {
	rank, n = r.memberRange.find(c, z, r.back)
	if r.offset < 0 || r.offset >= int64(n) {
		return 0, 0
	}
	rank, n = rank+int(r.offset), n-int(r.offset)
	if r.count >= 0 {
		n = int(min(int64(n), r.count))
	}
	return rank, n
}

// parseRangeRequest reads the arguments behind the key. order and back are those of the command; ZRANGE and ZRANGESTORE read
// them from the options. If an argument is invalid, parseRangeRequest appends the error to the reply.
func parseRangeRequest(c *Call, args [][]byte, order rangeOrder, back, store bool) (r rangeRequest, ok bool) {
	r.back, r.count = back, -1
	free := order == byAny
	for options := args[2:]; len(options) > 0; options = options[1:] {
		switch arg := options[0]; {
		case !store && Is(arg, "withscores"):
			r.scores = true
		case len(options) > 2 && Is(arg, "limit"):
			var ok1, ok2 bool
			r.offset, ok1 = ParseInt(options[1])
			r.count, ok2 = ParseInt(options[2])
			if !ok1 || !ok2 {
				c.Reply.Error(ErrNotInteger)
				return r, false
			}
			options = options[2:]
		case free && !r.back && Is(arg, "rev"):
			r.back = true
		case order == byAny && Is(arg, "bylex"):
			order = byMember
		case order == byAny && Is(arg, "byscore"):
			order = byScore
		default:
			c.Reply.Error(ErrSyntax)
			return r, false
		}
	}
	if order == byAny {
		order = byRank
	}
	switch {
	case order == byRank && r.count != -1:
		c.Reply.Error("ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX")
		return r, false
	case order == byMember && r.scores:
		c.Reply.Error("ERR syntax error, WITHSCORES not supported in combination with BYLEX")
		return r, false
	}
	from, to := args[0], args[1]
	if order == byRank {
		r.offset = 0
	} else if r.back { // the end of the range comes first
		from, to = to, from
	}
	r.memberRange, ok = parseMemberRange(c, order, from, to)
	return r, ok
}

func runZRange(s *Space, c *Call)           { appendRange(s, c, byAny, false) }
func runZRevRange(s *Space, c *Call)        { appendRange(s, c, byRank, true) }
func runZRangeByScore(s *Space, c *Call)    { appendRange(s, c, byScore, false) }
func runZRevRangeByScore(s *Space, c *Call) { appendRange(s, c, byScore, true) }
func runZRangeByLex(s *Space, c *Call)      { appendRange(s, c, byMember, false) }
func runZRevRangeByLex(s *Space, c *Call)   { appendRange(s, c, byMember, true) }
func runZCount(s *Space, c *Call)           { countRange(s, c, byScore) }
func runZLexCount(s *Space, c *Call)        { countRange(s, c, byMember) }
func runZRemRangeByRank(s *Space, c *Call)  { removeRange(s, c, byRank) }
func runZRemRangeByScore(s *Space, c *Call) { removeRange(s, c, byScore) }
func runZRemRangeByLex(s *Space, c *Call)   { removeRange(s, c, byMember) }

func appendRange(s *Space, c *Call, order rangeOrder, back bool) {
	r, ok := parseRangeRequest(c, c.Args[2:], order, back, false)
	if !ok {
		return
	}
	v, ok := s.openRead(c, &c.Keys[0], KindSortedSet)
	if !ok {
		return
	}
	z := v.AsSortedSet()
	form := formOfMembers(c, r.scores)
	rank, n := r.find(c, z)
	if r.back {
		rank = z.Len() - 1 - rank
	}
	form.reply(s, c, &c.Keys[0], z, rank, n, r.back)
}

func countRange(s *Space, c *Call, order rangeOrder) {
	r, ok := parseMemberRange(c, order, c.Args[2], c.Args[3])
	if !ok {
		return
	}
	if v, ok := s.openRead(c, &c.Keys[0], KindSortedSet); ok {
		_, n := r.find(c, v.AsSortedSet(), false)
		c.Reply.Int(int64(n))
	}
}

func removeRange(s *Space, c *Call, order rangeOrder) {
	r, ok := parseMemberRange(c, order, c.Args[2], c.Args[3])
	if !ok {
		return
	}
	k := &c.Keys[0]
	var o opened
	if !s.openWrite(c, k, KindSortedSet, &o) {
		return
	}
	rank, n := r.find(c, o.AsSortedSet(), false)
	if n < o.Len() && s.takesLong(c, n*removalWork) {
		return
	}
	if n > 0 {
		removal := s.prepareRemoval(c, k, &o, rank, n)
		removeMembers(o.AsSortedSet(), removal, rank, n)
		s.sendRemovedRanks(k, rank, n)
		s.closeWrite(c, k, &o, n)
	}
	c.Reply.Int(int64(n))
}

func runZRangeStore(s *Space, c *Call) {
	r, ok := parseRangeRequest(c, c.Args[3:], byAny, false, true)
	if !ok {
		return
	}
	v, ok := s.openRead(c, &c.Keys[1], KindSortedSet)
	if !ok {
		return
	}
	z := v.AsSortedSet()
	rank, n := r.find(c, z)
	if r.back {
		rank = z.Len() - rank - n
	}
	result := s.beginResult(&c.Keys[0])
	const part = 1 << 8 // members
	for done := 0; done < n && c.fits(); done += part {
		z.Each(rank+done, min(part, n-done), false, func(member []byte, score float64) bool {
			return result.append(c, member, storedScore(c, score, n, member))
		})
		result.z.Rest(part)
	}
	result.store(c)
}

// lexRangeLevel is the first level on which a range of members in a sorted set with unequal scores follows from the
// content of the set. Before, it depended on the borders of the leaves, which differ after a snapshot.
const lexRangeLevel = 7

// memberSearch finds the end of a range of members: see types.SortedSet.BelowMember.
type memberSearch struct {
	set      *types.SortedSet
	usesTree bool // otherwise it bisects the ranks, which is slower
}

func newMemberSearch(c *Call, z *types.SortedSet) memberSearch {
	return memberSearch{z, !z.Large() || c.Below(lexRangeLevel) || scoreAt(z, 0) == scoreAt(z, z.Len()-1)}
}

// below returns the number of members before a text, or with through set, of those that are not after it.
func (m memberSearch) below(text []byte, through bool) int {
	if m.usesTree {
		return m.set.BelowMember(text, through)
	}
	return sort.Search(m.set.Len(), func(rank int) (after bool) {
		m.set.Each(rank, 1, false, func(member []byte, _ float64) bool {
			order := bytes.Compare(member, text)
			after = order > 0 || order == 0 && !through
			return false
		})
		return after
	})
}

func scoreAt(z *types.SortedSet, rank int) (found float64) {
	z.Each(rank, 1, false, func(_ []byte, score float64) bool {
		found = score
		return false
	})
	return found
}

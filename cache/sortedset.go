package cache

import (
	"math"

	"duva/cache/types"
	"duva/persist/rdb"
	"duva/resp"
)

// Sorted sets: their row in kinds, and the commands for single members.

func sortedSetForm(*types.Container) rdb.Type { return rdb.TypeSortedSet }

func eachOfSortedSet(v *types.Container, rank, n int, visit func(*rdb.Element) bool) {
	var e rdb.Element
	v.AsSortedSet().Each(rank, n, false, func(member []byte, score float64) bool {
		e.Text, e.Score = member, score
		return visit(&e)
	})
}

func addToSortedSet(v *types.Container, _ rdb.Type, e *rdb.Element) bool {
	return !math.IsNaN(e.Score) && v.AsSortedSet().Append(e.Text, e.Score)
}

// sortedSetGrown reports whether Redis would keep a sorted set of this size with this member in a skip list.
func sortedSetGrown(e *Encodings, size int, member []byte) bool {
	return size > e.SortedSetMembers || len(member) > e.SortedSetBytes
}

// signedZeroLevel is the first level on which a sorted set can hold the score -0.
const signedZeroLevel = 5

// storedScore returns the score that a call stores for a member of a set of some size. As in Redis, only a large set
// keeps the sign of -0. The default limits decide, because replicas may have different settings.
func storedScore(c *Call, score float64, size int, member []byte) float64 {
	if score == 0 && (c.Below(signedZeroLevel) || !sortedSetGrown(&defaultEncodings, size, member)) {
		return 0
	}
	return score
}

func loadedSortedSetGrown(limits *Encodings, _ rdb.Type, size int, e *rdb.Element) bool {
	return sortedSetGrown(limits, size, e.Text)
}

// scoreRule are the options of ZADD.
type scoreRule struct{ nx, xx, gt, lt, ch, incr bool }

// parseScoreRule reads the options at the start of args, and returns the arguments behind them.
func parseScoreRule(args [][]byte) (rule scoreRule, rest [][]byte) {
	for ; len(args) > 0; args = args[1:] {
		switch arg := args[0]; {
		case Is(arg, "nx"):
			rule.nx = true
		case Is(arg, "xx"):
			rule.xx = true
		case Is(arg, "gt"):
			rule.gt = true
		case Is(arg, "lt"):
			rule.lt = true
		case Is(arg, "ch"):
			rule.ch = true
		case Is(arg, "incr"):
			rule.incr = true
		default:
			return rule, args
		}
	}
	return rule, args
}

// check returns the error for options that exclude each other, or "".
func (rule scoreRule) check(pairs [][]byte) string {
	switch {
	case len(pairs) == 0 || len(pairs)%2 != 0:
		return ErrSyntax
	case rule.nx && rule.xx:
		return "ERR XX and NX options at the same time are not compatible"
	case rule.nx && (rule.gt || rule.lt), rule.gt && rule.lt:
		return "ERR GT, LT, and/or NX options at the same time are not compatible"
	case rule.incr && len(pairs) > 2:
		return "ERR INCR option supports a single increment-element pair"
	}
	return ""
}

// apply returns the new score of a member. ok is false if the options leave the member as it is.
func (rule scoreRule) apply(old, score float64, exists bool) (new float64, ok bool) {
	switch {
	case !exists:
		return score, !rule.xx
	case rule.nx:
		return old, false
	case rule.incr:
		score += old
	}
	return score, !(rule.gt && score <= old) && !(rule.lt && score >= old)
}

func runZAdd(s *Space, c *Call)    { setScores(s, c, false) }
func runZIncrBy(s *Space, c *Call) { setScores(s, c, true) }

func setScores(s *Space, c *Call, incr bool) {
	if s.takesMany(c) {
		return
	}
	rule, pairs := parseScoreRule(c.Args[2:])
	rule.incr = rule.incr || incr
	if text := rule.check(pairs); text != "" {
		c.Reply.Error(text)
		return
	}
	first, ok := parseScore(pairs[0])
	for i := 2; ok && i < len(pairs); i += 2 {
		_, ok = parseScore(pairs[i])
		s.pause(c, 1)
	}
	if !ok {
		c.Reply.Error(errNotFloat)
		return
	}
	s.applyScores(c, rule, pairs, 2, first)
}

// applyScores sets the scores of members. Each of them has width arguments: its score or its place, and its name. first is the score
// of the first one.
func (s *Space) applyScores(c *Call, rule scoreRule, args [][]byte, width int, first float64) {
	k := &c.Keys[0]
	var o opened
	if !s.openMany(c, k, KindSortedSet, &o) {
		return
	}
	if rule.incr {
		o.event = "zincr"
	}
	z, limits := o.AsSortedSet(), s.encodings(k)
	added, updated, score, set := 0, 0, first, false
	for i := 0; i < len(args); i += width {
		if i > 0 && width == 2 {
			score, _ = parseScore(args[i])
		} else if i > 0 {
			place, _ := parsePlace(args[i:])
			score = place.Score()
		}
		if score == 0 && width == 2 && args[i][0] == '-' && !c.Below(signedZeroLevel) {
			score = math.Copysign(0, -1) // parseScore drops the sign of the integer -0
		}
		member := args[i+width-1]
		z.Update(member, func(old float64, exists bool) (float64, bool) {
			score, set = rule.apply(old, score, exists)
			switch {
			case !set || math.IsNaN(score):
				return 0, false
			case !exists:
				added++
				o.grown = o.grown || sortedSetGrown(limits, max(z.Len()+1, len(args)/width), member) // Redis makes room for all arguments
			case score != old:
				updated++
			}
			return storedScore(c, score, max(z.Len()+int(oneIf(!exists)), len(args)/width), member), true
		})
		if c.Job != nil {
			z.Rest(3 * fillWork)
		}
	}
	if math.IsNaN(score) { // INCR has a single member, so nothing has changed
		c.Reply.Error("ERR resulting score is not a number (NaN)")
		return
	}
	s.closeMany(c, k, &o, added+updated)
	switch {
	case rule.incr && set:
		c.Reply.Double(score)
	case rule.incr:
		c.Reply.Null()
	case rule.ch:
		c.Reply.Int(int64(added + updated))
	default:
		c.Reply.Int(int64(added))
	}
}

func runZScore(s *Space, c *Call) {
	if v, ok := s.openRead(c, &c.Keys[0], KindSortedSet); ok {
		appendScoreOf(c, v.AsSortedSet(), c.Args[2])
	}
}

func runZMScore(s *Space, c *Call) {
	v, ok := s.openRead(c, &c.Keys[0], KindSortedSet)
	if !ok || v.Len() > 0 && s.takesMany(c) {
		return
	}
	z := v.AsSortedSet()
	c.Reply.Array(len(c.Args) - 2)
	for _, member := range c.Args[2:] {
		appendScoreOf(c, z, member)
		s.pause(c, findWork)
	}
}

func appendScoreOf(c *Call, z *types.SortedSet, member []byte) {
	if score, ok := z.Score(member); ok {
		c.Reply.Double(score)
	} else {
		c.Reply.Null()
	}
}

func runZRank(s *Space, c *Call)    { appendRank(s, c, false) }
func runZRevRank(s *Space, c *Call) { appendRank(s, c, true) }

func appendRank(s *Space, c *Call, back bool) {
	scored := len(c.Args) > 3
	switch {
	case len(c.Args) > 4:
		AppendWrongArity(c.Reply, c.Cmd)
		return
	case scored && !Is(c.Args[3], "withscore"):
		c.Reply.Error(ErrSyntax)
		return
	}
	v, ok := s.openRead(c, &c.Keys[0], KindSortedSet)
	if !ok {
		return
	}
	z := v.AsSortedSet()
	rank, found := z.Rank(c.Args[2])
	if back {
		rank = z.Len() - 1 - rank
	}
	switch {
	case !found && scored:
		c.Reply.NullArray()
	case !found:
		c.Reply.Null()
	case scored:
		score, _ := z.Score(c.Args[2])
		c.Reply.Array(2)
		c.Reply.Int(int64(rank))
		c.Reply.Double(score)
	default:
		c.Reply.Int(int64(rank))
	}
}

func runZPopMin(s *Space, c *Call) { popScores(s, c, false) }
func runZPopMax(s *Space, c *Call) { popScores(s, c, true) }

func popScores(s *Space, c *Call, highest bool) {
	if len(c.Args) > 3 {
		c.Reply.Error(ErrSyntax)
		return
	}
	n, ok := parseCount(c)
	if !ok {
		return
	}
	form := flatPairs
	if len(c.Args) == 3 {
		form = formOfMembers(c, true)
	}
	k := &c.Keys[0]
	var o opened
	if !s.openWrite(c, k, KindSortedSet, &o) {
		return
	}
	n = min(n, o.Len())
	if n == 0 {
		c.Reply.Array(0)
		return
	}
	if s.takesLong(c, n*removalWork) {
		return
	}
	s.popMembers(c, k, &o, n, highest, form, false)
}

// popMembers removes the n members with the lowest or highest scores, and appends them to the reply, with named set after the
// key.
func (s *Space) popMembers(c *Call, k *Key, o *opened, n int, highest bool, form memberForm, named bool) {
	from, first, event := 0, 0, "zpopmin"
	if highest {
		from, first, event = o.Len()-n, o.Len()-1, "zpopmax"
	}
	r := s.prepareRemoval(c, k, o, from, n)
	if named {
		c.Reply.Array(2)
		c.Reply.Bulk(k.Bytes)
	}
	z := o.AsSortedSet()
	form.reply(s, c, k, z, first, n, highest)
	removeMembers(z, r, from, n)
	o.event = event
	s.closeWrite(c, k, o, n)
}

const removalWork = 4 // removing a member takes as long as reading so many

// prepareRemoval does most of the work of removing n members of a sorted set from a rank on, if the call is a job. Then it opens
// the set again, because other calls may have run.
func (s *Space) prepareRemoval(c *Call, k *Key, o *opened, rank, n int) *types.Removal {
	if c.Job == nil {
		return nil
	}
	r := o.AsSortedSet().Prepare(rank, n)
	s.openWrite(c, k, KindSortedSet, o)
	return r
}

// removeMembers removes n members from a rank on. r is the result of prepareRemoval.
func removeMembers(z *types.SortedSet, r *types.Removal, rank, n int) {
	if r != nil {
		z.Complete(r)
	} else {
		z.Remove(rank, n)
	}
}

func runZMPop(s *Space, c *Call) {
	highest, n, ok := parsePop(c, "max", "min")
	if !ok {
		return
	}
	if k, it, ok := s.firstOf(c, KindSortedSet); ok {
		var o opened
		s.open(&o, k, it, KindSortedSet)
		if n = min(n, o.Len()); !s.takesLong(c, n*removalWork) {
			s.popMembers(c, k, &o, n, highest, nestedPairs, true)
		}
	}
}

// memberForm says how a reply contains members.
type memberForm uint8

const (
	membersOnly memberForm = iota // without scores
	flatPairs                     // member, score, member, score ...
	nestedPairs                   // an array for each member and its score
	barePair                      // a member and its score, without a header
)

// formOfMembers returns the form of members with or without scores. The first depends on the protocol.
func formOfMembers(c *Call, withScores bool) memberForm {
	switch {
	case !withScores:
		return membersOnly
	case c.Reply.Proto == 3:
		return nestedPairs
	}
	return flatPairs
}

// appendHead appends the header for n members.
func (f memberForm) appendHead(r *resp.Reply, n int) {
	switch f {
	case barePair:
		return
	case flatPairs:
		n *= 2
	}
	r.Array(n)
}

func (f memberForm) append(r *resp.Reply, member []byte, score float64) {
	if f == nestedPairs {
		r.Array(2)
	}
	r.Bulk(member)
	if f != membersOnly {
		r.Double(score)
	}
}

// encode appends up to n members from a rank on, or backwards from it, until the reply has a length of most bytes. It returns
// their number.
func (f memberForm) encode(r *resp.Reply, z *types.SortedSet, rank, n int, back bool, most int) (done int) {
	z.Each(rank, n, back, func(member []byte, score float64) bool {
		f.append(r, member, score)
		done++
		return r.Len() < most
	})
	return done
}

// reply appends the header and n members from a rank on, or backwards from it. The rest of a long reply becomes the remainder
// of the call.
func (f memberForm) reply(s *Space, c *Call, k *Key, z *types.SortedSet, rank, n int, back bool) {
	f.appendHead(c.Reply, n)
	done := f.encode(c.Reply, z, rank, n, back, c.mostOf(&z.Container))
	if done == n {
		return
	}
	step := side(-1, 1, back)
	s.remain(c, k, &z.Container, rank+done*step, n-done, step, func(r *resp.Reply, v *types.Container, rank, n, most int) int {
		return f.encode(r, v.AsSortedSet(), rank, n, back, most)
	})
}

func runZRandMember(s *Space, c *Call) {
	p, ok := parsePick(c, "withscores")
	if !ok {
		return
	}
	v, ok := s.openRead(c, &c.Keys[0], KindSortedSet)
	if !ok {
		return
	}
	z := v.AsSortedSet()
	form := formOfMembers(c, p.pairs)
	p.run(s, c, z.Len(), func(rank, n int) { form.encode(c.Reply, z, rank, n, false, math.MaxInt) })
}

// runZScan replies with scores as strings in both protocols, as Redis does.
func runZScan(s *Space, c *Call) {
	v, e, ok := s.beginScan(c, KindSortedSet)
	if !ok {
		return
	}
	z := v.AsSortedSet()
	var text [32]byte
	visit := func(member []byte, score float64) {
		e.work += findWork // the index leads to a leaf, which is searched
		if !e.matches(member) {
			return
		}
		c.Reply.Bulk(member)
		e.found++
		if !e.namesOnly {
			c.Reply.Bulk(c.Reply.AppendDouble(text[:0], score))
			e.found++
		}
	}
	e.run(s, c, func(cursor uint64, n int) uint64 { return z.Scan(cursor, n, visit) })
}

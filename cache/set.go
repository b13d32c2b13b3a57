package cache

import (
	"math"
	"math/bits"
	"slices"

	"duva/cache/replicacmd"
	"duva/cache/types"
	"duva/persist/rdb"
	"duva/resp"
)

// Sets.

// setForm returns the type that keeps the order: ascending integers, or members by hash.
func setForm(v *types.Container) rdb.Type {
	if v.AsSet().Ascending() {
		return rdb.TypeSetIntset
	}
	return rdb.TypeSet
}

func eachOfSet(v *types.Container, rank, n int, visit func(*rdb.Element) bool) {
	var e rdb.Element
	v.AsSet().Each(rank, n, func(member []byte) bool {
		e.Text = member
		return visit(&e)
	})
}

func addToSet(v *types.Container, t rdb.Type, e *rdb.Element) bool {
	if t == rdb.TypeSet {
		return v.AsSet().AddByHash(e.Text)
	}
	return v.AsSet().Add(e.Text)
}

// setGrown reports whether Redis would keep a set of this size in a hash table after it has added these members. integers is false
// if the other members are known not to be integers alone.
func setGrown(e *Encodings, size int, integers bool, members ...[]byte) bool {
	long := false
	for _, member := range members {
		if integers {
			_, integers = ParseInt(member)
		}
		long = long || len(member) > e.SetBytes
	}
	if integers {
		return size > e.SetIntegers
	}
	return long || size > e.SetMembers
}

// grownBy is setGrown for a set that has the members. Redis makes room for all of them, even if they repeat.
func grownBy(e *Encodings, m *types.Set, members ...[]byte) bool {
	return setGrown(e, max(m.Len(), len(members)), m.Ascending() || m.Len() > mostAscending, members...)
}

func loadedSetGrown(limits *Encodings, _ rdb.Type, size int, e *rdb.Element) bool {
	return setGrown(limits, size, true, e.Text)
}

var setCommands = []Command{
	{Name: "sadd", Syntax: "key member [member ...]", Flags: Write | DenyOOM | Fast, Element: 2, KeyAccess: "RW insert", Run: runSAdd,
		Traits: Brief, private: loadsDump | borrows, form: replicacmd.Itself, cost: argumentsCost, fate: Created,
		Group: "set", Since: "1.0.0", Complexity: "O(log(N)) for each member", Summary: "Adds members to a set and returns how many of them are new"},
	{Name: "scard", Syntax: "key", Flags: ReadOnly | Fast, KeyAccess: "RO", Run: lengthOf(KindSet), Traits: Brief,
		Group: "set", Since: "1.0.0", Complexity: "O(1)", Summary: "Returns the number of members in a set"},
	{Name: "sdiff", Syntax: "key [key ...]", Long: true, Flags: ReadOnly, KeyAccess: "RO access", Run: runSDiff,
		cost:  diffCost,
		Group: "set", Since: "1.0.0", Complexity: "O(N*log(M)) where N is the size of the first set, and M of the largest", Summary: "Returns the members of the first set that no other set has",
		Tips: "nondeterministic_output_order"},
	{Name: "sdiffstore", Syntax: "destination key [key ...]", Long: true, Flags: Write | DenyOOM, KeyAccess: "OW update|RO access", Run: runSDiffStore, cost: diffCost,
		Group: "set", Since: "1.0.0", Complexity: "O(N*log(M)) where N is the size of the first set, and M of the largest", Summary: "Stores the members of the first set that no other set has"},
	{Name: "sinter", Syntax: "key [key ...]", Long: true, Least: true, Flags: ReadOnly, KeyAccess: "RO access", Run: runSInter, cost: interCost,
		Group: "set", Since: "1.0.0", Complexity: "O(N*log(M)) where N is the size of the smallest set, and M of the largest", Summary: "Returns the members that all sets have",
		Tips: "nondeterministic_output_order"},
	{Name: "sintercard", Syntax: "numkeys key [key ...] [LIMIT limit:integer]", cost: interCost,
		Long: true, Least: true, Flags: ReadOnly | MovableKeys, KeyAccess: "RO access", Run: runSInterCard,
		Group: "set", Since: "7.0.0", Complexity: "O(N*log(M)) where N is the size of the smallest set, and M of the largest", Summary: "Returns the number of members that all sets have"},
	{Name: "sinterstore", Syntax: "destination key [key ...]", cost: interCost,
		Long: true, Least: true, Flags: Write | DenyOOM, KeyAccess: "OW update|RO access", Run: runSInterStore,
		Group: "set", Since: "1.0.0", Complexity: "O(N*log(M)) where N is the size of the smallest set, and M of the largest", Summary: "Stores the members that all sets have"},
	{Name: "sismember", Syntax: "key member", Flags: ReadOnly | Fast, Element: 2, KeyAccess: "RO", Run: runSIsMember,
		Traits: Brief,
		Group:  "set", Since: "1.0.0", Complexity: "O(log(N))", Summary: "Returns whether a set has a member"},
	{Name: "smembers", Syntax: "key", Flags: ReadOnly, KeyAccess: "RO access", Run: runSMembers,
		Group: "set", Since: "1.0.0", Complexity: "O(N)", Summary: "Returns all members of a set", Tips: "nondeterministic_output_order"},
	{Name: "smismember", Syntax: "key member [member ...]", Flags: ReadOnly | Fast, Element: 2, KeyAccess: "RO access", Run: runSMIsMember, cost: argumentsCost,
		Group: "set", Since: "6.2.0", Complexity: "O(log(N)) for each member", Summary: "Returns for each of several members whether the set has it"},
	{Name: "smove", Syntax: "source destination member", Flags: Write | Fast, KeyAccess: "RW access delete|RW insert", Run: runSMove, form: replicacmd.Itself,
		Group: "set", Since: "1.0.0", Complexity: "O(log(N))", Summary: "Moves a member from one set to another"},
	{Name: "spop", Syntax: "key [count]", Flags: Write | Fast, KeyAccess: "RW access delete", Run: runSPop,
		Traits: Pops, form: replicacmd.Members, foresee: foreseePop,
		Group: "set", Since: "1.0.0", Complexity: "O(log(N)) for each member", Summary: "Removes and returns random members of a set",
		Tips: "nondeterministic_output"},
	{Name: "srandmember", Syntax: "key [count]", Flags: ReadOnly, KeyAccess: "RO access", Run: runSRandMember,
		Group: "set", Since: "1.0.0", Complexity: "O(log(N)) for each member", Summary: "Returns random members of a set, each once, or with a negative count perhaps more often",
		Tips: "nondeterministic_output"},
	{Name: "srem", Syntax: "key member [member ...]", Flags: Write | Fast, Element: 2, KeyAccess: "RW delete", Run: runSRem,
		Traits: Brief, form: replicacmd.Itself,
		Group: "set", Since: "1.0.0", Complexity: "O(log(N)) for each member", Summary: "Removes members from a set and returns how many were there"},
	{Name: "sscan", Syntax: "key cursor [MATCH pattern] [COUNT count]", Flags: ReadOnly, KeyAccess: "RO access", Run: runSScan,
		Group: "set", Since: "2.8.0", Complexity: "O(1) for every call, O(N) for a complete iteration", Summary: "Iterates over the members of a set",
		Tips: "nondeterministic_output"},
	{Name: "sunion", Syntax: "key [key ...]", Long: true, Flags: ReadOnly, KeyAccess: "RO access", Run: runSUnion,
		cost: unionCost, Group: "set", Since: "1.0.0", Complexity: "O(N) where N is the number of members in all sets",
		Summary: "Returns the members that at least one of the sets has", Tips: "nondeterministic_output_order"},
	{Name: "sunionstore", Syntax: "destination key [key ...]", Long: true, Flags: Write | DenyOOM, KeyAccess: "OW update|RO access", Run: runSUnionStore,
		private: unites, cost: unionCost,
		Group: "set", Since: "1.0.0", Complexity: "O(N) where N is the number of members in all sets", Summary: "Stores the members that at least one of the sets has"},
}

func runSAdd(s *Space, c *Call) {
	s.addKeysForLegacy(c)
	k := &c.Keys[0]
	var o opened
	if !s.openMany(c, k, KindSet, &o) {
		return
	}
	m, n := prepareSet(c, &o.Container), 0
	for members := c.Args[2:]; len(members) > 0; {
		some := c.part(members)
		n += m.AddAll(some)
		m.Rest(fillWork * len(some))
		members = members[len(some):]
	}
	if n > 0 {
		o.grown = o.grown || grownBy(s.encodings(k), m, c.Args[2:]...)
	}
	s.closeMany(c, k, &o, n)
	c.Reply.Int(int64(n))
}

func runSRem(s *Space, c *Call) {
	s.addKeysForLegacy(c)
	removeFromSet(s, c)
}

var removeFromSet = removalFrom(KindSet)

func runSIsMember(s *Space, c *Call) {
	if v, ok := s.openRead(c, &c.Keys[0], KindSet); ok {
		c.Reply.Int(oneIf(v.AsSet().Has(c.Args[2])))
	}
}

func runSMIsMember(s *Space, c *Call) {
	v, ok := s.openRead(c, &c.Keys[0], KindSet)
	if !ok || v.Len() > 0 && s.takesMany(c) {
		return
	}
	m := v.AsSet()
	c.Reply.Array(len(c.Args) - 2)
	for _, member := range c.Args[2:] {
		c.Reply.Int(oneIf(m.Has(member)))
		s.pause(c, findWork)
	}
}

func runSMembers(s *Space, c *Call) {
	if v, ok := s.openRead(c, &c.Keys[0], KindSet); ok {
		c.Reply.Set(v.Len())
		s.replyMembers(c, v.AsSet())
	}
}

// encodeMembers is an encoder.
func encodeMembers(r *resp.Reply, v *types.Container, rank, n, most int) (done int) {
	v.AsSet().Each(rank, n, func(member []byte) bool {
		r.Bulk(member)
		done++
		return r.Len() < most
	})
	return done
}

// replyMembers appends all members of a set. The rest of a long reply becomes the remainder of the call.
func (s *Space) replyMembers(c *Call, m *types.Set) {
	n := m.Len()
	if done := encodeMembers(c.Reply, &m.Container, 0, n, c.mostOf(&m.Container)); done < n {
		s.remain(c, &c.Keys[0], &m.Container, done, n-done, 1, encodeMembers)
	}
}

// runSPop draws ranks from the call's seed, so that all replicas remove the same members.
func runSPop(s *Space, c *Call) {
	s.addKeysForLegacy(c)
	if len(c.Args) > 3 {
		c.Reply.Error(ErrSyntax)
		return
	}
	n, ok := parseCount(c)
	if !ok {
		return
	}
	k, counted := &c.Keys[0], len(c.Args) > 2
	var o opened
	if !s.openWrite(c, k, KindSet, &o) {
		return
	}
	m := o.AsSet()
	n = min(n, m.Len())
	if n < m.Len() && n >= manyPops && !m.Ascending() && s.takesLong(c, n) {
		return
	}
	if counted {
		c.Reply.Set(n)
	} else if n == 0 {
		c.Reply.Null()
	}
	if n == 0 {
		return
	}
	r := draws(c.chance())
	switch left := m.Len() - n; {
	case left == 0:
		s.replyMembers(c, m)
		m.Remove(0, n)
	case left*popRatio < n || c.Job != nil:
		s.popMost(c, k, n, &r)
		return
	case n >= manyPops:
		m.TakeAll(s.someRanks(c, n, m.Len(), &r), c.Reply.Bulk)
	default:
		for range n {
			m.Take(int(r.below(uint64(m.Len()))), c.Reply.Bulk)
		}
	}
	s.closeWrite(c, k, &o, n)
}

// popRatio is SPOP_MOVE_STRATEGY_MUL of redis t_set.c: if SPOP takes so many times more members than it leaves, it moves the
// others to a new set. This shows, because integers are then in ascending order again.
const popRatio = 5

// manyPops is the number of members from which on SPOP returns them in the order of the set. This is a tenth of the work.
const manyPops = 256

// rankSet is a set of ranks.
type rankSet []uint64

func (s rankSet) has(rank int) bool { return s[rank/64]>>(rank%64)&1 == 1 }

// chooseRanks returns n random ranks below a size.
func (s *Space) chooseRanks(c *Call, n, size int, r *draws) rankSet {
	chosen := make(rankSet, size/64+1)
	for left := n; left > 0; {
		rank := r.below(uint64(size))
		if bit := uint64(1) << (rank % 64); chosen[rank/64]&bit == 0 {
			chosen[rank/64] |= bit
			left--
		}
		s.pause(c, 1)
	}
	return chosen
}

// someRanks returns n random numbers below a size, which are distinct and ascending.
func (s *Space) someRanks(c *Call, n, size int, r *draws) []uint32 {
	ranks := make([]uint32, 0, n)
	for i, w := range s.chooseRanks(c, n, size, r) {
		for ; w != 0; w &= w - 1 {
			ranks = append(ranks, uint32(64*i+bits.TrailingZeros64(w)))
		}
	}
	return ranks
}

// popMost pops n members, and moves the others to a new set, which then replaces the old one. If n is many times the number of
// the others, that number is small, so their ranks are drawn.
func (s *Space) popMost(c *Call, k *Key, n int, r *draws) {
	var o opened
	s.openWrite(c, k, KindSet, &o)
	old := o.AsSet()
	size, drawn := old.Len(), (old.Len()-n)*popRatio < n
	var chosen rankSet
	if drawn {
		chosen = s.chooseRanks(c, size-n, size, r)
		o.grown = false
	} else {
		chosen = s.chooseRanks(c, n, size, r)
	}
	m := s.store(k).containers
	v := m.Open(nil)
	kept, rank, grown := v.AsSet(), 0, o.grown
	types.Union([]types.Set{*old}, kept.Rest, func(member []byte) bool {
		if chosen.has(rank) == drawn {
			if drawn && (kept.Ascending() || kept.Len() == 0) {
				kept.Add(member)
			} else {
				kept.AddByHash(member)
			}
			grown = grown || drawn && grownBy(s.encodings(k), kept, member)
		} else {
			c.Reply.Bulk(member)
		}
		rank++
		return true
	})
	s.openWrite(c, k, KindSet, &o) // other calls may have run
	o.grown = grown
	o.Clear()
	o.Container = kept.Container
	s.closeWrite(c, k, &o, n)
}

func runSRandMember(s *Space, c *Call) {
	p, ok := parsePick(c, "")
	if !ok {
		return
	}
	if v, ok := s.openRead(c, &c.Keys[0], KindSet); ok {
		p.run(s, c, v.Len(), func(rank, n int) { encodeMembers(c.Reply, &v, rank, n, math.MaxInt) })
	}
}

func runSMove(s *Space, c *Call) {
	s.addKeysForLegacy(c)
	from, to, member := &c.Keys[0], &c.Keys[1], c.Args[3]
	var source opened
	switch {
	case !s.openWrite(c, from, KindSet, &source):
		return
	case !source.exists():
		c.Reply.Int(0)
		return
	}
	if it, found := s.find(c, to); found && it.kind() != KindSet {
		c.Reply.Error(errWrongType)
		return
	}
	m := source.AsSet()
	if string(from.Bytes) == string(to.Bytes) {
		c.Reply.Int(oneIf(m.Has(member)))
		return
	}
	if !m.Delete(member) {
		c.Reply.Int(0)
		return
	}
	source.event = "srem"
	s.closeWrite(c, from, &source, 1)
	var destination opened
	s.openWrite(c, to, KindSet, &destination)
	m = prepareSet(c, &destination.Container)
	if m.Add(member) {
		destination.grown = destination.grown || grownBy(s.encodings(to), m, member)
		destination.event = "sadd"
		s.closeWrite(c, to, &destination, 1)
	}
	c.Reply.Int(1)
}

func runSScan(s *Space, c *Call) {
	v, e, ok := s.beginScan(c, KindSet)
	if !ok {
		return
	}
	m := v.AsSet()
	if m.Bare() && !c.Below(loggedScanLevel) { // its encoding is compact, or else scanSmall would have answered
		e.count = m.Len() + 1
	}
	visit := func(member []byte) {
		if e.matches(member) {
			c.Reply.Bulk(member)
			e.found++
		}
	}
	e.run(s, c, func(cursor uint64, n int) uint64 { return m.Scan(cursor, n, visit) })
}

// combineSets calls f for each member of the union, the intersection or the difference of sets: see types.Union.
func (s *Space) combineSets(
	c *Call, kind joinKind, sets []types.Set, rest func(members int), f func(member []byte) bool,
) {
	if kind == joinUnion {
		types.Union(sets, rest, f)
		return
	}
	s.probed(c, types.Filter(sets, kind == joinInter, rest, f), combineWork)
}

func runSInter(s *Space, c *Call)      { combine(s, c, joinInter) }
func runSUnion(s *Space, c *Call)      { combine(s, c, joinUnion) }
func runSDiff(s *Space, c *Call)       { combine(s, c, joinDiff) }
func runSInterStore(s *Space, c *Call) { combineAndStore(s, c, joinInter, nil) }
func runSUnionStore(s *Space, c *Call) { combineAndStore(s, c, joinUnion, nil) }
func runSDiffStore(s *Space, c *Call)  { combineAndStore(s, c, joinDiff, copiesToHashTable) }

// openSets opens the sets of several keys. If a key holds another type, it appends the error to the reply and returns
// false.
func (s *Space) openSets(c *Call, keys []Key) (sets []types.Set, ok bool) {
	sets = make([]types.Set, len(keys))
	for i := range keys {
		v, ok := s.openRead(c, &keys[i], KindSet)
		if !ok {
			return nil, false
		}
		sets[i] = *v.AsSet()
	}
	return sets, true
}

// mostAscending is the number of integers up to which Redis returns a result in ascending order.
const mostAscending = 512

// combine replies with the result. A short result of integers alone is in ascending order, like a set that contains it.
func combine(s *Space, c *Call, kind joinKind) {
	sets, ok := s.openSets(c, c.Keys)
	if !ok {
		return
	}
	from, n := c.Reply.Mark(), 0
	var numbers []int64
	// Replicas cut an overlong reply at different lengths, but must count the same work for a script.
	counted := c.Marks&Scripted != 0 && !c.Below(realWorkLevel)
	s.combineSets(c, kind, sets, s.rest(c), func(member []byte) bool {
		if n == len(numbers) && n < mostAscending {
			if number, ok := ParseInt(member); ok {
				numbers = append(numbers, number)
			}
		}
		n++
		c.Reply.Bulk(member)
		return counted || !c.Reply.Over()
	})
	if n == len(numbers) {
		slices.Sort(numbers)
		c.Reply.Truncate(from)
		c.Reply.Set(n)
		for _, number := range numbers {
			c.Reply.BulkInt(number)
		}
		return
	}
	c.Reply.InsertSet(from, n)
}

func runSInterCard(s *Space, c *Call) {
	keys, ok := parseAtLeast(c, c.Args[1], 1, errNumKeys)
	if !ok {
		return
	}
	if keys > len(c.Args)-2 {
		c.Reply.Error(errFewKeys)
		return
	}
	limit := 0
	for args := c.Args[2+keys:]; len(args) > 0; args = args[2:] {
		if len(args) < 2 || !Is(args[0], "limit") {
			c.Reply.Error(ErrSyntax)
			return
		}
		if limit, ok = parseAtLeast(c, args[1], 0, errLimit); !ok {
			return
		}
	}
	sets, ok := s.openSets(c, c.Keys)
	if !ok {
		return
	}
	n := 0
	s.combineSets(c, joinInter, sets, s.rest(c), func([]byte) bool {
		n++
		return n != limit
	})
	c.Reply.Int(int64(n))
}

// copiesToHashTable reports whether Redis keeps the difference of these sets in a hash table even if the result is small: it
// copies the first set and then removes the members of the others, if that is less work than a search for each member.
func copiesToHashTable(limits *Encodings, sets []types.Set) bool {
	first, search, remove := &sets[0], 0, 0
	for i := range sets {
		if sets[i].Len() > 0 {
			search += first.Len()
			remove += sets[i].Len()
		}
	}
	if search/2 <= remove {
		return false
	}
	grown := false
	first.Each(0, first.Len(), func(member []byte) bool {
		grown = grownBy(limits, first, member)
		return !grown
	})
	return grown
}

// combineAndStore stores the result under the first key, which may also be a source. startsGrown, which may be nil, reports
// whether Redis uses a hash table whatever the result is.
func combineAndStore(s *Space, c *Call, kind joinKind, startsGrown func(*Encodings, []types.Set) bool) {
	k := &c.Keys[0]
	sets, ok := s.openSets(c, c.Keys[1:])
	if !ok {
		return
	}
	v := s.store(k).containers.begin(nil)
	m, grown := v.AsSet(), startsGrown != nil && startsGrown(s.encodings(k), sets)
	s.combineSets(c, kind, sets, m.Rest, func(member []byte) bool {
		if !c.takes(0, elementBytes[KindSet]+len(member)) {
			return false
		}
		if m.Ascending() || m.Len() == 0 {
			m.Add(member)
		} else {
			m.AddByHash(member)
		}
		grown = grown || grownBy(s.encodings(k), m, member)
		return true
	})
	s.storeResult(c, k, KindSet, &m.Container, grown)
}

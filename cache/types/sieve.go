package types

// Sieve speeds up the difference of one container and many others, its sources. Looking up every member in every source
// takes time proportional to the product of their numbers. So once the lookups have cost as much as reading the small
// sources would, a Sieve reads them, and from then on tells which sources need no lookup. It works with hashes, so a
// source that it doesn't skip may still lack the member.
//
// Scripts are charged for the lookups, so any change to what is skipped requires a new feature level.
//
// The zero value skips nothing.
type Sieve struct {
	first map[uint32]int32 // for each hash, the first small source that has it; nil until Fill
	large []int32          // for each source, the first large one from there on, or else the number of sources
	cost  int              // of Fill, in lookups; 0 if there is nothing to fill
}

const sieveFrom = 8 // with fewer sources, the lookups are cheap enough

// SmallPart defines a small source: the container has more than this many times its members.
const SmallPart = 4

// NewSieve returns a Sieve for a container with the given number of members. size returns the length of a source.
func NewSieve(members, sources int, size func(source int) int) (s Sieve) {
	if sources < sieveFrom {
		return s
	}
	s.large = make([]int32, sources)
	for source, large := sources-1, sources; source >= 0; source-- {
		if n := size(source); n*SmallPart < members {
			s.cost += 2 * (1 + n)
		} else {
			large = source
		}
		s.large[source] = int32(large)
	}
	return s
}

// Due reports whether the caller should call Fill after this many lookups.
func (s *Sieve) Due(lookups int) bool { return s.cost > 0 && lookups > s.cost }

// Fill reads the small sources. read must call note with the hash of each member that a source shares with the
// container.
func (s *Sieve) Fill(read func(source int, note func(hash uint32))) {
	first, source := map[uint32]int32{}, int32(len(s.large))
	note := func(hash uint32) { first[hash] = source }
	for source--; source >= 0; source-- {
		if s.large[source] != source {
			read(int(source), note)
		}
	}
	s.first, s.cost = first, 0
}

// Skip returns the first source, starting at from, that may have a member with the given hash. If there is none, it
// returns the number of sources.
func (s *Sieve) Skip(from int, hash uint32) int {
	if s.first == nil {
		return from
	}
	return s.skip(from, hash)
}

func (s *Sieve) skip(from int, hash uint32) int {
	if from == len(s.large) {
		return from
	}
	next := s.large[from]
	if small, ok := s.first[hash]; ok {
		next = min(next, small)
	}
	return max(from, int(next))
}

// Probes counts how often an intersection or a difference has read a member or looked for one, and the bytes of these
// members. The numbers are equal in all stores.
type Probes struct {
	Made, MadeBytes   int
	Plain, PlainBytes int // as if no Sieve had skipped a source
}

// Add counts a member of the given length, which was read and then looked up made times instead of plain times.
func (p *Probes) Add(length, made, plain int) {
	p.Made, p.MadeBytes = p.Made+1+made, p.MadeBytes+(1+made)*length
	p.Plain, p.PlainBytes = p.Plain+1+plain, p.PlainBytes+(1+plain)*length
}

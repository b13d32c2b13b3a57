package cache

import (
	"math/bits"
	"slices"
)

// randomTries is the number of random places at which random looks for a key.
const randomTries = 128

// random returns a random key of c.DB that has not expired, chosen by c.Seed. All keys are almost equally likely,
// because the pages of a directory differ little in depth. The key is valid until the next change.
//
// If most tries hit expired items, random takes the next valid item after a random position instead. That may take as long
// as a look at the deadlines of all expired items.
func (s *Space) random(c *Call) (key []byte, ok bool) {
	total := uint64(s.count(c.DB))
	if total == 0 {
		return nil, false
	}
	r := draws(c.chance())
	// Only an expired item leads to another dict. Otherwise those with fuller pages would win more often.
	d := s.pickDict(c.DB, r.below(total))
	for range randomTries {
		e := r.below(uint64(len(d.dir)))
		pn := d.dir[e]
		// A page with less depth than the directory has several entries in it, so reject some of its hits.
		if r.below(1<<(d.depth()-d.st.head(pn).depth)) != 0 {
			continue
		}
		i, found := d.st.pages.at(pn).nth(r.below(uint64(min(d.keys, pagePlaces))))
		if !found {
			continue
		}
		if it := d.item(pn, i); !it.due(c.Now) {
			return it.key(), true
		}
		d = s.pickDict(c.DB, r.below(total))
	}
	return s.randomFrom(c, &r, total)
}

// nth returns the place of the item that has n others before it, if the page has so many.
func (p *page) nth(n uint64) (place uint32, found bool) {
	for i := range p.each {
		if n == 0 {
			return i, true
		}
		n--
	}
	return 0, false
}

// pickDict returns the dict that holds the n-th key of a database.
func (s *Space) pickDict(db int, n uint64) *dict {
	for sh := range s.eachHome {
		if d := sh.dict(db); d != nil {
			if n < uint64(d.keys) {
				return d
			}
			n -= uint64(d.keys)
		}
	}
	panic("cache: fewer keys than counted")
}

// randomFrom returns the first valid key after a random position.
func (s *Space) randomFrom(c *Call, r *draws, total uint64) (key []byte, ok bool) {
	start := s.pickDict(c.DB, r.below(total))
	homes := slices.Collect(s.eachHome)
	shard, from := slices.Index(homes, start.home), r.next()>>32
	for n := 0; n <= len(homes); n++ { // the first shard twice: from a position in it, and from its beginning
		if d := homes[shard].dict(c.DB); d != nil && len(d.dir) > 0 {
			for from < scanEnd {
				pn := d.pageOf(from << 32)
				d.visitPage(pn, c.Now, func(k []byte, _ item) {
					if !ok {
						key, ok = k, true
					}
				})
				if ok {
					return key, ok
				}
				from = d.pageEnd(from)
			}
		}
		shard, from = (shard+1)%len(homes), 0
	}
	return nil, false
}

// chance returns the seed of the call's draws. The seeds of a batch are consecutive, so Step changes the high half.
func (c *Call) chance() uint64 { return c.Seed + uint64(c.Step)<<32 }

// draws is a stream of random numbers from a seed: splitmix64 by Sebastiano Vigna.
type draws uint64

func (d *draws) next() uint64 {
	*d += 0x9e3779b97f4a7c15
	x := uint64(*d)
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// below returns a number from 0 to n-1. Its bias is less than n/2^64.
func (d *draws) below(n uint64) uint64 {
	hi, _ := bits.Mul64(d.next(), n)
	return hi
}

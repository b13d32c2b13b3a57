package cache

import (
	"math/bits"

	"duva/cache/internal/prefetch"
)

// A search for victims samples groups of eight places. Reaching a page costs several CPU cache misses, so a search for
// many victims takes a run of consecutive groups from each page that it picks. Neighbors in a page only share some hash
// bits, which makes a run as good a sample as separate groups.
//
// The pages themselves are always random. Consecutive pages tend to belong to one database and shard, so a search that
// sampled only those would evict hot keys while another database held cold ones.

const (
	maxRunGroups = 4
	runPlaces    = 8 * maxRunGroups
	sampleBatch  = 20 // runs whose cache misses overlap
)

// sampleRun is a few consecutive groups of a page.
type sampleRun struct {
	page  *page
	pn    uint32
	first uint32 // index of its first place
	items uint32 // a bit for each evictable item, counting from first
}

// lowest returns the position within the run and the place index for the lowest bit of items.
func (r *sampleRun) lowest(items uint32) (at, i uint32) {
	at = uint32(bits.TrailingZeros32(items)) % runPlaces
	return at, (r.first + at) % pagePlaces
}

// runGroups returns the length of a run in a search for limit victims. It divides the number of groups in a page, and
// leaves at least four runs for each of Eviction.Samples if limit allows that.
func runGroups(limit int) int {
	return 1 << (bits.Len(uint(max(limit*maxRunGroups/maxVictims, 1))) - 1)
}

// drawSamples adds random items to the candidates. budget is that of samplePage.
func (st *store) drawSamples(r *draws, budget *int, seed uint64, now Millis) {
	wanted, length := st.found.limit*min(max(st.eviction.Samples, 1), maxSamples), runGroups(st.found.limit)
	if st.eviction.Order == NearestDeadline {
		for range wanted {
			pn, ok := st.samplePage(r, budget)
			if !ok {
				return
			}
			st.sampleDeadlines(pn, now)
		}
		return
	}
	var drawn [sampleBatch]sampleRun
	for wanted > 0 {
		size := min((wanted+length-1)/length, sampleBatch)
		batch := st.drawRuns(drawn[:size], length, r, budget)
		for i := range batch {
			wanted -= st.findEvictable(&batch[i], uint32(length))
		}
		if st.lhd != nil {
			st.lhd.rate(batch, now)
		} else {
			st.rate(batch, seed, now)
		}
		if len(batch) < size {
			return
		}
	}
}

// drawRuns fills batch with random runs of length groups, and prefetches them. The result is shorter if samplePage runs
// out of budget.
func (st *store) drawRuns(batch []sampleRun, length int, r *draws, budget *int) []sampleRun {
	for n := range batch {
		batch[n].pn = st.randomPage(r)
		prefetch.Value(st.head(batch[n].pn))
		prefetch.Value(st.minimum(batch[n].pn))
	}
	for n := range batch {
		pn, ok := batch[n].pn, true
		if !st.hasVictims(pn) {
			pn, ok = st.samplePage(r, budget)
		}
		if !ok {
			return batch[:n]
		}
		p, g := st.pages.at(pn), uint32(r.below(groups))&^uint32(length-1)
		prefetch.Value(&p.control[g])
		prefetch.Slice(p.places[8*g:][:8*length])
		batch[n] = sampleRun{page: p, pn: pn, first: 8 * g}
	}
	return batch
}

// findEvictable sets r.items. If the run has none, it moves r to the next run in the page that does. It returns how
// many groups the run counts for. That is less than length only if some have no item with a deadline, so that a
// volatile policy draws more runs when such items are rare.
func (st *store) findEvictable(r *sampleRun, length uint32) (counted int) {
	const gather = 0x0002040810204081 // multiplying by this moves the top bit of each byte into the top byte
	for range groups / length {
		counted = int(length)
		for g := range length {
			items := uint32(r.page.mask(r.first/8+g)*gather>>56) << (8 * g % runPlaces)
			if st.eviction.Volatile && items != 0 {
				items = r.withDeadline(items)
				counted -= int(oneIf(items == 0))
			}
			r.items |= items
		}
		if r.items != 0 {
			break
		}
		r.first = (r.first + 8*length) % pagePlaces
	}
	return max(counted, 1)
}

// withDeadline returns those of the given items that have a deadline.
func (r *sampleRun) withDeadline(items uint32) (found uint32) {
	for ; items != 0; items &= items - 1 {
		at, i := r.lowest(items)
		found |= r.page.places[i].meta & metaDeadline / metaDeadline << at
	}
	return found
}

// rate adds the items in a batch to the candidates, for all policies except LHD and NearestDeadline.
func (st *store) rate(batch []sampleRun, salt uint64, now Millis) {
	for _, r := range batch {
		if n := st.head(r.pn).deadlines; n != 0 {
			prefetch.Slice(st.deadlines.at(n - 1)[r.first:][:bits.Len32(r.items)])
		}
	}
	for _, r := range batch {
		for items := r.items; items != 0; items &= items - 1 {
			_, i := r.lowest(items)
			st.found.add(candidate{st.score(r.pn, i, &r.page.places[i], salt, now), r.pn, i})
		}
	}
}

// prefetchKey starts to load a candidate's key into the CPU cache.
func (st *store) prefetchKey(c candidate) {
	st.slabs.Prefetch(st.pages.at(c.pn).places[c.i].ref, keyPrefetch)
}

// keyPrefetch covers a record's header and a typical key.
const keyPrefetch = recordHeader + 24

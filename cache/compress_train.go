package cache

import (
	"bytes"
	"sync"

	"duva/cache/internal/dense"
	"duva/cache/internal/dense/training"
)

// Trainer learns the dictionaries of a Keyspace, beside its owners. When Space.WantsTraining reports true, its caller
// runs a round:
//
//	for more := true; more; more = trainer.Step(pause) {
//		// call Space.Visit for one owner after the other
//	}
//
// The zero value is ready. It belongs to one goroutine at a time.
type Trainer struct {
	core    training.Trainer
	scanned bool // some owner has looked for samples since the last Step
	forget  bool
}

// learning is a store's side of the training.
type learning struct {
	bytes int // its part of the memory of all dictionaries

	// Reasons for a round.
	due      bool
	forget   bool // the keys were flushed, or the mode has changed
	changed  bool // a sweep has ended, or a dictionary has lost its last value here
	written  int  // bytes since the last survey
	surveyed int  // store.itemBytes at that time
	second   int64

	page       uint32 // where the search for picks and samples goes on
	collection int    // training.Trainer.Trainings of the present one
	scanned    int    // places, for that collection
	place      uint32
}

// Limits for all owners together.
const (
	surveyBytes    = 256 << 10 // the least growth or writes between two surveys
	surveyPages    = 128
	pickEvery      = 8       // items of the mean size
	collectionScan = 1 << 20 // places; with fewer samples by then, the training makes do with them
)

// WantsTraining reports whether the values have changed enough for a round. The Space must have a single owner.
func (s *Space) WantsTraining() bool {
	st := s.stores[0]
	z := st.compression
	if z == nil || z.mode == CompressAll {
		return false
	}
	l := &z.learning
	grown := z.mode == CompressLearned && st.itemBytes() > l.surveyed+l.surveyed/2+surveyBytes/st.layout.Owners
	return l.due || l.forget || grown
}

// everySecond checks the reasons for a round that could hold all the time.
func (l *learning) everySecond(st *store, second int64) {
	size := st.itemBytes()
	turned := st.compression.mode == CompressLearned && l.written > size/4+surveyBytes/st.layout.Owners
	l.second, l.due = second, l.due || l.changed || turned || size < l.surveyed/2
}

// Step ends a visit of all owners, and reports whether the round needs another. It may compute for 50 ms, and calls
// pause after about every 0.2 ms.
func (t *Trainer) Step(pause func()) (more bool) {
	scanned := t.scanned
	switch t.scanned = false; {
	case t.forget:
		t.forget = false
		t.core.Forget()
		return true
	case t.core.Phase() == training.Collecting && scanned && !t.core.Full():
		return true
	}
	return t.core.Step(pause)
}

// Visit takes the newest dictionaries from a Trainer, and gives it a slice of what it needs. The Space must have a
// single owner.
func (s *Space) Visit(t *Trainer) {
	st := s.stores[0]
	z := st.compression
	if z == nil || z.mode == CompressAll {
		return
	}
	l := &z.learning
	if l.forget {
		t.forget, l.forget, l.due = true, false, true
	}
	if t.forget {
		return
	}
	if plan := t.core.Plan(); plan != z.plan && z.mode == CompressLearned {
		if plan.Revision() != z.plan.Revision() {
			st.beginCompressionSweep(false)
		}
		z.plan = plan
	}
	l.bytes = t.core.Bytes() / st.layout.Owners
	switch t.core.Phase() {
	case training.Surveying:
		st.surveyValues(&t.core)
	case training.Collecting:
		t.scanned = st.collectValues(&t.core) || t.scanned
	}
}

// surveyValues reports the dictionaries in use, and picks values of some pages in proportion to their memory.
func (st *store) surveyValues(t *training.Trainer) {
	z, l := st.compression, &st.compression.learning
	l.due, l.changed, l.written, l.surveyed = false, false, 0, st.itemBytes()
	for _, slot := range z.slots {
		if slot.dictionary != nil {
			t.Uses(slot.dictionary, slot.raw)
		}
	}
	if z.mode != CompressLearned {
		return
	}
	pages, items, bytes := st.nextPages(max(surveyPages/st.layout.Owners, 1))
	// With few items, each is a pick.
	stride := max(bytes/max(items, 1)*min(1+items*st.layout.Owners/1024, pickEvery), 1)
	scale, sum := float64(stride)*float64(st.pages.live)/float64(max(len(pages), 1)), 0
	for _, pn := range pages {
		for i := range st.pages.at(pn).each {
			it := st.owner(pn).item(pn, i)
			memory := it.sampledMemory()
			if sum += memory; sum < stride {
				continue
			}
			if described, ok := it.describe(); ok {
				t.Pick(described, float64(sum/stride)*scale/float64(memory))
			}
			sum %= stride
		}
	}
}

// nextPages returns up to n pages for a survey, with the number of their items and their memory.
func (st *store) nextPages(n int) (pages []uint32, items, bytes int) {
	l := &st.compression.learning
	for left := min(st.pageEnd, duePages); left > 0 && len(pages) < n; left-- {
		if l.page = (l.page + 1) % st.pageEnd; !st.hasItems(l.page) {
			continue
		}
		pages = append(pages, l.page)
		for i := range st.pages.at(l.page).each {
			items, bytes = items+1, bytes+st.owner(l.page).item(l.page, i).sampledMemory()
		}
	}
	return pages, items, bytes
}

// sampledMemory returns the weight of an item in a survey. It usually need not read the record, which is far away.
func (it item) sampledMemory() int {
	st := it.d.st
	if it.s.meta&metaBlob == 0 && !st.hasExternal() || it.length() > longestCompressed {
		return st.slabs.Size(it.s.ref)
	}
	return it.recordMemory()
}

// describe returns an item for the training, and reports whether a dictionary could be of use to it.
func (it item) describe() (_ training.Item, ok bool) {
	form, ok := it.form()
	if !ok || it.patchwork() || !it.d.st.compressed(it.s) && !it.promising() {
		return training.Item{}, false
	}
	return training.Item{Key: it.key(), Form: form, Raw: it.length(), Stored: it.length() - it.savedBytes()}, true
}

// collectValues looks for a slice of samples. It returns false if it has seen enough of the store.
func (st *store) collectValues(t *training.Trainer) (scanned bool) {
	l := &st.compression.learning
	if l.collection != t.Trainings() {
		l.collection, l.scanned = t.Trainings(), 0
	}
	// A value that is among the samples twice would seem to recur.
	most := min(int(st.pageEnd)*pagePlaces, collectionScan/st.layout.Owners)
	for work := 0; work < compressionSlice && l.scanned < most && !t.Full(); work += 2 * visitWork {
		if l.place = (l.place + 1) % pagePlaces; l.place == 0 || l.page >= st.pageEnd {
			l.page = (l.page + 1) % st.pageEnd
		}
		l.scanned, scanned = l.scanned+1, true
		if !st.hasItems(l.page) || !st.pages.at(l.page).used(l.place) {
			continue
		}
		it := st.owner(l.page).item(l.page, l.place)
		if described, ok := it.describe(); ok && t.Wants(described) {
			t.Collect(st.value(it.s))
			st.endDecoding()
			work += described.Raw / 8 // decoding is that much faster than encoding
		}
	}
	return scanned
}

// testPlan returns the plan for CompressAll.
var testPlan = sync.OnceValue(func() *training.Plan {
	sample := bytes.Repeat([]byte(`{"field":"value","element":0123456789}`), 8)
	return training.Uniform(dense.Train([][]byte{sample, sample, sample, sample}, 1<<10, nil))
})

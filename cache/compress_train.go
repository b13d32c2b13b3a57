package cache

import (
	"bytes"
	"sync"

	"duva/cache/internal/dictcodec"
	"duva/cache/internal/dictcodec/training"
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
	scanned bool // some owner has asked for another visit since the last Step
	steps   int  // of core
	forget  bool
}

// learning is a store's side of the training.
type learning struct {
	bytes int // its part of the memory of all dictionaries

	// Reasons for a round.
	due      bool
	forget   bool // the keys were flushed, or the mode has changed
	changed  bool // a sweep has ended, or a dictionary has lost its last value here
	written  int  // bytes since the last survey, after their compression
	surveyed int  // store.itemBytes at that time
	saved    int  // by the compression of records, at that time
	second   int64

	loading int  // seconds for which further compressed values of snapshots are expected
	arrived bool // some have been loaded since the last survey

	survey valueSurvey
	first  pageWalk // as that survey began

	// The search for samples visits the pages in the same order, so it finds what the survey has found.
	collection int // Trainer.steps of the present one
	walk       pageWalk
	place      uint32 // the next one in the page of the walk
}

// Limits for all owners together.
const (
	surveyBytes     = 256 << 10 // the least growth between two surveys
	surveyWrites    = 32 << 10  // or the least bytes of writes
	collectionPages = 8192      // or those of the survey; the training makes do with the samples found by then
)

// WantsTraining reports whether the values have changed enough for a round. The Space must have a single owner.
func (s *Space) WantsTraining() bool {
	st := s.stores[0]
	z := st.compression
	if z == nil || z.mode == CompressAll {
		return false
	}
	l := &z.learning
	least := surveyBytes / st.layout.Owners
	grown := st.itemBytes() > l.surveyed+l.surveyed/2+least
	// In a full cache, new values without a dictionary can evict most of the others within a second.
	displaced := l.written > l.surveyed/16+least && z.raw-z.stored < l.saved-l.saved/16
	return l.due || l.forget || z.mode == CompressLearned && (grown || displaced)
}

// everySecond checks the reasons for a round that could hold all the time.
func (l *learning) everySecond(st *store, second int64) {
	size := st.itemBytes()
	turned := st.compression.mode == CompressLearned && l.written > size/4+surveyWrites/st.layout.Owners
	l.second, l.due = second, l.due || l.changed || turned || size < l.surveyed/2
	if l.loading > 0 {
		l.loading--
		l.due = l.due || l.loading == 0
	}
}

// loadPause is the number of seconds that may pass between the snapshots of two shards. After it, rare dictionaries are
// retired.
const loadPause = 10

func (l *learning) noteLoad() { l.loading, l.arrived = loadPause, true }

// Step ends a visit of all owners, and reports whether the round needs another. It may compute for 50 ms, and calls
// pause after about every 0.2 ms.
func (t *Trainer) Step(pause func()) (more bool) {
	scanned := t.scanned
	switch t.scanned = false; {
	case t.forget:
		t.forget = false
		t.core.Forget()
		return true
	case scanned && (t.core.Phase() == training.Surveying || !t.core.Full()):
		return true
	}
	t.steps++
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
		t.scanned = st.surveyValues(t) || t.scanned
	case training.Collecting:
		z.warm.blind = true
		t.scanned = st.collectValues(t) || t.scanned
		z.warm.blind = false
	}
}

// collectValues looks for a slice of samples. It returns false if it has seen enough of the store.
func (st *store) collectValues(t *Trainer) (scanned bool) {
	l := &st.compression.learning
	if l.collection != t.steps {
		l.collection, l.walk, l.place = t.steps, l.first, pagePlaces
	}
	most := max(uint32(collectionPages/st.layout.Owners), l.survey.walk.visited)
	for work := 0; work < compressionSlice && !t.core.Full(); work += 2 * visitWork {
		if l.place == pagePlaces {
			if l.walk.ended() || l.walk.visited >= most { // a value that is among the samples twice would seem to recur
				break
			}
			l.walk.next()
			l.place = 0
			if st.hasItems(l.walk.at) {
				st.fetch(st.pages.at(l.walk.at))
			}
		}
		pn, i := l.walk.at, l.place
		l.place, scanned = l.place+1, true
		if st.hasItems(pn) && st.pages.at(pn).used(i) {
			work += st.owner(pn).item(pn, i).collect(&t.core) / 8 // decoding is that much faster than encoding
		}
	}
	return scanned
}

// collect adds a value, or some of its leaves, to the samples if they are wanted. It returns their length.
func (it item) collect(t *training.Trainer) (bytes int) {
	described, ok := it.describe()
	if !ok || !t.Wants(described) {
		return 0
	}
	st := it.d.st
	if !it.large() {
		t.Collect(st.value(it.s))
		st.endDecoding()
		return described.Raw
	}
	v, step := it.container(), 1
	if described.Form == training.List { // one list may have to supply all samples, or be one of thousands
		step = t.Spacing()
	}
	for rank := 0; rank < v.Len() && !t.Full(); {
		leaf := v.LeafAt(rank)
		if sample := leaf.Bytes(); len(sample) >= shortestLeaf {
			t.Collect(sample)
			bytes += len(sample)
		}
		st.endDecoding()
		rank = leaf.From + step*(leaf.To-leaf.From)
	}
	return bytes
}

// testPlan returns the plan for CompressAll.
var testPlan = sync.OnceValue(func() *training.Plan {
	sample := bytes.Repeat([]byte(`{"field":"value","element":0123456789}`), 8)
	return training.Uniform(dictcodec.Train([][]byte{sample, sample, sample, sample}, 1<<10, nil))
})

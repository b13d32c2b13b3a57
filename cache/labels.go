package cache

import (
	"duva/cache/timeseries"
	"duva/cache/timeseries/labelindex"
	"duva/cache/types"
)

// Each dict has an index of its time series by their labels. It is derived from the keys, and changes together with
// them: when a series enters or leaves the dict, and after a command with the trait Relabels or AddsLinks. Appending a
// sample does neither. Because the index belongs to the dict, flushing and swapping databases needs no further work.

// series opens the item in v, and reports whether it is a time series. The item may be zero.
func (it item) series(v *types.Container) (timeseries.Series, bool) {
	if !it.ok() || it.kind() != kindMap {
		return timeseries.Series{}, false
	}
	*v = it.container()
	return timeseries.Open(v.AsMap()), mapTypeOf(v.AsMap()) == timeseries.Type
}

// relabel must be called after an item has received a map, or the labels or links of a series have changed. It reports
// whether the item is a series with links.
func (it item) relabel() (linked bool) { return it.ok() && it.kind() == kindMap && it.relabelMap() }

func (it item) relabelMap() (linked bool) {
	var v types.Container
	series, ok := it.series(&v)
	if !ok {
		return false
	}
	terms := make([]labelindex.Term, 0, 16)
	for name, value := range series.Labels().All() {
		terms = append(terms, labelindex.TermOf(it.d.st.layout.hashLabel, name, value))
	}
	for range series.Destinations() {
		terms = append(terms, labelindex.HasRules)
		break
	}
	it.d.setLabels(it.key(), terms)
	return series.HasLinks()
}

// hashLabel implements labelindex.Hash.
func (l *Layout) hashLabel(text []byte) uint64 { return hash(text, l.HashKey) }

// register is like relabel, and also adds the key to the link filter if necessary.
func (s *Space) register(k *Key, it item) {
	if it.relabel() {
		s.links.add(k)
	}
}

// unlabel must be called before an item loses a container that may be a time series.
func (it item) unlabel() {
	if it.d.labels != nil && it.kind() == kindMap {
		it.d.setLabels(it.key(), nil)
	}
}

// setLabels replaces the terms under which a key is indexed.
func (d *dict) setLabels(key []byte, terms []labelindex.Term) {
	if d.labels == nil {
		d.labels = new(labelindex.Index)
	}
	before := d.labels.Bytes()
	d.labels.Set(key, terms)
	d.st.countLabels(before, d.labels.Bytes())
	if d.labels.Len() == 0 {
		d.dropLabels()
	}
}

func (d *dict) dropLabels() {
	if d.labels != nil {
		d.st.countLabels(d.labels.Bytes(), 0)
		d.labels = nil
	}
}

// countLabels accounts for a change in the size of a label index.
func (st *store) countLabels(before, after int) {
	st.dirBytes += after - before
	st.dropped += uint64(max(before-after, 0))
}

// labelIndexes returns the label indexes of a database in some homes.
func labelIndexes(homes func(yield func(*shard) bool), db int) []*labelindex.Index {
	all := make([]*labelindex.Index, 0, 16)
	for home := range homes {
		if d := home.dict(db); d != nil && d.labels != nil {
			all = append(all, d.labels)
		}
	}
	return all
}

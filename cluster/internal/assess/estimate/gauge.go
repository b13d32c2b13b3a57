package estimate

import "duva/persist/rdb"

// leastSample is the memory of the smallest sample from which dictionaries are about as good as those of a server.
// It also has room for the part of a huge list.
const leastSample = 2 * mostPart

// Gauge measures some keys of an RDB file within a running server, which has less memory to spare than --assess.
type Gauge struct{ file fileSurvey }

// NewGauge returns a Gauge whose sample has about so many bytes. It needs twice as many for LeastCompressed.
func NewGauge(sampleBytes int64) *Gauge {
	s := NewSurvey(new(Source))
	s.sample.room = min(max(sampleBytes, leastSample), SampleBytes)
	return &Gauge{fileSurvey{Survey: s, databases: map[int]*Database{}}}
}

// Add adds the item that a reader has just returned.
func (g *Gauge) Add(in *rdb.Reader, item *rdb.Event) error {
	err := g.file.builder.read(in, item, in.Skipped())
	if err == nil {
		g.file.addItem(item)
	}
	return err
}

// LeastCompressed returns the lower end of the estimate for the memory of the keys with compression. Values that it
// could not measure do not count.
func (g *Gauge) LeastCompressed() (int64, error) {
	r, err := g.file.Estimate()
	if err != nil {
		return 0, err
	}
	return int64(r.total.packed - r.unread - r.margin), nil
}

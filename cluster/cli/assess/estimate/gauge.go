package estimate

import "duva/persist/rdb"

// minSample is the smallest sample, in bytes, that trains dictionaries about as well as a server does. It is also large
// enough for the part that is sampled from a huge list.
const minSample = 2 * maxPart

// Gauge estimates the memory for keys of an RDB file from inside a running server, which has less memory to spare than
// --assess.
type Gauge struct{ file fileSurvey }

// NewGauge returns a Gauge whose sample uses about sampleBytes, clamped to between minSample and SampleBytes.
// MinCompressed needs twice that much memory.
func NewGauge(sampleBytes int64) *Gauge {
	s := NewSurvey(new(Source))
	s.sample.room = min(max(sampleBytes, minSample), SampleBytes)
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

// MinCompressed returns the lower bound of the estimated memory for the keys, with compression. It excludes values that
// could not be measured.
func (g *Gauge) MinCompressed() (int64, error) {
	r, err := g.file.Estimate()
	if err != nil {
		return 0, err
	}
	return int64(r.total.packed - r.unread - r.margin), nil
}

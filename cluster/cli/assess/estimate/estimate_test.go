package estimate

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/persist/rdb"
)

// dataSet has the same keys as an RDB file and for a keyspace.
type dataSet struct {
	encoder rdb.Encoder
	body    []byte
	items   cache.Items
}

func (d *dataSet) addString(key string, value []byte, deadline int64) {
	d.body = d.encoder.AppendString(d.body, []byte(key), value, deadline)
	d.items.Add(0, []byte(key), value, deadline)
}

func (d *dataSet) addContainer(key string, kind rdb.Type, length int, element func(int) rdb.Element) {
	d.body = d.encoder.AppendContainer(d.body, []byte(key), kind, length, 0)
	d.items.AddContainer(0, []byte(key), kind, 0, 0, 0)
	for i := range length {
		e := element(i)
		d.body = d.encoder.AppendElement(d.body, &e)
		d.items.AddElement(&e)
	}
}

func (d *dataSet) file() []byte {
	var out bytes.Buffer
	w := rdb.NewWriter(&out, false)
	_, _ = w.Write(rdb.AppendHeader(nil, rdb.Header{UsedMemory: int64(len(d.body))}))
	_, _ = w.Write(d.body)
	_ = w.Finish()
	return out.Bytes()
}

// estimate assesses the file with a sample of 2 MiB.
func (d *dataSet) estimate(t *testing.T) *Result {
	s := NewSurvey(&Source{product: "Redis"})
	s.sample.room = 2 << 20
	require.NoError(t, s.readFile(bytes.NewReader(d.file()), 0))
	return estimate(t, s)
}

func estimate(t *testing.T, s *Survey) *Result {
	r, err := s.Estimate()
	require.NoError(t, err)
	return r
}

func job(i int) []byte {
	return fmt.Appendf(nil, `{"class":"MailWorker","args":[%d],"retry":true,"queue":"default","jid":"%x",`+
		`"tags":["billing","customer"],"template":"invoice_reminder","locale":"en_US","created_at":%d}`,
		i, rand.NewPCG(uint64(i), 1).Uint64(), 1700000000+i)
}

func noise(i, length int) []byte {
	b := make([]byte, length)
	_, _ = rand.NewChaCha8([32]byte{byte(i), byte(i >> 8)}).Read(b)
	return b
}

func TestTheEstimateIsCloseToALoadOfAllKeys(t *testing.T) {
	for _, tt := range []struct {
		name, says string
		fill       func(*dataSet)
	}{
		{"documents", `job: .* \d\.\dx`, func(d *dataSet) {
			for i := range 30_000 {
				d.addString(fmt.Sprint("job:", i), job(i), 0)
			}
		}},
		{"compressed by the client", "(?s)would save nothing.*already compressed", func(d *dataSet) {
			for i := range 8000 {
				d.addString(fmt.Sprint("blob:", i), noise(i, 100+i%2000), 0)
			}
		}},
		{"counters with TTLs", "too short", func(d *dataSet) {
			for i := range 140_000 {
				d.addString(fmt.Sprint("rate:", i), []byte("7"), int64(i%2)*1e12)
			}
		}},
		{"a few huge keys", "hash keys.*too large", func(d *dataSet) {
			for i := range 20_000 {
				d.addString(fmt.Sprint("rate:", i), []byte("7"), 0)
			}
			d.addString("model", make([]byte, 2<<20), 0)
			d.addContainer("queue", rdb.TypeList, 50_000, func(i int) rdb.Element { return rdb.Element{Text: job(i)} })
			d.addContainer("pages", rdb.TypeHash, 600, func(i int) rdb.Element {
				return rdb.Element{Text: fmt.Append(nil, i), Value: bytes.Repeat(job(i), 20)}
			})
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var d dataSet
			tt.fill(&d)
			r := d.estimate(t)
			assert.Less(t, r.sampledKeys, d.items.Len()/4)
			assert.Regexp(t, tt.says, r.Report(commands(), 2))

			whole := newEngine(1)
			require.NoError(t, whole.space.Load(&d.items, now))
			assert.InEpsilon(t, whole.itemBytes()+whole.space.Stats().TableBytes, r.total.raw, 0.05)
			whole.train()
			packed := whole.itemBytes() + whole.space.Stats().TableBytes
			assert.InEpsilon(t, packed, r.total.packed, 0.15)
			assert.InDelta(t, packed, r.total.packed, r.margin)
			assert.Less(t, r.margin, 0.15*r.total.packed+fixedError)
		})
	}
}

// partialSurvey has seen 1,000 of 100,000 keys of 1,000 bytes, in a server with some further megabytes.
func partialSurvey(further int, info string) (*Survey, *Database) {
	var source Source
	info += fmt.Sprintf("\nused_memory:%d\ndb0:keys=100000,expires=0", 101_400_000+further<<20)
	db := source.AddNode(ParseInfo(info))[0]
	s := NewSurvey(&source)
	for i := range 1000 {
		s.Add(Key{DB: db, Name: fmt.Sprint("row:", i), Type: "string", Size: 1000})
	}
	return s, db
}

// fetch gives each sampled key a value that takes as much in Duva as in the source.
func fetch(s *Survey) *Survey {
	for _, k := range s.Sample() {
		k.Memory = k.Size
		k.Value = LongString(k.Size)
	}
	return s
}

const partialBytes = 102e6 // of the small keys of partialSurvey in Duva

func TestMemoryThatNoSeenKeyExplainsCountsAsAGuess(t *testing.T) {
	s, _ := partialSurvey(200, "")
	assert.True(t, s.WantsSearch())
	r := estimate(t, fetch(s))
	assert.InEpsilon(t, partialBytes+200<<20, r.total.packed, 0.01)
	assert.Contains(t, r.Report(commands(), 2), "200 MB is a guess")

	s, _ = partialSurvey(0, "")
	assert.False(t, s.WantsSearch())
	assert.NotRegexp(t, "guess|unaccounted", estimate(t, fetch(s)).Report(commands(), 2))
}

func TestMemoryBesideAllKeysIsNamedButNotCounted(t *testing.T) {
	s, db := partialSurvey(0, "")
	db.keys = db.seen
	db.Complete = true
	r := estimate(t, fetch(s))
	assert.Less(t, r.total.packed, 4e6)
	assert.Contains(t, r.Report(commands(), 2), "94 MB of the server's memory is unaccounted for")
}

func TestAHugeKeyCountsOnceHoweverItIsFound(t *testing.T) {
	s, db := partialSurvey(200, "")
	s.Add(Key{DB: db, Name: "lucky", Type: "string", Size: 100 << 20})
	for range 2 {
		s.AddFound(Key{DB: db, Name: "sought", Type: "string", Size: 100 << 20})
		s.AddFound(Key{DB: db, Name: "small", Type: "string", Size: 100_000})
	}
	assert.False(t, s.WantsSearch())
	r := estimate(t, fetch(s))
	assert.InEpsilon(t, partialBytes+200<<20, r.total.packed, 0.01)
	assert.Contains(t, r.Report(commands(), 2), "larger than 64 MB (2 keys)")
	assert.NotContains(t, r.Report(commands(), 2), "guess")
}

func TestTheSearchFollowsKeysizesAndNames(t *testing.T) {
	s, db := partialSurvey(1, "db0_distrib_lists_items:4=20,256K=1\ndb0_distrib_strings_sizes:512=100000")
	assert.Equal(t, "list", s.SearchType())
	assert.True(t, s.WantsSearch())
	assert.True(t, s.Unusual([]byte("queue:7")))
	assert.False(t, s.Unusual([]byte("row:9f3a")))
	s.AddFound(Key{DB: db, Name: "queue:7", Type: "list", Size: 1 << 20})
	assert.False(t, s.WantsSearch())
}

func TestKeysThatVanishOrAreNotReadDoNotShrinkTheEstimate(t *testing.T) {
	for _, lost := range []int{500, 1000} {
		s, _ := partialSurvey(0, "")
		for _, k := range fetch(s).Sample()[:lost] {
			k.Value = nil
		}
		vanished := estimate(t, s)
		s, _ = partialSurvey(0, "")
		fetch(s).Shorten(1000 - lost)
		for _, r := range []*Result{vanished, estimate(t, s)} {
			assert.InEpsilon(t, partialBytes, r.total.packed, 0.01, lost)
			assert.Equal(t, lost == 1000, r.unread > 0)
		}
	}
}

func TestMergedNodesCountEachKeyOnce(t *testing.T) {
	var source Source
	source.AddNode(ParseInfo("db0:keys=5,expires=1"))
	source.AddNode(ParseInfo("db0:keys=7,expires=2\ndb1:keys=1"))
	source.Merge()
	assert.Equal(t, []*Database{{keys: 12, expiring: 3}, {Number: 1, keys: 1}}, source.Databases)
}

func FuzzAnyFileGetsAReportOrAnError(f *testing.F) {
	var d dataSet
	d.addString("job", job(1), 5)
	for _, kind := range []rdb.Type{rdb.TypeList, rdb.TypeSet, rdb.TypeHashListpack, rdb.TypeSortedSet} {
		d.addContainer(kind.String(), kind, 2, func(i int) rdb.Element { return rdb.Element{Text: noise(i, 1)} })
	}
	f.Add(d.file())
	f.Fuzz(func(t *testing.T, file []byte) {
		s, err := SurveyFile(bytes.NewReader(file), int64(len(file)))
		if err != nil {
			return
		}
		if r, err := s.Estimate(); err == nil {
			assert.NotRegexp(t, `(NaN|Inf) [MG%x]|[\x00-\x09\x0b-\x1f]`, r.Report(commands(), 2))
		}
	})
}

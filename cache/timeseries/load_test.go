package timeseries

import (
	"encoding/binary"
	"math"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/rdb"
)

// fields collects the fields of a file.
type fields []rdb.ModuleField

func (f fields) uints(numbers ...uint64) fields {
	for _, n := range numbers {
		f = append(f, rdb.ModuleField{Form: rdb.ModuleUint, Number: n})
	}
	return f
}

func (f fields) doubles(values ...float64) fields {
	for _, v := range values {
		f = append(f, rdb.ModuleField{Form: rdb.ModuleDouble, Number: math.Float64bits(v)})
	}
	return f
}

func (f fields) texts(texts ...string) fields {
	for _, text := range texts {
		f = append(f, rdb.ModuleField{Form: rdb.ModuleString, Bytes: []byte(text)})
	}
	return f
}

// when appends more if the condition holds.
func (f fields) when(condition bool, more fields) fields {
	if condition {
		return append(f, more...)
	}
	return f
}

// fileOf returns a series with the samples 10 1.5 and 13 2.5, and five rules whose open bucket has both.
func fileOf(version int) *rdb.Module {
	var none fields
	f := none.texts("old name").uints(0, 64).when(version >= 1, none.uints(compressedChunks)).
		when(version >= 2, none.uints(13).doubles(2.5).uints(2)).when(version >= 3, none.uints(uint64(PolicyMax))).
		when(version >= 2, none.uints(0)).when(version >= 8, none.uints(0).doubles(0)).uints(1).texts("site", "elm").uints(5)
	rule := func(g Aggregator) fields {
		return none.texts(g.String()).uints(10).when(version >= 6, none.uints(0)).uints(uint64(g), 10).when(version >= 9, none.uints(1))
	}
	f = slices.Concat(f,
		rule(Sum).doubles(4).when(3 <= version && version <= 6, none.uints(0)),
		rule(Range).doubles(2.5, 1.5).when(version <= 5, none.texts("\x00")),
		rule(Min).doubles(-math.MaxFloat64, 1.5).when(version <= 5, none.texts("\x00")),
		rule(Avg).doubles(4, 2).when(version >= 4, none.uints(0)),
		rule(First).doubles(1.5).when(version >= 3, none.uints(0)))
	if version < 2 {
		f = f.uints(2, 10).doubles(1.5).uints(13).doubles(2.5)
	} else {
		// The gap grows by 3. The values differ in 13 bits, after one leading zero.
		const codes = 0b01 | 3<<2 | 0b11<<7 | 1<<9 | 12<<14 | 0x1fff<<20
		f = f.uints(1, 8, 2, 33, math.Float64bits(1.5), 10, 13, 3, math.Float64bits(2.5), 1, 50).
			texts(string(binary.LittleEndian.AppendUint64(nil, codes)))
	}
	return &rdb.Module{Name: Type.Name, Version: version, Fields: f}
}

func TestAllVersionsLoad(t *testing.T) {
	for version := range fileVersion + 1 {
		s := newServer(t)
		require.NoError(t, s.Restore("k", Type, fileOf(version)), version)
		s.script(`RANGE k - + -> *2 *2 :10 +1.5 *2 :13 +2.5 .`)
		for name, want := range map[string]float64{"sum": 4, "range": 1, "min": 1.5, "avg": 2, "first": 1.5} {
			got, _ := Open(s.value("k").Map()).OpenBucket([]byte(name))
			assert.Equal(t, Sample{10, want}, got, "%s in version %d", name, version)
		}
	}
}

// Redis appends to the last chunk from its fields.
func TestSavedChunkHasTheStateForAppending(t *testing.T) {
	s, file := newServer(t), fileOf(fileVersion)
	require.NoError(t, s.Restore("k", Type, file))
	saved := s.value("k").Dump(false).Fields
	assert.Equal(t, file.Fields[len(file.Fields)-10:][:9], saved[len(saved)-10:][:9])
	assert.Less(t, len(s.value("k").Dump(true).Fields), len(saved)-4*6, "DUMP omits the rules")
}

func TestDamagedFilesAreRefused(t *testing.T) {
	end := len(fileOf(fileVersion).Fields)
	for _, tt := range []struct {
		field int
		value uint64
		want  string
	}{
		{1, 1 << 63, "options"}, {7, 7, "options"}, {11, 1 << 60, "missing"}, {14, 1025, "more than 1024"},
		{16, 0, "compaction rule"}, {18, 16, "compaction rule"}, {end - 12, 1 << 60, "missing"},
		{end - 11, 16, "damaged chunk"}, {end - 10, 1 << 60, "damaged chunk"}, {end - 9, 34, "damaged chunk"},
	} {
		file := fileOf(fileVersion)
		file.Fields[tt.field].Number = tt.value
		assert.ErrorContains(t, newServer(t).Restore("k", Type, file), tt.want, tt.field)
	}
	file := fileOf(1)
	file.Fields[len(file.Fields)-2].Number = 10
	assert.ErrorContains(t, newServer(t).Restore("k", Type, file), "ascending order")
}

// exercise runs each kind of command on a series that has been accepted.
func (s *server) exercise() {
	for _, line := range []string{"INFO k DEBUG", "REVRANGE k - + COUNT 3 AGGREGATION twa,last 7 EMPTY", "ADD k 11 1", "DEL k 12 300",
		"ADD k 5000 1", "RANGE k - + AGGREGATION avg 1000"} {
		s.do("%s", line)
	}
	s.reload("k")
}

// FuzzLoad changes two fields of a valid file.
func FuzzLoad(f *testing.F) {
	f.Add(byte(9), byte(19), uint64(math.MaxInt64), byte(0), []byte("name"))
	f.Add(byte(4), byte(3), uint64(1), byte(255), []byte("12345678"))
	f.Fuzz(func(t *testing.T, version, numberAt byte, number uint64, textAt byte, text []byte) {
		s, file := newServer(t), fileOf(int(version)%(fileVersion+1))
		file.Fields[int(numberAt)%len(file.Fields)].Number = number
		file.Fields[len(file.Fields)-1-int(^textAt)%len(file.Fields)].Bytes = text
		if s.Restore("k", Type, file) == nil {
			s.exercise()
		}
	})
}

// FuzzCheck overwrites part of one entry.
func FuzzCheck(f *testing.F) {
	f.Add(byte(1), uint16(aggregatorAt), []byte{byte(TWA)})
	f.Add(byte(2), uint16(29), []byte{1})
	f.Add(byte(3), uint16(tailSamplesAt), []byte{3})
	f.Fuzz(func(t *testing.T, rank byte, at uint16, patch []byte) {
		s := newServer(t)
		s.must("CREATE k LABELS a b; CREATE d; CREATERULE k d AGGREGATION avg 50")
		for i := range maxTail + 5 {
			s.do("ADD k %d %d", 2*i+i%2, i%7)
		}
		m := s.value("k").Map()
		_, _, value := m.At(int(rank) % m.Len())
		if copy(value[int(at)%len(value):], patch); s.value("k").Check() == nil {
			s.exercise()
		}
	})
}

package vectorset

import (
	"encoding/binary"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache/module"
	"duva/persist/rdb"
)

// sample returns the fields of a set with a projection, attributes, and two elements.
func sample(t testing.TB, option string) *rdb.Module {
	c := newClient(t)
	c.line("VADD k REDUCE 2 VALUES 3 1 2 3 a SETATTR {} " + option)
	c.line("VADD k REDUCE 2 VALUES 3 3 -2 1 b " + option)
	return c.value("k").Dump(true)
}

// Positions in a sample.
const (
	dimField, countField, settingsField, flagsField, inputDimField, matrixField = 0, 1, 2, 3, 4, 5
	nameField, componentsField, nodeField                                       = 6, 8, 9
)

func TestDumpDependsOnlyOnTheContents(t *testing.T) {
	c := newClient(t)
	for seed, key := range []string{"a", "b"} {
		for _, i := range rand.New(rand.NewPCG(uint64(seed), 1)).Perm(100) {
			c.do("VADD", key, "FP32", blob(near(rand.New(rand.NewPCG(uint64(i), 0)), 20)), strconv.Itoa(i))
		}
		c.do("VREM", key, "50")
	}
	assert.Equal(t, c.value("a").Dump(true), c.value("b").Dump(true))
}

func TestLoadKeepsAnOldRandomProjection(t *testing.T) {
	c, m := newClient(t), sample(t, "NOQUANT")
	m.Fields[matrixField].Bytes = []byte(blob([]float32{0, 0, 1, 2, 0, 0}))
	require.NoError(t, c.Restore("k", Type, m))
	assert.Equal(t, m.Fields[matrixField], c.value("k").Dump(true).Fields[matrixField])
	c.line("VADD k REDUCE 2 VALUES 3 2 9 3 c NOQUANT")
	assert.Equal(t, "3 4", c.line("VEMB k c"))
}

func TestLoadTurnsAnInfiniteVectorIntoZeros(t *testing.T) {
	c, m := newClient(t), sample(t, "NOQUANT")
	m.Fields[componentsField].Bytes = []byte(blob([]float32{float32(math.NaN()), 0}))
	require.NoError(t, c.Restore("k", Type, m))
	assert.Equal(t, "0 0", c.line("VEMB k a"))
}

func TestLoadRejectsDamage(t *testing.T) {
	c := newClient(t)
	for _, tt := range []struct {
		field  int
		number uint64
		text   string
		want   string
	}{
		{dimField, 0, "", "0 dimensions"}, {dimField, 1 << 40, "", "dimensions"}, {countField, 0, "", "0 elements"},
		{countField, 1 << 29, "", "missing"}, {countField, 1, "", "too many fields"}, {settingsField, 3, "", "quantization"},
		{settingsField, 1 << 8, "", "its M"}, {flagsField, 7, "", "flags"}, {inputDimField, 0, "", "projection"},
		{matrixField, 0, "1234", "projection"}, {nameField, 0, "b", "twice"}, {componentsField, 0, "123", "wrong size"},
		{nodeField, 0, "", "incomplete"}, {nodeField, math.MaxUint64, "", "missing"},
	} {
		m := sample(t, "Q8")
		m.Fields[tt.field].Number, m.Fields[tt.field].Bytes = tt.number, []byte(tt.text)
		assert.ErrorContains(t, c.Restore("k", Type, m), tt.want, "%+v", tt)
	}
	for m := sample(t, "Q8"); len(m.Fields) > 0; {
		m.Fields = m.Fields[:len(m.Fields)-1]
		assert.Error(t, c.Restore("k", Type, m), "%d fields", len(m.Fields))
	}
}

// exercise runs the commands on the key k, which must be valid afterwards.
func (c client) exercise() {
	v := c.value("k")
	require.NoError(c.t, c.Restore("copy", Type, v.Dump(true)))
	for _, name := range c.do("VRANGE", "k", "-", "+") {
		require.NoError(c.t, v.Check())
		c.do("VEMB", "k", name)
		c.do("VSIM", "k", "ELE", name, "WITHSCORES")
		require.Equal(c.t, []string{"1"}, c.do("VREM", "k", name))
	}
	require.False(c.t, v.Exists())
}

func TestCheckRejectsEveryChangeThatTheCommandsCannotBear(t *testing.T) {
	rejected, m := 0, sample(t, "BIN")
	for rank := range 6 {
		for at := range 32 {
			for _, change := range []byte{1, 0x80} {
				c := newClient(t)
				require.NoError(t, c.Restore("k", Type, m))
				k, name, value := c.value("k").Map().At(rank)
				if at >= len(value) {
					continue
				}
				if c.value("k").Edit(k, name)[at] ^= change; c.value("k").Check() != nil {
					rejected++
				} else {
					c.exercise()
				}
			}
		}
	}
	assert.Greater(t, rejected, 50)

	c := newClient(t)
	require.NoError(t, c.Restore("k", Type, m))
	module.SetHead(c.value("k").Write(), []byte("short"))
	assert.Error(t, c.value("k").Check())
}

// FuzzLoad's input is a series of varints. An even one is a number times two, and an odd one precedes a string of half
// that length.
func FuzzLoad(f *testing.F) {
	for _, option := range []string{"Q8", "NOQUANT", "BIN"} {
		var seed []byte
		for _, field := range sample(f, option).Fields {
			if field.Form == rdb.ModuleString {
				seed = append(binary.AppendUvarint(seed, uint64(2*len(field.Bytes)+1)), field.Bytes...)
			} else {
				seed = binary.AppendUvarint(seed, 2*field.Number)
			}
		}
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		m := new(rdb.Module)
		for n, size := binary.Uvarint(b); size > 0; n, size = binary.Uvarint(b) {
			field := rdb.ModuleField{Form: rdb.ModuleUint, Number: n / 2}
			if b = b[size:]; n%2 == 1 {
				length := min(n/2, uint64(len(b)))
				field, b = rdb.ModuleField{Form: rdb.ModuleString, Bytes: slices.Clone(b[:length])}, b[length:]
			}
			m.Fields = append(m.Fields, field)
		}
		if c := newClient(t); c.Restore("k", Type, m) == nil {
			c.exercise()
		}
	})
}

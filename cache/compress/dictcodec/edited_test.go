package dictcodec

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func valueOf(t testing.TB, raw []byte) Value {
	compressed, ok := new(Encoder).Encode(trained(), raw, 2*len(raw))
	require.True(t, ok)
	return Value{Dictionary: trained(), Compressed: compressed, Length: len(raw)}
}

// requireParts reads random parts of a value in both ways.
func requireParts(t *testing.T, v *Value, want []byte, random *rand.Rand) {
	buffer := make([]byte, v.Length+Slack)
	for range 20 {
		at := random.IntN(len(want))
		part := want[at:min(at+1+random.IntN(1<<random.IntN(12)), len(want))]
		index, got := v.AppendIndex(nil, at+len(part)), bytes.Repeat([]byte{'?'}, len(part))
		if v.Seek(got, at, index) {
			require.Equal(t, part, got)
		}
		if got = bytes.Repeat([]byte{'?'}, len(part)); at < v.Length {
			v.Scan(got, at, index, buffer)
			require.Equal(t, part, got)
		}
	}
}

func FuzzEditsAndPartialReads(f *testing.F) {
	text := slices.Concat(records(1000, 100)...)
	runs := slices.Concat(make([]byte, 9000), text[:99], bytes.Repeat([]byte("abc"), 4000), bytes.Repeat(text[:70], 99))
	for seed, raw := range [][]byte{{7}, text[:40], text, runs, randomBytes(1, 3000)} {
		f.Add(raw, uint64(seed))
	}
	f.Fuzz(func(t *testing.T, raw []byte, seed uint64) {
		if len(raw) == 0 {
			return
		}
		v, want, random := valueOf(t, raw), bytes.Clone(raw), rand.New(rand.NewPCG(seed, 1))
		for round := range 12 {
			requireParts(t, &v, want, random)
			e := Edit{max(len(want)+20-random.IntN(1<<random.IntN(18)), 0), text[round:][:random.IntN(50)]}
			want = append(want, make([]byte, max(e.End()-len(want), 0))...)
			copy(want[e.At:], e.Bytes)
			edited, ok := v.With(e)
			require.True(t, ok)
			_, ok = WithEdits{trained()}.Check(edited, len(want))
			require.True(t, ok)
			require.Equal(t, want, WithEdits{trained()}.Unpack([]byte("$"), edited, len(want))[1:])
			if v = edited.Value(trained()); round%3 == 0 {
				compressed, ok := new(Encoder).EncodeRest(&v, v.Unchanged(), want, 2*len(want))
				require.True(t, ok)
				v = Value{Dictionary: trained(), Compressed: compressed, Length: len(want)}
			}
		}
	})
}

func FuzzCheckedEditsCanBeRead(f *testing.F) {
	v := valueOf(f, records(1000, 1)[0][:90])
	edited, _ := v.With(Edit{97, []byte("end")})
	for i := range edited {
		f.Add([]byte(edited[:i+1]), uint16(100))
		f.Add([]byte(slices.Concat(edited[:i], Edited{edited[i] ^ 2}, edited[i+1:])), uint16(100))
	}
	f.Fuzz(func(t *testing.T, src []byte, length uint16) {
		d := WithEdits{trained()}
		if b, ok := d.Check(src, int(length)); ok {
			v := Edited(b).Value(trained())
			requireParts(t, &v, d.Unpack(nil, b, int(length)), rand.New(rand.NewPCG(1, 1)))
		}
	})
}

func TestAValueThatGrowsInStepsFindsTheRepeatsBetweenThem(t *testing.T) {
	var raw []byte
	for i := range 600 {
		raw = append(raw, randomBytes(byte(i*i*i%59), 60)...)
	}
	v := valueOf(t, raw[:6000])
	for v.Length < len(raw) {
		compressed, ok := new(Encoder).EncodeRest(&v, v.Length, raw[:v.Length+500], len(raw))
		require.True(t, ok)
		v.Compressed, v.Length = compressed, v.Length+500
	}
	assert.Less(t, len(v.Compressed), len(valueOf(t, raw).Compressed)*21/20)
}

func TestZerosFillTheGapBeforeAnEdit(t *testing.T) {
	v := valueOf(t, []byte("a"))
	edited, _ := v.With(Edit{3, []byte("b")})
	assert.Equal(t, "a\x00\x00b", string(WithEdits{trained()}.Unpack(randomBytes(1, 99)[:0], edited, 4)))
}

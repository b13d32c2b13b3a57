package dictcodec

import (
	"bytes"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAParsedDictionaryEqualsTheTrainedOne(t *testing.T) {
	want := *trained()
	got, err := Parse(want.Append(nil))
	require.NoError(t, err)
	want.loaded = true
	assert.True(t, assert.ObjectsAreEqual(&want, got))
}

func TestParseRefusesDamagedDictionaries(t *testing.T) {
	intact := trained().Append(nil)
	for at, want := range map[int]string{1: "cannot have", 2: "prefix code", 2 + len(trained().symbols) + 3: "phrase 0"} {
		damaged := bytes.Clone(intact)
		damaged[at] ^= 0x10
		_, err := Parse(damaged)
		assert.ErrorContains(t, err, want)
	}
	_, err := Parse(append(intact, make([]byte, MaxText)...))
	assert.ErrorContains(t, err, "cannot have")
}

func FuzzParsedDictionariesAreUsable(f *testing.F) {
	value := records(1000, 1)[0]
	f.Add(Train(records(0, 4), 1<<10, nil).Append(nil))
	f.Fuzz(func(t *testing.T, b []byte) {
		if d, err := Parse(b); err == nil {
			require.Equal(t, b, d.Append(nil))
			requireRoundTrip(t, d, value)
		}
	})
}

// Checked bytes give one result, whatever the buffer has had and whatever follows them.
func FuzzCheckedBytesDecode(f *testing.F) {
	d := trained()
	for _, value := range append(records(1000, 2), bytes.Repeat([]byte("ab"), 9000), []byte("a")) {
		compressed, _ := new(Encoder).Encode(d, value, 2*len(value))
		checked, ok := d.Check(slices.Concat(compressed, make([]byte, 5)), len(value))
		require.True(f, ok && bytes.Equal(compressed, checked))
		f.Add(compressed, uint16(len(value)))
	}
	f.Fuzz(func(t *testing.T, src []byte, length uint16) {
		compressed, ok := d.Check(src, int(length))
		if !ok {
			return
		}
		ones := bytes.Repeat([]byte{0xff}, int(length)+Slack)
		first, ok := d.Decode(make([]byte, len(ones)), compressed)
		require.True(t, ok)
		second, ok := d.Decode(ones, slices.Concat(compressed, ones))
		require.True(t, ok && bytes.Equal(first, second))
	})
}

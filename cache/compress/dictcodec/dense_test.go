package dictcodec

import (
	"bytes"
	"flag"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache/evict/hittest"
)

var folder = flag.String("dense.folder", "", "the benchmarks take each file in this folder as a value")

func records(from, n int) (all [][]byte) {
	r := hittest.NewRecords(1)
	for i := range n {
		all = append(all, []byte(r.JSON(from+i, 32)))
	}
	return all
}

func randomBytes(seed byte, n int) []byte {
	b := make([]byte, n)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(b)
	return b
}

var trained = sync.OnceValue(func() *Dictionary { return Train(records(0, 300), 16<<10, nil) })

// requireRoundTrip bypasses the check of Encode, which would hide a fault.
func requireRoundTrip(t *testing.T, d *Dictionary, value []byte) (length int) {
	compressed, ok := new(Encoder).encode(d, value, 2*len(value))
	require.True(t, ok)
	for _, behind := range [][]byte{nil, bytes.Repeat([]byte{0xff}, 9)} {
		decoded, ok := d.Decode(make([]byte, len(value)+Slack), slices.Concat(compressed, behind))
		require.True(t, ok && bytes.Equal(value, decoded), "%.80q", value)
	}
	return len(compressed)
}

func TestRecordsShrinkWithADictionaryOfOthers(t *testing.T) {
	for _, value := range records(1000, 50) {
		assert.Less(t, requireRoundTrip(t, trained(), value), len(value)/5)
	}
}

func TestCopiesOfEachLengthAndDistanceReturn(t *testing.T) {
	noise := randomBytes(1, 70_000)
	d := Train(slices.Repeat([][]byte{noise[:9000]}, 12), MaxText, nil)
	for _, length := range []int{0, 1, 3, 4, 8, 31, 32, 33, 131, 132, 253, 254, 255, 4099, 4100, 9000} {
		requireRoundTrip(t, d, d.searched[len(d.searched)-length:])
		requireRoundTrip(t, d, d.searched[:length])
		for _, distance := range []int{1, 2, 31, 32, 33, 255, 256, 2047, 2048, 65535, 65536} {
			value := slices.Clone(noise[:distance])
			for i := range length {
				value = append(value, value[i])
			}
			requireRoundTrip(t, trained(), value)
		}
	}
}

func TestEncodeKeepsToItsLimit(t *testing.T) {
	value := records(1000, 1)[0]
	length := requireRoundTrip(t, trained(), value)
	for most := range length + 2 {
		_, ok := new(Encoder).Encode(trained(), value, most)
		assert.Equal(t, most >= length, ok, most)
	}
}

func TestAJobCompressesInSlicesOfAnySize(t *testing.T) {
	value := slices.Concat(append(records(1000, 9), randomBytes(1, 999))...)
	run := func(slice, most int) (compressed []byte) {
		e, j := new(Encoder), Job{Dictionary: trained(), Value: value, MaxLen: most}
		for done := false; !done; {
			compressed, done = e.Continue(&j, slice)
		}
		return compressed
	}
	for _, slice := range []int{1, 9, 1000, len(value)} {
		decoded, ok := trained().Decode(make([]byte, len(value)+Slack), run(slice, 2*len(value)))
		assert.True(t, ok && bytes.Equal(value, decoded), slice)
		assert.Nil(t, run(slice, 999))
	}
}

func TestEncodeRefusesWhatItCannotDecode(t *testing.T) {
	broken := *trained()
	broken.text = bytes.ToUpper(broken.text)
	value := records(1000, 1)[0]
	_, ok := new(Encoder).Encode(&broken, value, len(value))
	assert.False(t, ok)
}

func TestRandomBytesAndBitmapsAreNotPromising(t *testing.T) {
	assert.True(t, Promising(records(0, 1)[0]))
	assert.False(t, Promising(randomBytes(1, 500)))
	assert.False(t, Promising(bytes.Repeat([]byte{0, 0, 0, 4, 0, 0x81, 0}, 1000)))
}

func FuzzRoundTrip(f *testing.F) {
	f.Add(records(1000, 1)[0], records(1001, 1)[0])
	f.Add([]byte("aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaab"), []byte{})
	f.Fuzz(func(t *testing.T, value, sample []byte) {
		requireRoundTrip(t, trained(), value)
		requireRoundTrip(t, Train([][]byte{sample, value, sample, value}, 1<<10, nil), value)
	})
}

func FuzzDecode(f *testing.F) {
	for seed := range byte(20) {
		f.Add(randomBytes(seed, 8*int(seed)), uint16(seed)*50)
	}
	f.Fuzz(func(t *testing.T, src []byte, length uint16) {
		memory := make([]byte, int(length)+2*Slack)
		value, ok := trained().Decode(memory[:int(length)+Slack], src)
		require.True(t, !ok || len(value) == int(length))
		require.Equal(t, make([]byte, Slack), memory[int(length)+Slack:])

		fast, portable := make([]byte, int(length)+Slack), make([]byte, int(length)+Slack)
		for first := range uint(min(8*len(src), 64)) {
			at, bit := copyShort(trained(), fast, src, uint(length)/2, first)
			wantAt, wantBit := copyShortPortable(trained(), portable, src, uint(length)/2, first)
			if at > wantAt { // a kernel may also do longer copies
				require.Greater(t, int(trained().steps[peek(src, wantBit)>>(64-codeBits)].length), Slack)
				require.Equal(t, portable[:wantAt], fast[:wantAt], first)
				copy(portable, fast)
				continue
			}
			require.True(t, at == wantAt && bit == wantBit && bytes.Equal(fast, portable), first)
		}
	})
}

// benchmarkValues returns a dictionary, and other values than its samples.
func benchmarkValues(b *testing.B) (*Dictionary, [][]byte) {
	values := records(0, 4000)
	if *folder != "" {
		files, err := os.ReadDir(*folder)
		require.NoError(b, err)
		require.Greater(b, len(files), 8, "the folder needs a file for each value")
		values = nil
		for _, i := range rand.New(rand.NewPCG(1, 1)).Perm(len(files)) {
			value, err := os.ReadFile(filepath.Join(*folder, files[i].Name()))
			require.NoError(b, err)
			values = append(values, value)
		}
	}
	n := 0
	for size := 0; n < len(values)/2 && size < 16*MaxText; n++ {
		size += len(values[n])
	}
	return Train(values[:n], MaxText, nil), values[n:]
}

func BenchmarkEncode(b *testing.B) {
	d, values := benchmarkValues(b)
	var e Encoder
	raw, stored := 0, 0
	for i := 0; b.Loop(); i++ {
		value := values[i%len(values)]
		compressed, _ := e.Encode(d, value, 2*len(value))
		raw, stored = raw+len(value), stored+min(len(compressed), len(value))
	}
	b.ReportMetric(float64(raw)/float64(stored), "ratio")
}

func BenchmarkDecode(b *testing.B) {
	d, values := benchmarkValues(b)
	var e Encoder
	var all [][]byte
	var buffer []byte
	for _, value := range values {
		compressed, _ := e.Encode(d, value, 2*len(value))
		all, buffer = append(all, slices.Concat(compressed, make([]byte, 8))), slices.Grow(buffer, len(value)+Slack)
	}
	for i := 0; b.Loop(); i++ {
		d.Decode(buffer[:len(values[i%len(all)])+Slack], all[i%len(all)])
	}
}

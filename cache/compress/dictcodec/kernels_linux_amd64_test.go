package dictcodec

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// guarded is memory between two pages that nobody may touch.
type guarded []byte

func newGuarded(t testing.TB) guarded {
	page, n := syscall.Getpagesize(), 1<<20
	all, err := syscall.Mmap(-1, 0, n+2*page, syscall.PROT_NONE, syscall.MAP_ANON|syscall.MAP_PRIVATE)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, syscall.Munmap(all)) })
	require.NoError(t, syscall.Mprotect(all[page:page+n], syscall.PROT_READ|syscall.PROT_WRITE))
	return all[page : page+n]
}

// place copies b to the start of the memory, or so that it ends a gap before the end.
func (g guarded) place(r *rand.Rand, b []byte, gap int) []byte {
	at := r.IntN(2) * (len(g) - len(b) - gap)
	return slices.Clip(append(g[at:at], b...))
}

// extended appends about n bytes of noise, pieces of a text, and repeats.
func extended(value []byte, r *rand.Rand, text []byte, n int) []byte {
	for end := len(value) + n; len(value) < end; {
		length := r.IntN(min(2<<r.IntN(13), n) + 1)
		switch kind := r.IntN(5); {
		case kind == 0:
			value = append(value, randomBytes(byte(r.Int()), length%100)...)
		case kind == 1 && len(value) > 0:
			distance := 1 + r.IntN(min(1<<r.IntN(18), len(value)))
			for range length {
				value = append(value, value[len(value)-distance])
			}
		default:
			from := []int{0, max(len(text)-length, 0), r.IntN(len(text)), r.IntN(len(text))}[r.IntN(4)]
			value = append(value, text[from:min(from+length, len(text))]...)
		}
	}
	return value
}

// The check in Encode would hide a fault of a kernel, because the value would just stay raw.
func FuzzKernelsEqualThePortableCodeAndStayInTheirBuffers(f *testing.F) {
	for i, record := range records(1000, 40) {
		f.Add(record[:i%2*len(record)], uint64(i))
	}
	raw, packed, text := newGuarded(f), newGuarded(f), newGuarded(f)
	dictionaries := []*Dictionary{trained(), Train(nil, 1<<10, nil), Train(records(0, 500), MaxText, nil)}
	f.Fuzz(func(t *testing.T, start []byte, seed uint64) {
		r := rand.New(rand.NewPCG(seed, 1))
		d := *dictionaries[r.IntN(len(dictionaries))]
		d.text = text.place(r, d.text, 0)
		d.searched = d.text[:len(d.searched)]
		var kernel Encoder
		for range 50 {
			value := slices.Clone(start[:min(len(start), sliceBytes)])
			value = extended(value, r, d.text, 1+r.IntN(2<<r.IntN(17)))
			most := []int{2 * len(value), r.IntN(len(value) + 1)}[r.IntN(2)]
			at := r.IntN(4) / 3 * r.IntN(len(value))

			portable, want := kernel, make([]byte, most+8)
			got := packed.place(r, want, 0)
			before := portable.writePortable(&d, value[:at], 0, want, bitWriter{})
			copy(got, want)
			kernel = portable
			w := portable.writePortable(&d, value, at, want, before)
			require.Equal(t, w, kernel.writeSlice(&d, raw.place(r, value, r.IntN(2*Slack)), at, got, before))
			require.True(t, bytes.Equal(want, got))
			if w.length() > most {
				continue
			}

			src := packed.place(r, want[:w.length()], 0)
			buffer := raw.place(r, make([]byte, len(value)+Slack), 0)
			decoded, ok := d.Decode(buffer, src)
			require.True(t, ok && bytes.Equal(value, decoded))
			src[r.IntN(len(src))] ^= byte(r.Int())
			requireEqualDecoders(t, &d, buffer, src)
		}
	})
}

// requireEqualDecoders compares the kernels on bytes that may be damaged.
func requireEqualDecoders(t *testing.T, d *Dictionary, buffer, src []byte) {
	clear(buffer)
	other := make([]byte, len(buffer))
	at, bit := copySSE2(d, buffer, src, 0, 0)
	wantAt, wantBit := copyShortPortable(d, other, src, 0, 0)
	require.True(t, at == wantAt && bit == wantBit && bytes.Equal(buffer, other))

	got, ok := d.Decode(buffer, src)
	defer func(had bool) { avx2 = had }(avx2)
	avx2 = false
	want, wantOK := d.Decode(other, src)
	require.Equal(t, wantOK, ok)
	if _, valid := d.Check(src, len(buffer)-Slack); valid {
		require.True(t, ok && bytes.Equal(want, got))
	}
}

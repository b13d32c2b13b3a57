package resp

import (
	"bytes"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// numbered is a Codec that keeps the values itself, and packs each into its number.
type numbered struct {
	values  []string
	unpacks int
}

func (c *numbered) Pack(value []byte) []byte {
	c.values = append(c.values, string(value))
	return strconv.AppendInt(value, int64(len(c.values)-1), 10)
}

func (c *numbered) Unpack(dst, packed []byte, _ int) []byte {
	c.unpacks++
	number, _ := ParseInt(packed)
	return append(dst, c.values[number]...)
}

func TestAVitalReplyPacksItsShortElements(t *testing.T) {
	shared := &Shared{WhenGarbage: func(*byte, func()) func() { return func() {} }}
	for seed := range uint64(20) {
		random, codec := rand.New(rand.NewPCG(seed, 0)), new(numbered)
		r, plain := &Reply{Bounds: &Bounds{Piece: 128 + random.IntN(200), Shared: shared}, Vital: true}, new(Reply)
		var ends []Mark
		for range 2000 {
			from, plainFrom := r.Mark(), plain.Mark()
			r.PackWith(codec)
			choice := random.IntN(20)
			value := bytes.Repeat([]byte{'a' + byte(choice)}, random.IntN(40))
			fill := func(r *Reply, from Mark) {
				if choice == 2 {
					r.Error("ERR first")
				}
				for range 1 + len(value)%9 {
					r.Bulk(value)
				}
				switch choice {
				case 0:
					r.Truncate(from)
				case 1:
					r.InsertArray(from, 2)
				}
			}
			fill(r, from)
			fill(plain, plainFrom)
			require.Equal(t, choice == 2, r.Failed(from, r.Mark()))
			require.Equal(t, plain.Span(plainFrom, plain.Mark()), r.Span(from, r.Mark()))
			ends = append(ends, r.End(from))
		}
		require.Equal(t, plain.Len(), r.Len())
		require.Less(t, r.Held(), r.Len()/4)

		codec.unpacks = 0
		var out Reply
		var at Mark
		for _, end := range ends {
			at = out.Join(r, at, end, 50, plain.Len()+1)
			r.Free(at)
		}
		require.Equal(t, plain.Bytes(), out.Bytes())
		require.LessOrEqual(t, codec.unpacks, len(codec.values), "each piece is unpacked once")
		require.Equal(t, len(r.Buf), r.Held())
	}
}

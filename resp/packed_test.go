package resp

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// repeated is a Codec for values that repeat one byte.
type repeated struct{}

func (repeated) Pack(value []byte) []byte { return append(value, value[0]) }

func (repeated) Unpack(dst, packed []byte, length int) []byte {
	return append(dst, bytes.Repeat(packed, length)...)
}

func TestAReplyWithPackedPartsEqualsAPlainOne(t *testing.T) {
	shared := &Shared{WhenGarbage: func(*byte, func()) func() { return func() {} }}
	for seed := range uint64(20) {
		random := rand.New(rand.NewPCG(seed, 0))
		r, plain := &Reply{Bounds: &Bounds{Piece: 64 + random.IntN(500), Shared: shared}}, new(Reply)
		for range 50 {
			from, plainFrom := r.Mark(), plain.Mark()
			value := bytes.Repeat([]byte{'-' + byte(random.IntN(3))}, 250+random.IntN(20))
			r.PackWith(repeated{})
			if !r.Packed(repeated{}, value[:1], len(value)) {
				r.Bulk(value)
			}
			r.Owned(value, value)
			plain.Bulk(value)
			plain.Owned(value, value)
			switch random.IntN(4) {
			case 0:
				r.Truncate(from)
				plain.Truncate(plainFrom)
			case 1:
				r.InsertArray(from, 2)
				plain.InsertArray(plainFrom, 2)
			}
			require.False(t, r.Failed(from, r.Mark()))
			require.Equal(t, plain.Span(plainFrom, plain.Mark()), r.Span(from, r.Mark()))
		}
		require.Positive(t, shared.PackedBytes())
		require.Equal(t, plain.Len(), r.Len())
		require.Equal(t, plain.Bytes(), r.Bytes())
		require.Equal(t, plain.Bytes(), bytes.Join(r.Segments(nil), nil))

		var sent []byte
		for at, end := (Mark{}), r.Mark(); at != end; r.Free(at) {
			var out Reply
			at = out.Join(r, at, end, 100, 100)
			sent = out.AppendTo(sent)
		}
		require.Equal(t, plain.Bytes(), sent)
		r.Reset()
		assert.Zero(t, shared.Bytes())
		assert.Zero(t, shared.PackedBytes())
	}
}

func TestAReplyBeyondTheRoomDoesNotAffectTheNextOne(t *testing.T) {
	r := &Reply{Bounds: &Bounds{Shared: &Shared{Room: func() int64 { return 0 }}}}
	value := make([]byte, 200)
	for range 2 * crowdedFrom / len(value) {
		r.Bulk(value)
	}
	next := r.End(Mark{})
	r.Bulk(value)
	r.End(next)
	assert.Equal(t, AppendBulk(AppendError(nil, errCrowded), value), r.Bytes())
}

package pieces

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

func TestRepliesDoNotDependOnTheirPieces(t *testing.T) {
	const nested, fault = "*2\r\n$3\r\na\nb\r\n:7\r\n", "-WRONGTYPE not a list\r\n"
	const answer = "+OK\r\n*3\r\n" + nested + fault + nested
	for size := 1; size <= len(answer); size++ {
		var r Replies
		for piece := range slices.Chunk([]byte(answer), size) {
			require.Less(t, r.Complete(), 2)
			r.Add(piece)
			r.Add(nil)
		}
		require.Equal(t, 2, r.Complete())
		assert.Equal(t, "+OK\r\n", string(r.Next()))
		assert.Equal(t, "*3\r\n", string(r.Line()))

		out := resp.Reply{Bounds: &resp.Bounds{Piece: 4}}
		r.MoveNext(&out)
		second := out.Mark()
		r.MoveNext(&out)
		assert.Equal(t, nested+fault, string(out.Bytes()))
		assert.Equal(t, "WRONGTYPE", string(out.Code(second)))
		assert.Equal(t, nested, string(r.Next()))
	}
}

func TestAPieceThatHasBeenReadIsNotKept(t *testing.T) {
	var r Replies
	for range 4 {
		r.Add([]byte(":1\r\n"))
	}
	table := r.later
	r.Next()
	r.Next()
	assert.Equal(t, [][]byte{nil, nil, []byte(":1\r\n")}, table)
}

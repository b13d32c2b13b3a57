package pubsubqueue

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestQueuedMessagesAreNotMoved(t *testing.T) {
	var q Queue
	first := map[*byte]bool{}
	for i := range 300 {
		q.Copy(make([]byte, 1+i%100*1000))
		first[&q.own[len(q.own)-1][0]] = true
	}
	for piece := range q.Pieces() {
		assert.True(t, first[&piece[0]], "the piece has moved")
		delete(first, &piece[0])
	}
	assert.Empty(t, first, "a piece has moved")
}

func TestQueuesKeepTheOrderAndCountEachMessageOnce(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	var queues [2]Queue
	var want [2]string
	memory := 0
	for step := range 3000 {
		i, b := r.IntN(2), bytes.Repeat([]byte{byte(step)}, 1+r.IntN(50))
		switch kind := r.IntN(100); {
		case kind == 0:
			memory -= queues[i].Clear()
			want[i] = ""
		case kind < 30:
			got, freed := queues[i].Take(nil, 2*len(b))
			require.Equal(t, want[i][:min(len(want[i]), 2*len(b))], string(got))
			memory -= freed
			want[i] = want[i][len(got):]
		case kind < 50:
			memory += queues[i].Copy(b)
			want[i] += string(b)
		case kind < 70:
			memory += queues[i].Keep(b)
			want[i] += string(b)
		default:
			m := &Message{Bytes: b}
			for j := range queues {
				memory += queues[j].Share(m)
				want[j] += string(b)
			}
		}
		seen := map[*Message]bool{}
		require.Equal(t, queues[0].Audit(seen)+queues[1].Audit(seen), memory)
		require.Equal(t, want[i], string(bytes.Join(slices.Collect(queues[i].Pieces()), nil)))
		require.Equal(t, len(want[i]), queues[i].Len())
	}
	assert.Equal(t, memory, queues[0].Clear()+queues[1].Clear())
}

package snapstream

import (
	"bytes"
	"io"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/rdb"
)

func newQueue() *Queue { return &Queue{Buffered: new(atomic.Int64), Taken: func() {}} }

func TestAParserContinuesAtAnyByteAndEndsOnlyAfterComplete(t *testing.T) {
	values := [][]byte{[]byte("short"), bytes.Repeat([]byte("long"), 10_000)}
	body := rdb.AppendHeader(nil, rdb.Header{})
	for i, value := range values {
		body = new(rdb.Encoder).AppendString(body, []byte{byte(i)}, value, 0)
	}
	var file bytes.Buffer
	out := rdb.NewWriter(&file, true)
	out.Write(body)
	out.Finish()

	for _, size := range []int{1, 7, 4096, file.Len()} {
		q := newQueue()
		p, chunks := NewParser(q, rdb.Options{}), slices.Collect(slices.Chunk(file.Bytes(), size))
		var got [][]byte
		for ended := false; !ended; {
			e, err := p.Next()
			ready := err != ErrWait
			if ready {
				require.NoError(t, err)
			} else {
				q.Notify(func() { ready = true })
			}
			for ; !ready && len(chunks) > 0; chunks = chunks[1:] {
				q.Add(chunks[0])
			}
			if !ready {
				q.Complete()
			}
			if err == nil && e.Kind == rdb.KindItem {
				got = append(got, bytes.Clone(e.Value))
			}
			ended = err == nil && e.Kind == rdb.KindEnd
		}
		assert.Equal(t, values, got, size)
		assert.True(t, q.complete, size)
		assert.Zero(t, q.Buffered.Load(), size)
	}
}

func TestClosingAQueueWakesAndFailsItsParser(t *testing.T) {
	q, woken := newQueue(), false
	q.Add([]byte("REDIS"))
	p := NewParser(q, rdb.Options{})
	_, err := p.Next()
	require.Equal(t, ErrWait, err)
	q.Notify(func() { woken = true })
	require.False(t, woken)
	q.Close()
	assert.True(t, woken)
	_, err = p.Next()
	assert.ErrorIs(t, err, errClosed)
	assert.Zero(t, q.Buffered.Load())
}

func TestAFastStreamGivesOthersATurn(t *testing.T) {
	q := newQueue()
	for range 3 * turnChunks {
		q.Add([]byte{1})
	}
	read, err := io.ReadAll(q)
	assert.Equal(t, ErrWait, err)
	assert.Len(t, read, turnChunks)
}

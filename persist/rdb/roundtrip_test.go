package rdb

import (
	"bytes"
	"io"
	"math/rand/v2"
	"strconv"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"

	"duva/actor/sim/simtest"
)

// randomString returns a number, repeated words or noise, of up to most bytes.
func randomString(r *rand.Rand, most int) []byte {
	switch r.IntN(4) {
	case 0:
		return strconv.AppendInt(nil, int64(r.Uint64())>>r.IntN(64), 10)
	case 1:
		return bytes.Repeat([]byte("word "), r.IntN(most/5))
	}
	b := make([]byte, r.IntN(most))
	for i := range b {
		b[i] = byte(r.Uint32())
	}
	return b
}

// Two encoders append in turn, like the owners of two shards, and one writer writes their buffers.
func TestTheReaderReturnsAllWrittenItems(t *testing.T) { // seed:D4
	for seed := range simtest.Rounds(uint64(30)) {
		r := rand.New(rand.NewPCG(seed, 1))
		var file bytes.Buffer
		var want []Event
		w := NewWriter(&file, true)
		w.Write(AppendHeader(nil, Header{RedisVersion: "7.0.15"}))
		encoders := []Encoder{{Compress: true}, {Compress: seed%2 == 0}}
		for range 40 {
			db := r.IntN(16)
			b := AppendSelect(nil, db)
			for range r.IntN(20) {
				most := 200
				if r.IntN(50) == 0 {
					most = 200_000
				}
				e := Event{Kind: KindItem, DB: db, Key: randomString(r, 100), Value: randomString(r, most)}
				if r.IntN(2) == 0 {
					e.Deadline = 1 + r.Int64N(1<<62)
				}
				switch r.IntN(6) {
				case 0:
					idle := r.Uint64N(1 << 40)
					b = appendLength(append(b, opIdle), idle)
					e.Use = Use{Idle: uint32(min(idle, 1<<32-1)), HasIdle: true}
				case 1:
					e.Use = Use{Freq: byte(r.IntN(256)), HasFreq: true}
					b = append(b, opFreq, e.Use.Freq)
				}
				if r.IntN(5) == 0 {
					b = append(encoders[0].AppendHead(b, e.Key, len(e.Value), e.Deadline), e.Value...)
				} else {
					b = encoders[r.IntN(2)].AppendString(b, e.Key, e.Value, e.Deadline)
				}
				want = append(want, e)
			}
			w.Write(b)
		}
		require.NoError(t, w.Finish())
		require.Equal(t, int64(file.Len()), w.Bytes())

		for _, in := range []io.Reader{bytes.NewReader(file.Bytes()), iotest.HalfReader(bytes.NewReader(file.Bytes()))} {
			reader := NewReader(in, Options{Size: int64(file.Len()) * int64(seed%2)})
			rest := want
			for {
				e, err := reader.Next()
				if err == io.EOF {
					break
				}
				require.NoError(t, err, "seed %d", seed)
				if e.Kind != KindItem {
					continue
				}
				require.NotEmpty(t, rest, "seed %d", seed)
				require.True(t, bytes.Equal(rest[0].Key, e.Key) && bytes.Equal(rest[0].Value, e.Value), "seed %d: %.40q", seed, e.Key)
				e.Key, e.Value, e.Offset = rest[0].Key, rest[0].Value, 0
				require.Equal(t, rest[0], e, "seed %d", seed)
				rest = rest[1:]
			}
			require.Empty(t, rest, "seed %d", seed)
			require.Equal(t, int64(file.Len()), reader.Offset())
		}
	}
}

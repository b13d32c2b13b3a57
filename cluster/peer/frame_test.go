package peer

import (
	"bytes"
	"encoding/binary"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// readFrom reads one piece of a stream into in, at most n bytes long.
func readFrom(stream io.Reader, in *Input, n int) bool {
	room := in.Room()
	got, err := stream.Read(room[:min(n, len(room))])
	in.Add(got)
	return err == nil
}

func TestFramesArriveWholeHoweverTheStreamIsCut(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	var stream, want [][]byte
	for i := range 60 {
		body := bytes.Repeat([]byte{byte(i)}, []int{0, 900, 20_000, 700_000}[i*i%31%4]*(i%3)/2+r.IntN(50))
		want = append(want, body)
		stream = append(stream, AppendFrame(nil, Raft, body))
	}
	for _, most := range []int{1, 8, 1000, 1 << 20} {
		in, all := Input{Limit: MaxBody}, bytes.NewReader(bytes.Join(stream[:min(len(stream), 5*most)], nil))
		var got [][]byte
		for more := true; more; {
			kind, body, err := in.Next()
			require.NoError(t, err)
			if kind == 0 {
				more = readFrom(all, &in, 1+r.IntN(most))
				continue
			}
			got = append(got, body)
		}
		require.Len(t, got, min(len(stream), 5*most))
		for i := range got {
			require.True(t, bytes.Equal(want[i], got[i]), "frame %d: the memory of a body is not used again", i)
		}
		assert.Len(t, in.buf, in.at, "no part of a frame is left")
	}
}

// TestAShortEntryKeepsNoLongBuffer covers a group with few writes beside a busy one: its entries stay in memory for long,
// and each would otherwise keep the buffer that it shared with entries of the busy group.
func TestAShortEntryKeepsNoLongBuffer(t *testing.T) {
	stream := bytes.NewReader(bytes.Repeat(append(AppendFrame(nil, RaftData, make([]byte, 10_000)), AppendFrame(nil, RaftData, []byte("short"))...), 20))
	in := Input{Limit: MaxBody}
	short, buffers := 0, map[*byte]bool{}
	for more := true; more; {
		kind, body, err := in.Next()
		require.NoError(t, err)
		if kind == 0 {
			more = readFrom(stream, &in, 1<<20)
			buffers[&in.buf[:1][0]] = true
			continue
		}
		if len(body) == len("short") {
			in.buf[in.at-1]++
			assert.Equal(t, "short", string(body))
			short++
		}
	}
	assert.Equal(t, 20, short)
	assert.Less(t, len(buffers), 8, "a buffer of which nothing was kept is used again")
}

func TestBorrowedFramesNeedNoAllocation(t *testing.T) {
	const frames = 200
	var stream []byte
	for i := range frames {
		stream = AppendFrame(stream, RaftData, bytes.Repeat([]byte{byte(i)}, 20))
	}
	in, sum := Input{Limit: MaxBody, Reuses: true}, 0
	assert.Zero(t, testing.AllocsPerRun(20, func() {
		sum = 0
		for rest, got := stream, 0; got < frames; {
			if kind, body, _ := in.Next(); kind != 0 {
				got, sum = got+1, sum+int(body[19])
			} else {
				n := copy(in.Room(), rest)
				in.Add(n)
				rest = rest[n:]
			}
		}
	}))
	assert.Equal(t, frames*(frames-1)/2, sum)
}

func TestAFalseLengthReservesLittleMemory(t *testing.T) {
	in := Input{Limit: MaxBody}
	head := binary.LittleEndian.AppendUint32(nil, MaxBody)
	in.Room()
	in.Add(copy(in.Room(), append(head, make([]byte, HeadBytes)...)))
	kind, _, err := in.Next()
	require.NoError(t, err)
	assert.Zero(t, kind)
	assert.LessOrEqual(t, len(in.Room()), trusted)

	in = Input{Limit: HandshakeMax}
	in.Add(copy(in.Room(), append(head, make([]byte, HeadBytes)...)))
	_, _, err = in.Next()
	assert.ErrorContains(t, err, "at most 900 are allowed")
	assert.LessOrEqual(t, cap(in.buf), leastRoom)
}

func TestAChangedBitIsFound(t *testing.T) {
	frame := AppendFrame(nil, Pulse, []byte("tick"))
	for i := 4 * 8; i < len(frame)*8; i++ {
		in := Input{Limit: MaxBody}
		in.Add(copy(in.Room(), frame))
		in.buf[i/8] ^= 1 << (i % 8)
		_, _, err := in.Next()
		assert.ErrorIs(t, err, ErrDamaged, "bit %d", i)
	}
}

func FuzzInput(f *testing.F) {
	f.Add(AppendFrame(AppendFrame(nil, Raft, []byte("a")), Pulse, nil), 3)
	f.Fuzz(func(t *testing.T, stream []byte, piece int) {
		in, all := Input{Limit: 1 << 20}, bytes.NewReader(stream)
		var back []byte
		for more := true; more; {
			kind, body, err := in.Next()
			if err != nil {
				return
			}
			if kind == 0 {
				more = readFrom(all, &in, 1+piece&0xffff)
				continue
			}
			back = AppendFrame(back, kind, body)
		}
		assert.Equal(t, stream[:len(back)], append([]byte{}, back...))
	})
}

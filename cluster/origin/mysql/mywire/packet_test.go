package mywire

import (
	"bytes"
	"crypto/rand"
	"io"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAPacketOfSeveralFramesIsJoined(t *testing.T) {
	payload := append(make([]byte, frameBytes), 1)
	frames := AppendPacket(nil, 0, payload)
	got, sequence, used, err := Scan(frames, MaxPacketBytes)
	require.NoError(t, err)
	assert.True(t, bytes.Equal(payload, got))
	assert.EqualValues(t, 1, sequence)
	assert.Len(t, frames, used)

	_, _, _, err = Scan(frames[:headerBytes], MaxLoginBytes)
	assert.ErrorIs(t, err, errMalformed, "the header is enough to refuse it")
}

func TestRewriteLeavesQuotesAndCommentsAlone(t *testing.T) {
	sql, order := Rewrite("SELECT '$1', `$1`, a$1, $2 /* $1 */, $1, $2 -- $3")
	assert.Equal(t, "SELECT '$1', `$1`, a$1, ? /* $1 */, ?, ? -- $3", sql)
	assert.Equal(t, []int{1, 0, 1}, order)
}

func readerOf(in []byte) *Reader {
	return &Reader{Next: func() ([]byte, error) {
		payload, _, used, err := Scan(in, MaxLoginBytes)
		if in = in[used:]; used == 0 || err != nil {
			return nil, io.EOF
		}
		return payload, nil
	}}
}

func packets(payloads ...string) (out []byte) {
	for _, payload := range payloads {
		out = AppendPacket(out, 0, []byte(payload))
	}
	return out
}

func TestARequestForALocalFileEndsTheConnection(t *testing.T) {
	_, err := readerOf(packets("\xfbfile")).Result(nil, 1)
	assert.ErrorIs(t, err, errMalformed)
}

func FuzzReader(f *testing.F) {
	const end = "\xfe\x00\x00\x00\x00"
	for _, code := range []byte{typeLong, typeTime, typeDateTime, typeDecimal, typeBit} {
		column := "\x00\x00\x00\x00\x01a\x00\x0c\x3f\x00\x00\x00\x00\x00" + string([]byte{code}) + "\x00\x00\x03"
		f.Add(packets("\x01", column, end, "\x00\x00\x04\x01\x02\x03\x04", end))
		f.Add(packets("\x00\x01\x00\x00\x00\x01\x00\x00\x00", column, end))
	}
	f.Fuzz(func(t *testing.T, in []byte) {
		prepared, _ := readerOf(in).Statement(nil)
		for _, s := range []*Statement{nil, {}, prepared} {
			result, _ := readerOf(in).Result(s, 2)
			require.LessOrEqual(t, len(result.Rows), 2)
			for _, row := range result.Rows {
				require.Len(t, row, len(result.Columns))
			}
		}
	})
}

func FuzzLogin(f *testing.F) {
	greeting := "\x0a9.6\x00" + string(make([]byte, 44)) + sha2Plugin
	f.Add(packets(greeting, "\x01\x04", "\x01key"))
	f.Add(packets(greeting, "\xfe"+nativePlugin+"\x00"+string(make([]byte, nonceBytes)), "\x00"))
	f.Add(packets(greeting, "\xfemysql_clear_password\x00"))
	f.Fuzz(func(t *testing.T, in []byte) {
		next := readerOf(in).Next
		payload, _ := next()
		g, err := ParseGreeting(payload)
		login := Login{Greeting: g, Password: "never in plain text", TrustKey: true, Random: rand.Reader}
		for answer := login.Response(); err == nil; answer, _, err = login.Receive(payload) {
			require.NotContains(t, string(answer), login.Password)
			payload, _ = next()
		}
	})
}

func TestAnEmptyFrameFollowsAFullOne(t *testing.T) {
	assert.Equal(t, []byte{0, 0, 0, 1}, AppendPacket(nil, 0, make([]byte, frameBytes))[headerBytes+frameBytes:])
}

func TestAnEmptyArgumentIsNotNull(t *testing.T) {
	const nullsAt = headerBytes + 10
	packet := (&Statement{order: []int{0, 1}}).AppendExecute(nil, [][]byte{{}, nil})
	assert.Equal(t, []byte{0b10, 1, typeVarString, 0, typeVarString, 0, 0}, packet[nullsAt:])
}

func TestRowsOutliveTheirPackets(t *testing.T) {
	packets := [][]byte{{1}, make([]byte, 17), {markEnd}, {1, 'a'}, {1, 'b'}, {markEnd, 0, 0}}
	var in []byte
	r := Reader{Next: func() ([]byte, error) {
		in, packets = append(in[:0], packets[0]...), packets[1:]
		return in, nil
	}}
	result, err := r.Result(nil, 2)
	require.NoError(t, err)
	assert.Equal(t, [][][]byte{{{'a'}}, {{'b'}}}, result.Rows)
}

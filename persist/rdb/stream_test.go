package rdb

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// streamOfRedis is a stream from the DUMP of redis-server 7.0.15, which has two groups and a deleted entry.
const streamOfRedis = "\x01\x10\x00\x00\x00\x00\x00\x00\x00\x05\x00\x00\x00\x00\x00\x00\x00\x01@QQ\x00\x00\x00\x19\x00\x02\x01\x01\x01\x02\x01\x84name\x05\x83age\x04\x00\x01" +
	"\x02\x01\x00\x01\x00\x01\x83ann\x04\x1e\x01\x05\x01\x01\x01\x00\x01\x01\x01\x01\x01\x84name\x05\x83bob\x04\x06\x01\x02\x01\x01\x01\xdf\xff\x02\x83c" +
	"id\x04\x83007\x04\x05\x01\xff\x02\x06\x00\x05\x01\x05\x02\x03\x02\x03one\x06\x00\x03\x03\x00\x00\x00\x00\x00\x00\x00\x05\x00\x00\x00\x00\x00\x00\x00\x01\x85" +
	"\x13\xfd\xa7\xa2\x01\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x05\x00\x00\x00\x00\x00\x00\x00\x02\x85\x13\xfd\xa7\xa2\x01\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x06\x00\x00\x00\x00" +
	"\x00\x00\x00\x00\x87\x13\xfd\xa7\xa2\x01\x00\x00\x01\x02\x05alice\x85\x13\xfd\xa7\xa2\x01\x00\x00\x02\x00\x00\x00\x00\x00\x00\x00\x05\x00\x00\x00\x00\x00\x00\x00\x01" +
	"\x00\x00\x00\x00\x00\x00\x00\x05\x00\x00\x00\x00\x00\x00\x00\x02\x03bob\x87\x13\xfd\xa7\xa2\x01\x00\x00\x01\x00\x00\x00\x00\x00\x00\x00\x06\x00\x00\x00\x00\x00\x00\x00\x00" +
	"\x03two\x05\x01\x81\xff\xff\xff\xff\xff\xff\xff\xff\x00\x01\x04idle\x87\x13\xfd\xa7\xa2\x01\x00\x00\x00"

func streamLines(all []Element) (lines []string) {
	for _, e := range all {
		line := fmt.Sprintf("%d %q", e.Text[0], e.Text[1:])
		if e.Text[0] == StreamNode {
			line += fmt.Sprintf(" %d bytes", len(e.Value))
		} else {
			for i := range len(e.Value) / 8 {
				line += fmt.Sprint(" ", int64(Number(e.Value, i)))
			}
		}
		lines = append(lines, line)
	}
	return lines
}

func TestStreamOfRedis(t *testing.T) { // types:T14
	item, all, err := readPayload(payload("\x13"+streamOfRedis, Version))
	require.NoError(t, err)
	assert.Equal(t, TypeStream, item.Type)
	one, two, three := `"\x00\x00\x00\x00\x00\x00\x00\x05\x00\x00\x00\x00\x00\x00\x00\x01"`, `"\x00\x00\x00\x00\x00\x00\x00\x05\x00\x00\x00\x00\x00\x00\x00\x02"`, `"\x00\x00\x00\x00\x00\x00\x00\x06\x00\x00\x00\x00\x00\x00\x00\x00"`
	now, later := fmt.Sprint(" ", Number(all[4].Value, 0)), fmt.Sprint(" ", Number(all[6].Value, 0))
	assert.Equal(t, []string{`0 "" 1`, "1 " + one + " 81 bytes", `2 "" 2 6 0 5 1 5 2 3 2`, `3 "one" 6 0 3 3`, "4 " + one + now + " 1", "4 " + two + now + " 1", "4 " + three + later + " 1",
		`5 "alice"` + now + now + " 2 2", "6 " + one, "6 " + two, `5 "bob"` + later + later + " 1 2", "6 " + three, `3 "two" 5 1 -1 0`, `5 "idle"` + later + later + " 0 1"}, streamLines(all))
	for size := 100; size < 150; size++ { // the buffer moves at other places each time
		r := NewReader(strings.NewReader("REDIS0010\x13\x01k"+streamOfRedis), Options{Containers: true})
		r.src.buf = r.src.buf[:size]
		_, err = r.Next()
		require.NoError(t, err)
		again, err := elements(r)
		require.NoError(t, err)
		require.Equal(t, streamLines(all), streamLines(again), "a buffer of %d bytes", size)
	}
	var e Encoder
	p := e.AppendContainerPayload(nil, TypeStream, len(all))
	for i := range all {
		p = e.AppendElement(p, &all[i])
	}
	assert.Equal(t, payload("\x13"+streamOfRedis, Version), p)
}

// Older and later types give the same elements.
func TestOtherTypesOfStreams(t *testing.T) {
	_, all, err := readPayload(payload("\x0f\x00\x00\x07\x01\x01\x01g\x05\x00\x00\x00", 9))
	require.NoError(t, err)
	assert.Equal(t, []string{`0 "" 0`, `2 "" 0 7 1 0 0 0 0 0 1`, `3 "g" 5 0 0 0`}, streamLines(all))
	_, all, err = readPayload(payload("\x15\x00\x00\x07\x01\x00\x00\x00\x00\x00\x01\x01g\x05\x00\x02\x00\x01\x01c\x05\x00\x00\x00\x00\x00\x00\x00\x06\x00\x00\x00\x00\x00\x00\x00\x00", 11))
	require.NoError(t, err)
	assert.Equal(t, []string{`0 "" 0`, `2 "" 0 7 1 0 0 0 0 0 1`, `3 "g" 5 0 2 0`, `5 "c" 5 6 0 1`}, streamLines(all))
}

// extendedStream is a stream of the type 27 without entries. Of two pending entries XNACK has released the second one. A producer has sent one
// message, and sent it again.
const extendedStream = "\x00\x00\x02\x00\x00\x00\x02\x00\x02\x01\x01g\x02\x00\x02\x02" + id1 + time9 + "\x01" + id2 + time0 + "\x01" +
	"\x01\x01c" + time9 + time0 + "\x01" + id1 + "\x01" + id2 + "\x0a\x05\x01\x01p\x01\x01m\x02\x00\x01\x01"

const (
	time0, time9 = "\x00\x00\x00\x00\x00\x00\x00\x00", "\x09\x00\x00\x00\x00\x00\x00\x00"
	id1, id2     = "\x00\x00\x00\x00\x00\x00\x00\x01" + time0, "\x00\x00\x00\x00\x00\x00\x00\x02" + time0
)

func TestStateOfXNackAndIDMPIsReadAndWritten(t *testing.T) {
	want := payload("\x1b"+extendedStream, VersionExtended)
	_, all, err := readPayload(want)
	require.NoError(t, err)
	assert.Equal(t, []string{`5 "c" 9 0 1 1`, fmt.Sprintf("6 %q", id1), fmt.Sprintf("7 %q 1", id2), `8 "" 10 5 1`, `9 "p" 1`, `10 "m" 2 0`, `11 "" 1 1`}, streamLines(all)[5:])
	var e Encoder
	p := e.AppendContainerPayload(nil, StreamType(all), len(all))
	for i := range all {
		p = e.AppendElement(p, &all[i])
	}
	assert.Equal(t, want, p)
	for n := range len(extendedStream) {
		_, _, err = readPayload(payload("\x1b"+extendedStream[:n], VersionExtended))
		assert.Error(t, err, "%d bytes", n)
	}
	for _, damage := range [][2]string{{"\x01" + id2 + "\x0a", "\x00\x0a"}, {"\x0a\x05", "\x0a\x00"}} { // an entry of nobody; no room for names
		_, _, err = readPayload(payload("\x1b"+strings.Replace(extendedStream, damage[0], damage[1], 1), VersionExtended))
		assert.ErrorIs(t, err, ErrPacked, "%q", damage)
	}
}

// FuzzStream reads damaged streams. What is accepted can be written and read again.
func FuzzStream(f *testing.F) { // types:T15
	f.Add(uint8(1), []byte(streamOfRedis))
	f.Add(uint8(0), []byte("\x00\x00\x07\x01\x01\x01g\x05\x00\x00\x00"))
	f.Add(uint8(4), []byte(extendedStream))
	f.Fuzz(func(t *testing.T, kind uint8, value []byte) {
		typ := []Type{typeStream1, TypeStream, typeStream3, typeStream4, typeStream5}[kind%5]
		_, all, err := readPayload(payload(string([]byte{byte(typ)})+string(value), Version))
		if err != nil {
			require.ErrorAs(t, err, new(*Error))
			return
		}
		e := Encoder{ActiveTimes: true}
		p := e.AppendContainerPayload(nil, StreamType(all), len(all))
		for i := range all {
			p = e.AppendElement(p, &all[i])
		}
		_, again, err := readPayload(p)
		require.NoError(t, err)
		require.Equal(t, streamLines(all), streamLines(again))
		require.True(t, bytes.Equal(all[0].Text, again[0].Text))
	})
}

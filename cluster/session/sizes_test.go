package session

import (
	"bytes"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/actor/sim/simtest"
	"duva/resp"
)

// FuzzSizes compares the replies with small buffers, byte by byte, with the replies with buffers that are never full.
func FuzzSizes(f *testing.F) {
	f.Add([]byte("\x00\x11\x22\x33\x44\x55\x66\x77\x88\x99\xaa\xbb"), uint8(1), uint8(1), uint8(1))
	f.Add([]byte("\x02\x02\x02\x23\x05\x06\x02\x12\x32\x07\x08\x02\x09\x0a"), uint8(30), uint8(90), uint8(7))
	f.Add([]byte("\x02\x02\x02\x23\x05\x06\x02\x12\x32\x07\x08\x02\x09\x0a"), uint8(200), uint8(2), uint8(60))
	f.Fuzz(func(t *testing.T, choices []byte, emit, batch, piece uint8) {
		var in strings.Builder
		for i, b := range choices[:min(len(choices), 150)] {
			n := strconv.Itoa(i)
			k := "k" + strconv.Itoa(int(b>>4)) // of several owners
			in.WriteString(request([][]string{
				{"SET", k, strings.Repeat("v", i*int(b)%300)}, {"GET", k}, {"MGET", k, "k1", "k2", "k1", "none", "k3"},
				{"MSET", k, n, "k1", "x" + n}, {"PING"}, {"ECHO", strings.Repeat("e", i)}, {"KEYS", "*"}, {"SCAN", "0", "COUNT", "3"},
				{"GET"}, {"CLIENT", "REPLY", "SKIP"}, {"HELLO", strconv.Itoa(2 + i%2)}, {"CONFIG", "GET", k}, {"GETRANGE", k, "1", "70"},
				{"SET", "big", strings.Repeat("b", resp.BlobBytes)}, {"GET", "big"}, {"DBSIZE"},
			}[b%16]...))
		}
		run := func(sizes Sizes) []byte {
			w := newWorld()
			w.round = NewRound(w.layout, sizes)
			c := w.connect()
			c.feed(in.String(), 1<<20)
			return c.wrote
		}
		const never = 1 << 30
		want := run(Sizes{never, never, &resp.Bounds{Piece: never}})
		got := run(Sizes{1 + int(emit), 1 + int(batch), &resp.Bounds{Piece: 1 + int(piece)}})
		if !bytes.Equal(got, want) {
			t.Fatalf("%.2000q, want %.2000q", got, want)
		}
	})
}

// A reply that is too long is replaced by an error, and the connection stays open.
func TestOneReplyIsBounded(t *testing.T) {
	bounds := &resp.Bounds{Piece: 1000}
	bounds.Most.Store(5000)
	w := newWorld()
	w.round = NewRound(w.layout, Sizes{Bounds: bounds})
	c := w.connect()
	var set strings.Builder
	for i := range 900 {
		set.WriteString(lines("SET key:" + strconv.Itoa(i) + " " + strings.Repeat("v", 100)))
	}
	c.do(set.String())
	long := strings.Repeat(" key:1", 300)
	for _, command := range []string{"MGET" + strings.Repeat(" {t}x", 5000), "MGET" + long + " key:2", "KEYS *", "SCAN 0 COUNT 1000", "COMMAND DOCS", "COMMAND INFO" + strings.Repeat(" get", 300)} {
		got := c.do(lines("PING / " + command + " / PING"))
		assert.Regexp(t, `^\+PONG\r\n-ERR the command was executed, but its reply needs more than 5000 bytes[^\r]*\r\n\+PONG\r\n$`, got, "%.20s", command)
	}
	assert.Equal(t, "*1\r\n$5\r\nkey:7\r\n", c.do(lines("KEYS key:7")))
}

// A session runs its own commands when it reads them. After long replies it leaves the next ones to another round.
func TestLongRepliesOfTheSessionAreNotAllHeld(t *testing.T) {
	simtest.Slow(t)
	w := newWorld()
	c := w.connect()
	const n = 60
	c.Filled(copy(c.Buffer(), strings.Repeat(lines("COMMAND DOCS"), n)))
	calls, most := 0, 0
	for c.step() {
		calls += c.round.Calls()
		most = max(most, c.round.Held())
		c.flush()
	}
	assert.Equal(t, n, calls)
	assert.Greater(t, len(c.wrote), 7*resp.PieceBytes)
	assert.LessOrEqual(t, most, resp.PieceBytes+len(c.wrote)/n)
}

// The memory of a long reply is released while it is written, not at its end.
func TestLongRepliesAreReleasedPartByPart(t *testing.T) {
	w := newWorld()
	c := w.connect()
	c.do(lines("SET k " + strings.Repeat("v", 10_000)))
	for _, command := range []string{"MGET" + strings.Repeat(" k", 1000), "PING / MGET" + strings.Repeat(" k", 1000)} {
		c.Filled(copy(c.Buffer(), lines(command)))
		assert.True(t, c.step())
		whole, written := c.round.Held(), 0
		assert.Greater(t, whole, 10_000_000)
		for c.round.Emit(&c.out) {
			written += c.out.Len()
			c.out.Reset()
			assert.LessOrEqual(t, c.round.Held(), whole-written+2*resp.PieceBytes)
		}
		assert.Greater(t, written, whole-resp.PieceBytes)
		c.out.Reset()
		c.round.Reset()
	}
}

package nodetest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/resp"
)

// Each test here gives a checker a correct history, which it must accept, and wrong ones, which it must reject.

// reply returns a reply as the node emits it, at the time now in milliseconds.
func reply(now int64, raw string) Reply {
	v, n, err := resp.Decode([]byte(raw))
	if err != nil || n != len(raw) {
		panic(fmt.Sprintf("%q is no reply: %v", raw, err))
	}
	return Reply{Value: v, Raw: []byte(raw), At: now * 1000}
}

// send marks a command as sent, as a peer does.
func send(c Command) Command {
	if c.Sent != nil {
		c.Sent()
	}
	return c
}

func TestModelRejectsWrongReplies(t *testing.T) {
	for _, tt := range []struct {
		name   string
		before []string // run at 1000 ms
		at     int64
		ask    string
		good   []string
		bad    []string
	}{
		{"a value", []string{"SET a:k v"}, 2000, "GET a:k", []string{"$1\r\nv\r\n"}, []string{"$1\r\nw\r\n", "$-1\r\n", "+v\r\n"}},
		{"a deadline not reached", []string{"SET a:k v PX 500"}, 1499, "GET a:k", []string{"$1\r\nv\r\n"}, []string{"$-1\r\n"}},
		{"a deadline reached", []string{"SET a:k v PX 500"}, 1500, "GET a:k", []string{"$-1\r\n"}, []string{"$1\r\nv\r\n"}},
		{"a deadline cancelled", []string{"SET a:k v PX 500", "SET a:k w"}, 9000, "GET a:k", []string{"$1\r\nw\r\n"}, []string{"$-1\r\n", "$1\r\nv\r\n"}},
		{"keys in any order", []string{"SET a:k v", "SET a:l v"}, 2000, "KEYS *", []string{"*2\r\n$3\r\na:k\r\n$3\r\na:l\r\n", "*2\r\n$3\r\na:l\r\n$3\r\na:k\r\n"},
			[]string{"*0\r\n", "*1\r\n$3\r\na:k\r\n", "*2\r\n$3\r\na:k\r\n$3\r\na:k\r\n", "*3\r\n$3\r\na:k\r\n$3\r\na:l\r\n$3\r\na:m\r\n"}},
		{"hidden keys", []string{"SET a:k v PX 1"}, 2000, "KEYS *", []string{"*0\r\n"}, []string{"*1\r\n$3\r\na:k\r\n"}},
		{"a size", []string{"SET a:k v", "SET a:l v"}, 2000, "DBSIZE", []string{":2\r\n"}, []string{":1\r\n", ":3\r\n"}},
		{"a size before the sweep", []string{"SET a:k v", "SET a:l v PX 950"}, 2000, "DBSIZE", []string{":1\r\n", ":2\r\n"}, []string{":0\r\n", ":3\r\n"}},
		{"a size after the sweep", []string{"SET a:k v", "SET a:l v PX 900"}, 2000, "DBSIZE", []string{":1\r\n"}, []string{":2\r\n"}},
		{"any key", []string{"SET a:k v"}, 2000, "RANDOMKEY", []string{"$3\r\na:k\r\n"}, []string{"$3\r\na:l\r\n", "$-1\r\n"}},
		{"a walk", []string{"SET a:k v"}, 2000, "SCAN 0", []string{"*2\r\n$1\r\n0\r\n*1\r\n$3\r\na:k\r\n", "*2\r\n$1\r\n7\r\n*0\r\n"},
			[]string{"*2\r\n$1\r\n0\r\n*0\r\n", "*2\r\n$1\r\n0\r\n*2\r\n$3\r\na:k\r\n$3\r\na:k\r\n", "*2\r\n$1\r\n0\r\n*2\r\n$3\r\na:k\r\n$3\r\na:l\r\n"}},
		{"an unknown command", nil, 2000, "NOSUCH", []string{"-ERR unknown command 'NOSUCH'\r\n"}, []string{"+OK\r\n"}},
		{"a wrong number of arguments", nil, 2000, "GET", []string{"-ERR wrong number of arguments for 'get' command\r\n"}, []string{"$-1\r\n"}},
		{"another protocol", []string{"HELLO 3"}, 2000, "GET a:k", []string{"_\r\n"}, []string{"$-1\r\n"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			ask := func(answer string) error {
				m := NewModel("a:", 16, func(int) bool { return true })
				m.Connected(1)
				m.Late = 100
				for _, line := range tt.before {
					_ = m.Judge(strings.Fields(line), reply(1000, "+OK\r\n"))
				}
				return m.Judge(strings.Fields(tt.ask), reply(tt.at, answer))
			}
			for _, answer := range tt.good {
				assert.NoError(t, ask(answer), "%q", answer)
			}
			for _, answer := range tt.bad {
				assert.Error(t, ask(answer), "%q", answer)
			}
		})
	}
}

func TestScanThatMissesAKeyIsNoticed(t *testing.T) {
	m := NewModel("a:", 16, func(int) bool { return true })
	m.Connected(1)
	m.Late = 100
	do := func(line, answer string) error { return m.Judge(strings.Fields(line), reply(1000, answer)) }
	for _, k := range []string{"a:k", "a:l", "a:m"} {
		require.NoError(t, do("SET "+k+" v", "+OK\r\n"))
	}
	require.NoError(t, do("SCAN 0", "*2\r\n$1\r\n5\r\n*1\r\n$3\r\na:k\r\n"))
	require.NoError(t, do("DEL a:l", ":1\r\n"))
	require.NoError(t, do("SET a:l v", "+OK\r\n"))
	assert.ErrorContains(t, do("SCAN 5", "*2\r\n$1\r\n0\r\n*0\r\n"), `never returned "a:m"`, "a:l was deleted during the walk, a:m was not")
}

func TestCounterAlarms(t *testing.T) {
	history := func(after func(c *counter, late Command) error) error {
		c := &counter{key: "n", got: map[int64]bool{}}
		first, second := send(c.incr()), send(c.incr())
		if err := first.Judge(reply(1, ":1\r\n")); err != nil {
			return err
		}
		return after(c, second)
	}
	assert.NoError(t, history(func(c *counter, late Command) error { return late.Judge(reply(1, ":2\r\n")) }))
	for _, bad := range []string{":1\r\n", ":3\r\n", ":0\r\n", "+OK\r\n"} {
		assert.Error(t, history(func(c *counter, late Command) error { return late.Judge(reply(1, bad)) }), bad)
	}
	assert.Error(t, history(func(c *counter, late Command) error {
		send(c.incr())
		if late.Judge(reply(1, ":3\r\n")) != nil {
			return nil
		}
		return send(c.incr()).Judge(reply(1, ":2\r\n"))
	}), "sent after 3 was known, but the reply is 2")
	assert.Error(t, history(func(c *counter, late Command) error { return c.finish(reply(1, "$1\r\n2\r\n").Value) }), "the final value is larger than all replies")
}

func TestGroupAlarms(t *testing.T) {
	w := newWorld(1, Options{})
	g := &group{keys: keysOf("g", 2)}
	both := func(a, b int) resp.Value {
		var r resp.Reply
		r.Array(2)
		for _, v := range []int{a, b} {
			if v == 0 {
				r.Null()
			} else {
				r.BulkString(g.value(v))
			}
		}
		return reply(1, string(r.Buf)).Value
	}
	one, two := send(g.write(w)), send(g.write(w))
	assert.NoError(t, g.read(both(0, 0), g.known))
	require.NoError(t, one.Judge(reply(1, "+OK\r\n")))
	assert.NoError(t, g.read(both(1, 1), g.known))
	assert.NoError(t, g.read(both(2, 2), g.known), "the write has no reply yet")
	assert.Error(t, g.read(both(1, 2), g.known), "values of two writes")
	assert.Error(t, g.read(both(0, 1), g.known), "half of a write")
	assert.Error(t, g.read(both(0, 0), g.known), "older than a known value")
	assert.Error(t, g.read(both(3, 3), g.known), "never sent")
	require.NoError(t, two.Judge(reply(1, "+OK\r\n")))
	assert.Error(t, g.read(both(1, 1), g.known), "older than a known value")
	bad := both(2, 2)
	bad.List[0].Text, bad.List[1].Text = []byte("g:0.2.x"), []byte("g:0.2.x")
	assert.Error(t, g.read(bad, g.known), "a known version with another value")
}

func TestFlagAlarms(t *testing.T) {
	f := &flag{keys: keysOf("f", 2)}
	assert.NoError(t, f.finish(reply(1, "*2\r\n$-1\r\n$-1\r\n").Value))
	assert.Error(t, f.finish(reply(1, "*2\r\n$1\r\na\r\n$-1\r\n").Value), "only one key exists")
	assert.Error(t, f.finish(reply(1, "*2\r\n$1\r\na\r\n$1\r\na\r\n").Value), "created, but no reply said so")
	f.created = 2
	assert.Error(t, f.finish(reply(1, "*2\r\n$1\r\na\r\n$1\r\na\r\n").Value), "created twice and never deleted")
}

func TestTokenAlarms(t *testing.T) {
	k := &token{keys: keysOf("t", 2)}
	assert.NoError(t, k.read(reply(1, "*2\r\n$-1\r\n$5\r\ntoken\r\n").Value))
	assert.Error(t, k.read(reply(1, "*2\r\n$-1\r\n$-1\r\n").Value), "no key has the token, as in the middle of a RENAME")
	assert.Error(t, k.read(reply(1, "*2\r\n$5\r\ntoken\r\n$5\r\ntoken\r\n").Value), "two keys have the token")
	assert.Error(t, k.read(reply(1, "*2\r\n$5\r\ntoken\r\n$1\r\nx\r\n").Value), "another value")
}

func TestRecordAlarms(t *testing.T) {
	a, b := fmt.Sprintf("%064d", 1), fmt.Sprintf("%064d", 2)
	l := &record{key: "log", at: map[int64]string{64: a, 128: b}}
	text := func(s string) resp.Value { return reply(1, fmt.Sprintf("$%d\r\n%s\r\n", len(s), s)).Value }
	assert.NoError(t, l.finish(text(a+b)))
	assert.Error(t, l.finish(text(b+a)), "the order differs from the replies")
	assert.Error(t, l.finish(text(a)), "a piece is lost")
	assert.Error(t, l.finish(text(a+b+b)), "a piece is there twice")
	l.read = []string{a}
	assert.NoError(t, l.finish(text(a+b)))
	l.read = []string{b}
	assert.Error(t, l.finish(text(a+b)), "a GET returned a text that never existed")
}

func TestExpiringKeyAlarms(t *testing.T) {
	l := newExpiringKey("l")
	value := func(s string) resp.Value {
		if s == "" {
			return reply(1, "$-1\r\n").Value
		}
		return reply(1, fmt.Sprintf("$%d\r\n%s\r\n", len(s), s)).Value
	}
	set := func(v string, deadline int64) Command {
		return l.command(v, "", func(keyState, int64) keyState { return keyState{v, deadline} }, "SET")
	}
	require.NoError(t, send(set("v1", 500)).Judge(reply(100, "+OK\r\n")))
	assert.NoError(t, l.read(value("v1"), 499, 1))
	assert.NoError(t, l.read(value(""), 500, 1))
	assert.Error(t, l.read(value("v1"), 500, 1), "the key outlives its deadline")
	assert.Error(t, l.read(value(""), 499, 1), "the key disappears before its deadline")
	require.NoError(t, send(set("v2", 0)).Judge(reply(200, "+OK\r\n")))
	assert.NoError(t, l.read(value("v2"), 501, 2))
	assert.NoError(t, l.read(value("v1"), 300, 1), "sent before v2 was known")
	assert.Error(t, l.read(value(""), 501, 2), "SET has cancelled the older deadline") // seed:A1
	assert.Error(t, l.read(value("v1"), 300, 2), "older than a known value")
	send(set("v3", 0))
	assert.NoError(t, l.read(value("v3"), 501, 2), "the write has no reply yet")
}

func TestPeerNoticesLostAndExtraBytes(t *testing.T) {
	for _, tt := range []struct {
		name  string
		spoil func(c *conn)
		want  string
	}{
		{"nothing", func(*conn) {}, ""},
		{"bytes changed on the way", func(c *conn) { c.emitted[0] = 'x' }, "received"},
		{"a reply without a command", func(c *conn) { c.peer.judge(reply(1, "+OK\r\n")) }, "a reply without a command"},
		{"a push out of turn", func(c *conn) { c.peer.judge(reply(1, ">2\r\n$1\r\nm\r\n:7\r\n")) }, "want number 1"},
		{"a command without a reply", func(c *conn) {
			c.peer.waiting = append(c.peer.waiting, Command{Args: []string{"GET"}})
			c.up.end(closed) // the peer itself would wait for the reply
		}, "without a reply to [\"GET\"]"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			w := newWorld(1, Options{})
			p := w.PipelineIn(Style{Window: 1000, DelayMax: 1}, []string{"PING"})
			w.RunUntil(func() bool { return len(p.Replies) == 1 }, 1)
			require.NotNil(t, p.peer.conn)
			tt.spoil(p.peer.conn)
			w.RunUntil(p.Done, 1e9)
			if tt.want == "" {
				assert.Empty(t, w.Fault())
			} else {
				assert.Contains(t, w.Fault(), tt.want)
			}
		})
	}
}

package perfcliffs

import (
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"duva/cache"
	"duva/resp"
)

var (
	table  = cache.NewTable(cache.Commands)
	layout = cache.Layout{Shards: 1, Owners: 1, Databases: 1, HashKey: [2]uint64{1, 2}}
)

// server is a keyspace with the values of a shape.
type server struct {
	t       testing.TB
	shape   shape
	space   *cache.Space
	trainer cache.Trainer
	random  *rand.Rand
	now     cache.Millis
	reply   resp.Reply
}

// newServer returns a server whose values take all of its memory, so that few of them can stay warm.
func newServer(t testing.TB, of shape, compression cache.Compression) *server {
	s := &server{t: t, shape: of, space: cache.NewKeyspace(layout).Owned(0), random: rand.New(rand.NewPCG(1, 2))}
	s.now = 1_700_000_000_000
	s.space.SetCompression(compression)
	s.run(s.calls("SADD few a b c", "", 0))
	for i := range of.keys {
		of.make(s, keyName(i))
	}
	s.rest()
	s.space.SetEviction(cache.Eviction{Samples: 5, Dense: true, Limit: int64(s.space.Used())})
	return s
}

func keyName(i int) string { return "key:" + strconv.Itoa(i) }

// rest does the periodic work of half a minute, after which all values are cold.
func (s *server) rest() {
	for range 30 {
		s.now += 1000
		s.space.Due(s.now, 1, func(int, []byte, cache.Millis) {})
		for more := s.space.WantsTraining(); more; more = s.trainer.Step(nil) {
			s.space.Visit(&s.trainer)
		}
		for more := true; more; {
			_, more = s.space.Compress()
		}
	}
}

// draw returns the calls of a row for a random element of a random key.
func (s *server) draw(row string) []*cache.Call {
	return s.calls(row, keyName(s.random.IntN(s.shape.keys)), s.random.IntN(s.shape.elements))
}

// calls returns the calls of a row for element n of a key.
func (s *server) calls(row, key string, n int) (calls []*cache.Call) {
	for command := range strings.SplitSeq(row, ";") {
		words := strings.Fields(command)
		for i, word := range words {
			words[i] = s.expand(word, key, n)
		}
		calls = append(calls, s.call(words))
	}
	return calls
}

func (s *server) call(words []string) *cache.Call {
	c := &cache.Call{Now: s.now, Seed: s.random.Uint64(), Reply: &s.reply}
	for _, word := range words {
		c.Args = append(c.Args, []byte(word))
	}
	if c.Cmd = table.Resolve(c.Args, c.Reply); c.Cmd == nil {
		s.t.Fatalf("%.40q is no valid command", words)
	}
	keys, _ := c.Cmd.CountKeys(c.Args)
	for i := range keys {
		c.Keys = append(c.Keys, layout.Key(c.Args[c.Cmd.KeyAt(c.Args, i)]))
	}
	return c
}

// run runs calls, none of which may fail, and returns the bytes of their requests and replies.
func (s *server) run(calls []*cache.Call) (bytes int) {
	for _, c := range calls {
		s.reply.Reset()
		s.space.Do(c)
		if s.reply.Failed(c.From, c.To) {
			s.t.Fatalf("%s: %.40q returns %s", s.shape.name, c.Args, s.reply.AppendTo(nil))
		}
		bytes += resp.CommandLen(c.Args) + s.reply.Len()
	}
	return bytes
}

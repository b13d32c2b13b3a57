package origin

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// splitShard is a shard with the keys from one letter up to another.
type splitShard struct {
	*Backlog
	sender     *Sender
	first, end byte
	arrived    uint64 // as far as its leaders have reported
	sealed     bool   // its leader still sends, but its log takes no report
}

// splitWorld has shards that split, and an origin with positions whose stores arrive in any order.
type splitWorld struct {
	*rand.Rand
	shards          []*splitShard
	inFlight        []func()
	positions       map[uint64]uint64
	written, stored map[string][]string
}

func (w *splitWorld) write(s *splitShard) {
	key := string(rune(s.first + byte(w.IntN(int(s.end-s.first)))))
	value := strconv.Itoa(len(w.written[key]))
	w.written[key] = append(w.written[key], value)
	if s.leader == 0 || w.IntN(3) == 0 {
		s.Lead(w.Uint64(), 0)
	}
	s.Add(Owed{Name: []byte(key), Value: []byte(value)})
}

func (w *splitWorld) store(name, from, to uint64, writes []Write) error {
	switch at := w.positions[name]; {
	case at == to:
		return nil
	case at != from:
		return Elsewhere{at}
	}
	w.positions[name] = to
	for _, write := range writes {
		w.stored[string(write.Name)] = append(w.stored[string(write.Name)], string(write.Value))
	}
	return nil
}

func (w *splitWorld) send(s *splitShard) {
	sender := s.sender
	name, from, to, writes, ok := sender.Next(0)
	if !ok {
		return
	}
	answered := w.IntN(4) > 0
	if !answered {
		sender.End(-1, errors.New("no answer"))
		sender.Again()
	}
	w.inFlight = append(w.inFlight, func() {
		err := w.store(name, from, to, writes)
		if !answered || sender != s.sender {
			return
		}
		r := sender.End(-1, err)
		s.arrived = max(s.arrived, r.To)
		if r.Kind == Arrives && !s.sealed && w.IntN(2) == 0 {
			s.Arrived(r.To)
		}
	})
}

func (w *splitWorld) arrive() {
	if len(w.inFlight) > 0 {
		i := w.IntN(len(w.inFlight))
		w.inFlight[i]()
		w.inFlight = slices.Delete(w.inFlight, i, i+1)
	}
}

func (w *splitWorld) split(s *splitShard) {
	s.sealed = true
	middle := (s.first + s.end) / 2
	for _, c := range []*splitShard{{first: s.first, end: middle}, {first: middle, end: s.end}} {
		c.Backlog = s.Part(len(w.shards), func(key []byte) bool { return c.first <= key[0] && key[0] < c.end })
		c.sender = NewSender(c.Backlog, 2)
		w.shards = append(w.shards, c)
	}
}

// failOver gives the shard a leader that has begun with a snapshot.
func (s *splitShard) failOver(t *testing.T) {
	image := s.Clone()
	s.Backlog = NewBacklog()
	for i := range image.Records() {
		require.True(t, s.Restore(image.AppendRecord(nil, i), NewPattern("*")))
	}
	s.sender = NewSender(s.Backlog, 2)
}

func TestChildrenStoreEachWriteOnceAndInOrder(t *testing.T) {
	for seed := range uint64(300) {
		first := &splitShard{Backlog: NewBacklog(), first: 'a', end: 'e'}
		first.sender = NewSender(first.Backlog, 2)
		w := &splitWorld{Rand: rand.New(rand.NewPCG(seed, 0)), shards: []*splitShard{first},
			positions: map[uint64]uint64{}, written: map[string][]string{}, stored: map[string][]string{}}
		for range 8 {
			w.write(first)
		}
		for range 200 {
			switch s, step := w.shards[w.IntN(len(w.shards))], w.IntN(20); {
			case step < 7:
				w.arrive()
			case step < 15 || s.sealed:
				w.send(s)
			case step < 18:
				w.write(s)
			case step == 18:
				s.failOver(t)
			case s.end-s.first > 1:
				w.split(s)
			}
		}
		for busy := true; busy; w.arrive() {
			for _, s := range w.shards {
				w.send(s)
			}
			busy = len(w.inFlight) > 0
		}
		require.Equal(t, w.written, w.stored, "seed %d", seed)
		for _, s := range w.shards {
			require.True(t, s.sealed || s.Until(s.arrived) == s.Len(), "seed %d: writes stay in a backlog", seed)
		}
	}
}

func TestAChildKeepsTheWritesOfDifferentCommandsApart(t *testing.T) {
	b := NewBacklog()
	b.Lead(1, 0)
	for i, key := range []string{"a", "b", "a", "b", "a"} {
		b.Add(Owed{Name: []byte(key), Joined: i > 1})
	}
	var joined []bool
	for _, u := range b.Part(1, func(key []byte) bool { return key[0] == 'a' }).Unsent(1, b.Last) {
		joined = append(joined, u.Joined)
	}
	require.Equal(t, []bool{false, false, true}, joined)
}

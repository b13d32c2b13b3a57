package stream

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// withPending returns a stream with n entries. Each group has delivered them all, and keeps some pending.
func withPending(n int, groups []string, pending func() bool) (s *Stream, ids []ID) {
	v := newStore().Open(nil)
	st, _ := Open(&v, nil)
	s = &st
	s.Create()
	for i := range n {
		ids = append(ids, ID{Ms: uint64(1 + i/3), Seq: uint64(i % 3)})
		s.Add(ids[i], [][]byte{[]byte("f"), []byte("v")})
	}
	for _, name := range groups {
		g := s.AddGroup([]byte(name), ids[n-1], Unknown)
		s.DeliverNew(g, s.AddConsumer(g, []byte("c"), 0), ids, 0)
		for _, id := range ids {
			if !pending() {
				s.Acknowledge(g, id)
			}
		}
	}
	return s, ids
}

func TestATrimSearchesALongPendingListRarely(t *testing.T) {
	s, ids := withPending(5000, []string{"g"}, func() bool { return true })
	r, h, searches := s.readers(), held{}, 0
	for _, id := range ids {
		if !h.has(id) {
			searches++
		}
		require.True(t, s.holds(r, &h, id))
	}
	assert.Less(t, searches, len(ids)/100)
}

func TestATrimKeepsWhatAnyGroupHasPending(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	s, ids := withPending(2000, []string{"a", "b", "c"}, func() bool { return random.IntN(3) == 0 })
	var want, got []ID
	for i, id := range ids {
		if i%7 == 0 { // it may still be pending
			s.Delete(id)
		} else if s.needs(s.readers(), id) {
			want = append(want, id)
		}
	}
	length := int(s.Length)
	_, lookups := s.TrimWith(Trim{}, OnlyAcknowledged)
	s.Range(ID{}, MaxID, false, func(e *Entry) bool {
		got = append(got, e.ID)
		return true
	})
	assert.Equal(t, want, got)
	assert.Equal(t, 3*length, lookups, "scripts are charged for this number")
}

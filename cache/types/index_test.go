package types

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

// Replicas of other releases add the members one by one, and ZSCAN shows whether a set is large.
func TestFillEqualsSingleAdditions(t *testing.T) {
	for _, n := range []int{0, 1, 2, 128, 129, 300} {
		for _, length := range []int{3, 118, 119, 120, 121, 255, 8176, 8177, 8178, 8179} {
			for _, step := range []float64{0, 1, 0.1} {
				member := func(rank int) ([]byte, float64) {
					return fmt.Appendf(nil, "%0*d", length, rank), float64(rank) * step
				}
				if length > 1000 && n > 2 {
					continue
				}
				s, _ := newStore(0, 0)
				got, want := s.Open(nil), s.Open(nil)
				got.AsSortedSet().Fill(n, member)
				require.False(t, got.Twice())
				for rank := range n {
					name, score := member(rank)
					want.AsSortedSet().Set(name, score)
					stored, ok := got.AsSortedSet().Score(name)
					require.True(t, ok && stored == score)
				}
				require.Equal(t, n, got.Len())
				require.Equal(t, want.Large(), got.Large(), "%d members of %d bytes", n, length)
				require.True(t, got.Large() || bytes.Equal(want.Value(), got.Value()))
			}
		}
	}
}

// A member that is too long for a leaf makes Append index all before it, which may pause.
func TestAppendKeepsItsMemberDuringAPause(t *testing.T) {
	s, _ := newStore(0, 0)
	s.Pause = func(Container) {
		other := s.Open(nil)
		other.AsList().Insert(0, []byte("an element of another client"))
	}
	v := s.Open(nil)
	z := v.AsSortedSet()
	for i := range 10_000 {
		z.Append(fmt.Append(nil, i), float64(i))
	}
	member := bytes.Repeat([]byte("x"), 2000)
	z.Append(member, 1e6)
	_, ok := z.Score(member)
	require.True(t, ok)
}

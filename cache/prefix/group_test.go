package prefix

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTheLargestPrefixesHaveGroupsAndKeepThem(t *testing.T) {
	c, r := NewCensus(1), rand.New(rand.NewPCG(1, 2))
	form := func(i int) string { return fmt.Sprintf("%crow:#", 'a'+i) }
	groupsWith := func(bytes ...float64) (groups []int) {
		c.Renew(0, func(s *Sample[Size]) {
			for i, each := range bytes {
				for range 100 {
					s.Add(nameLike(r, form(i)), Size{Keys: 1, Bytes: each, EvictableBytes: each})
				}
			}
		}, new(Sample[Counts]), 0)
		for i := range bytes {
			groups = append(groups, c.Smallness(1).Group(nameLike(r, form(i))))
		}
		return groups
	}
	first := groupsWith(1, 10, 20, 30, 40, 50)
	assert.Zero(t, first[0])
	assert.ElementsMatch(t, []int{1, 2, 3, 4, 5}, first[1:])
	assert.Equal(t, first, groupsWith(15, 10, 50, 40, 30, 20), "small changes move no group")
	first[0], first[1] = first[1], 0
	assert.Equal(t, first, groupsWith(25, 10, 50, 40, 30, 20))
}

package origin

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestSplitsBeginWithTheShortestStars(t *testing.T) {
	for _, tt := range [][3]string{
		{"p:*", "p:a:b", "[[a:b]]"},
		{"p:*:*", "p:a:b", "[[a b]]"},
		{"p:*:*:x", "p:1:58:7:x", "[[1 58:7] [1:58 7]]"},
		{"*:*-*", "a:b-c:d-e", "[[a b c:d-e] [a b-c:d e] [a:b-c d e]]"},
	} {
		assert.Equal(t, tt[2], fmt.Sprintf("%s", KeySplits(tt[0], []byte(tt[1]))))
	}
	assert.Len(t, KeySplits("*:*:*:*", []byte(strings.Repeat(":", 10_000))), maxSplits)
}

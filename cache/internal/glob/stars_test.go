package glob

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyAStarStaysSpecial(t *testing.T) {
	assert.Equal(t, `a\?b\[*]\\`, FromStars(`a?b[*]\`))
}

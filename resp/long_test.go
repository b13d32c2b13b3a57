package resp

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestLongArgumentsAreEncodedLikeShortOnes(t *testing.T) {
	long := strings.Repeat("0123456", stepBytes/3)
	got := AppendCommand([]byte("before"), []byte(long), []byte("k"), []byte(long))
	assert.True(t, string(got) == string(AppendCommandString([]byte("before"), long, "k", long)))
}

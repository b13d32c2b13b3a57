package pgwire

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestANoticeKeepsNullAndEmptyApart(t *testing.T) {
	name, values := ParseWatchNotice([]byte(`["duva a", "x\"\n", null, ""]`))
	assert.Equal(t, "duva a", name)
	assert.Equal(t, [][]byte{[]byte("x\"\n"), nil, {}}, values)
	for _, foreign := range []string{"", "user:1", "[]", "[null]", `["duva a", 1]`} {
		name, _ = ParseWatchNotice([]byte(foreign))
		assert.Empty(t, name, foreign)
	}
}

func TestLongNamesStillDependOnTheColumns(t *testing.T) {
	pattern := strings.Repeat("é", 40)
	a, b := Watch{pattern, "t", []string{"a"}}.Name(), Watch{pattern, "t", []string{"b"}}.Name()
	assert.NotEqual(t, a, b)
	assert.Less(t, len("all "+a), 64, "PostgreSQL cuts longer names off")
}

func TestANameHasAllColumns(t *testing.T) {
	assert.Equal(t, "duva k:* t(a,b)", Watch{"k:*", "t", []string{"a", "b"}}.Name())
}

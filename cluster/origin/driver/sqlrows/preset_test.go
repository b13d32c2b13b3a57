package sqlrows

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyZeroAndNullAreNoPresets(t *testing.T) {
	for _, expression := range []string{"", "0", "0.00", "'0'::bigint", "(0)::numeric(9,2)", "NULL::numeric"} {
		assert.False(t, IsPreset(expression), expression)
	}
	for _, expression := range []string{"100", "0.01", "'-1'::integer", "nextval('s'::regclass)", "((0)::int + 1)"} {
		assert.True(t, IsPreset(expression), expression)
	}
}

package settings

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestASettingThatANodeDoesNotReportIsNoDifference(t *testing.T) {
	own := Values{"fsync": "always", "newer": "yes"}
	assert.Equal(t, []string{"fsync"}, own.Differing(Values{"fsync": "no"}))
}

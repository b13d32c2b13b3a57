package config

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestEventsAreShownInRedissOrder(t *testing.T) {
	for given, shown := range map[string]string{"": "", "KEA": "AKE", "EKg$lshzxetd": "AKE", "mEn$g": "g$nEm", "nAK": "AK", "Ex": "xE",
		"VSKmcong$h": "g$hnocKmSV", "ITAo": "AoTI"} {
		e, err := parseEvents(given)
		require.NoError(t, err)
		assert.Equal(t, shown, e.String(), given)
	}
	_, err := parseEvents("KEy")
	assert.Equal(t, errEvents, err)
}

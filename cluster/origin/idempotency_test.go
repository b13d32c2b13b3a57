package origin

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestAConflictIsRetriedOnlyAfterAnUnansweredAttempt(t *testing.T) {
	failed := errors.New("503")
	silence := Unanswered{failed}
	conflict := WebConflict{}
	for name, tt := range map[string]struct {
		results []error // 20 seconds apart
		retried bool    // the last one
	}{
		"first attempt":       {[]error{conflict}, false},
		"after an answer":     {[]error{failed, conflict}, false},
		"after no answer":     {[]error{silence, conflict}, true},
		"after a long outage": {[]error{silence, failed, failed, conflict, conflict}, true},
		"resent":              {[]error{WebConflict{Resent: true}, conflict}, true},
		"for too long":        {[]error{silence, conflict, silence, conflict}, false},
		"the next write":      {[]error{silence, conflict, nil, conflict}, false},
		"after a refusal":     {[]error{silence, conflict, conflict, conflict, conflict}, false},
		"a new patience":      {[]error{silence, conflict, nil, silence, conflict}, true},
	} {
		var h Attempts
		var last error
		for i, err := range tt.results {
			last = h.Judge(err, time.Duration(i)*20*time.Second)
		}
		assert.Equal(t, tt.retried, IsOutage(last), name)
	}
}

package web

import (
	"errors"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/origin"
)

func TestAStoreReportsWhetherAnEarlierAttemptMayStillRun(t *testing.T) {
	const hangUp = 0
	for _, deletes := range []bool{false, true} {
		statuses := []int{hangUp, 504, 502, 503, 409, hangUp, 409}
		var next atomic.Int32
		o, key := serveOrigin(t, nil, func(w http.ResponseWriter, _ *http.Request) {
			status := statuses[next.Add(1)-1]
			if status == hangUp {
				panic(http.ErrAbortHandler)
			}
			w.WriteHeader(status)
		})
		store := func() error { return o.store(&origin.Write{Key: key, Delete: deletes}, "1") }
		for i, want := range []bool{true, true, false, false} {
			assert.Equal(t, want, errors.As(store(), &origin.Unanswered{}), "status %d", statuses[i])
		}
		refusal := origin.Refused{Reason: "409 Conflict"}
		assert.Equal(t, origin.WebConflict{Refused: refusal}, store())
		assert.Equal(t, origin.WebConflict{Refused: refusal, Resent: true}, store(), "net/http retries on its own")
	}
}

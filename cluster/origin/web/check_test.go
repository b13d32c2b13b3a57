package web

import (
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestARejectedHEADIsAFailureOnlyIfGETIsRejectedToo(t *testing.T) {
	for _, rejected := range []int{http.StatusUnauthorized, http.StatusForbidden} {
		var heads, get atomic.Int32
		o, key := serveOrigin(t, nil, func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodHead {
				heads.Add(1)
				w.WriteHeader(rejected)
				return
			}
			w.WriteHeader(int(get.Load()))
		})
		get.Store(int32(rejected))
		assert.ErrorContains(t, o.check(key), http.StatusText(rejected))

		get.Store(http.StatusOK)
		assert.NoError(t, o.check(key))
		assert.NoError(t, o.check(key))
		assert.EqualValues(t, 2, heads.Load(), "HEAD is used until GET has worked in its place")

		get.Store(int32(rejected))
		assert.ErrorContains(t, o.check(key), http.StatusText(rejected), "the credentials have expired")
	}
}

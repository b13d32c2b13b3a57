package web

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/origin"
)

func TestTheHeaderOptionReplacesTheUserAgent(t *testing.T) {
	for header, want := range map[string][]string{
		"Accept: */*":          {"duva"},
		"User-Agent: shop/1.0": {"shop/1.0"},
		"user-agent:shop/1.0":  {"shop/1.0"},
		"USER-AGENT: a (b: c)": {"a (b: c)"},
		"User-Agent:":          nil,
	} {
		o, key := serveOrigin(t, []string{header}, func(_ http.ResponseWriter, r *http.Request) {
			assert.Equal(t, want, r.Header["User-Agent"], "%s with %s", r.Method, header)
		})
		_, err := o.load(key, time.Now().Add(time.Minute))
		assert.NoError(t, err)
		assert.NoError(t, o.check(key))
		assert.NoError(t, o.store(&origin.Write{Key: key}, "1"))
	}
}

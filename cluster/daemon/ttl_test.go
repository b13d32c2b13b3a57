package daemon

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTTLThatIsMeantForKeysGetsAWarning(t *testing.T) {
	service := httptest.NewServer(http.NotFoundHandler())
	defer service.Close()
	origin := "--origin a:* " + service.URL + "/$1 "
	member := newDirectory(t)
	member.serve("PING", "--replicated", "--shutdown-delay", "0")
	for _, tt := range []struct {
		flags, env string
		warns      bool
	}{
		{"--ttl 3600", "", true},
		{"", "DUVA_TTL=30s", true},
		{origin + "--ttl 2s", "", true},
		{"--replicated " + origin + "--ttl 2s", "", true},
		{"--cluster", "DUVA_TTL=5m", true},
		{"", "", false},
		{"--cluster --hf 100 --ttl 1500", "", false},
		{"--cluster --hf 20s --ttl 2m", "", false},
		{"--cluster " + origin + "--ttl 3000", "", false},
		{"--replicated --ttl 5s " + origin, "", false},
		{"--replicated " + origin, "DUVA_TTL=10s", false},
		{"--ttl 5s --dir " + member.path, "", false},
	} {
		t.Chdir(t.TempDir())
		var out bytes.Buffer
		assert.Zero(t, run(strings.Fields("--check --port 0 "+tt.flags), []string{tt.env}, &out, &out), out.String())
		assert.Equal(t, tt.warns, strings.Contains(out.String(), "does not expire keys"), "%+v: %s", tt, &out)
	}
}

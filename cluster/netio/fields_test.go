package netio

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAnExpiredFieldInvalidatesCopiesAndIsPublished(t *testing.T) {
	n := startNode(t, "tcp", "--notify-keyspace-events", "hI")
	reader, listener := n.dial(), n.dial()
	reader.do("HELLO", "3")
	reader.do("CLIENT", "TRACKING", "ON")
	n.ask("HSET", "h", "lasts", "1", "goes", "2")
	listener.do("SUBSCRIBE", "__subkeyspaceitem@0__:h\ngoes")
	reader.send(request("MULTI") + request("HPEXPIRE", "h", "1", "FIELDS", "1", "goes") + request("HLEN", "h") + request("EXEC"))
	for range 4 {
		reader.read()
	}
	assert.Equal(t, ">2\r\n$10\r\ninvalidate\r\n*1\r\n$1\r\nh\r\n", reader.read())
	assert.Contains(t, listener.read(), bulk("hexpire"))
	assert.Contains(t, listener.read(), bulk("hexpired"))
}

func TestBackupsAndRestoresKeepTheDeadlinesOfFields(t *testing.T) {
	for _, server := range []string{"redis-8.8", "valkey-9.1"} {
		file, err := os.ReadFile("../../testdata/dumps/recent/" + server + "-fieldttl.rdb")
		require.NoError(t, err)
		backup := string(file)
		for _, tt := range []struct{ format, magic string }{{"redis", "REDIS0012"}, {"valkey", "VALKEY080"}, {"redis", "REDIS0012"}} {
			n := startNode(t, "tcp", "--dir", t.TempDir(), "--dump-format", tt.format)
			w := startHTTP(t, n)
			status, text := w.put("/api/restore", backup)
			require.Equal(t, http.StatusOK, status, text)
			for _, key := range []string{"fieldttl", "bigfieldttl"} {
				assert.Equal(t, "*2\r\n:4102444800000\r\n:-1\r\n", n.ask("HPEXPIRETIME", key, "FIELDS", "2", "a", "b"), "%s of %s", key, server)
			}
			_, backup = w.get("/api/backup")
			assert.True(t, strings.HasPrefix(backup, tt.magic), "%.9q", backup)

			n.ask("DEL", "fieldttl", "bigfieldttl")
			_, plain := w.get("/api/backup")
			assert.True(t, strings.HasPrefix(plain, "REDIS0010"), "%.9q", plain)
		}
	}
}

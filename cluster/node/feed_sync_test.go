package node

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node/feed"
	"duva/persist/rdb"
)

func TestValkeyGetsTheTTLsOfFieldsFromVersion9On(t *testing.T) {
	for version, want := range map[string]error{"8.1.3": errFeedFieldTTLs, "9.0.0": nil, "10.0.0": nil} {
		var h handshake
		h.hear([]byte("capa"), []byte("psync2"))
		h.hear([]byte("version"), []byte(version))
		_, err := fitDump(&feed.Replica{Server: feed.Valkey, Age: h.age(feed.Valkey)}, rdb.VersionExpiring)
		assert.Equal(t, want, err, version)
	}
}

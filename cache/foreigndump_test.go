package cache

import (
	"bytes"
	"io"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/rdb"
)

// A cluster takes a dump over by RESTORE commands, whatever types the other server has used.
func TestItemsOfAnotherServerBecomePayloads(t *testing.T) {
	for _, server := range []string{"redis-8.8", "valkey-9.1"} {
		file, err := os.ReadFile("../testdata/dumps/recent/" + server + "-fieldttl.rdb")
		require.NoError(t, err)
		var items Items
		r := rdb.NewReader(bytes.NewReader(file), rdb.Options{Containers: true})
		for e, err := r.Next(); e.Kind != rdb.KindEnd; e, err = r.Next() {
			require.NoError(t, err)
			if e.Kind != rdb.KindItem || e.Type == rdb.TypeString {
				continue
			}
			items.AddContainer(0, e.Key, e.Type, 0, 0, 0)
			for element, err := r.Element(); err != io.EOF; element, err = r.Element() {
				require.NoError(t, err)
				items.AddElement(&element)
			}
		}
		tc := newTestClient(t)
		for c := items.Cursor(); c.Next(); {
			require.Equal(t, "+OK\r\n", tc.do("RESTORE", string(c.Key), "0", string(c.AppendPayload(nil, new(rdb.Encoder)))), "%s", c.Key)
		}
		assert.Equal(t, []string{"a", "b", "c", "1", "2"}, tc.texts("LRANGE", "list", "0", "-1"), server)
		assert.ElementsMatch(t, []string{"a", "b", "c"}, tc.texts("SMEMBERS", "set"), server)
		assert.Equal(t, []string{"a", "1", "b", "2.5"}, tc.texts("ZRANGE", "zset", "0", "-1", "WITHSCORES"), server)
		assert.Equal(t, []string{"f", "v", "n", "1"}, tc.texts("HGETALL", "hash"), server)
		assert.Equal(t, []string{"4102444800000", "-1"}, tc.texts("HPEXPIRETIME", "fieldttl", "FIELDS", "2", "a", "b"), server)
	}
}

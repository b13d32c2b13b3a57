package node_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"duva/cluster/node/nodetest"
)

func TestATemporaryIndexExpiresWithItsKeys(t *testing.T) {
	withAndWithoutLog(t, func(t *testing.T, w *nodetest.World, _ bool) {
		d := w.Direct()
		assert.Contains(t, d.Text("FT.CREATE", "i", "TEMPORARY", "0", "SCHEMA", "t", "TAG"), "want an integer from 1")
		expectReplies(t, d, `
			CONFIG SET requirepass secret => +OK
			FT.CREATE i PREFIX 1 doc: TEMPORARY 3 SCHEMA t TAG => +OK
			FT.CREATE long TEMPORARY 9223372036854775807 SCHEMA t TAG => +OK
			HSET doc:1 t x => :1
			HSET kept t x => :1
			FT.ALIASADD alias i => +OK`)
		for _, use := range []string{"HSET doc:1 t x => :0", "FT.SEARCH alias * LIMIT 0 0 => [:1]"} {
			for range 4 {
				w.RunFor(2 * time.Second)
				expectReplies(t, d, use)
			}
		}
		expectReplies(t, d, "CLIENT PAUSE 8000 WRITE => +OK")
		w.RunFor(7 * time.Second)
		expectReplies(t, d, "DBSIZE => :2")
		w.RunFor(10 * time.Second)
		expectReplies(t, d, `
			FT._LIST => ["long"]
			KEYS * => ["kept"]`)
	})
}

func TestATemporaryIndexLeavesTheKeysOfAnOrigin(t *testing.T) {
	nodetest.Run(t, nodetest.Options{Seeds: 1, Settings: withOrigin("ttl 1h")}, func(t *testing.T, w *nodetest.World) {
		d := w.Direct()
		expectReplies(t, d, `
			FT.CREATE i TEMPORARY 3 SCHEMA t TAG => +OK
			HSET row:1 t x => :1`)
		w.RunFor(6 * time.Second)
		expectReplies(t, d, `
			FT._LIST => []
			DBSIZE => :1`)
	})
}

//go:build interop

package mysql

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/cluster/origin/mysql/mysqltest"
)

const ownStatements = `get "SELECT v FROM t WHERE id = $1" set "REPLACE t VALUES ($1, $2)" ` +
	`del "DELETE FROM t WHERE id = $1" write through timeout 1m`

func TestTheLimitsOfAServerLeadToClearErrors(t *testing.T) {
	for _, product := range mysqltest.Products {
		t.Run(string(product), func(t *testing.T) {
			t.Parallel()
			server := mysqltest.Start(t, product, "--max-allowed-packet=65536", "--group-concat-max-len=1024")
			for name, test := range map[string]func(*fixture){
				"writes": aWriteBeyondThePacketLimitIsRefused,
				"loads":  aValueThatTheServerHasCutIsRefused,
				"grants": aWriterWithoutPositionsIsToldHowToCreateThem,
				"keys":   aPartOfAKeyDeletesNoRow,
			} {
				t.Run(name, func(t *testing.T) {
					db := newFixture(t, server.Database(t).URL(""))
					db.sql("CREATE TABLE t (id int PRIMARY KEY, v longtext); INSERT t VALUES (0, 'a'), (42, 'b')")
					test(db)
				})
			}
		})
	}
}

func aWriteBeyondThePacketLimitIsRefused(db *fixture) {
	value := func(n int) string { return `{"v":"` + strings.Repeat("x", n) + `"}` }
	for from, options := range []string{"table t write through timeout 1m", ownStatements} {
		db.open("*", options)
		refused, err := db.store(uint64(from), db.set("1", "{}"), db.set("2", value(65536)))
		assert.ErrorAs(db, err, new(origin.Refused))
		assert.ErrorContains(db, err, "max_allowed_packet")
		assert.Equal(db, 1, refused)
		assert.False(db, db.load("1").Exists)
		db.mustStore(uint64(from), db.set("2", value(65400)), db.set("3", value(65400)))
	}
}

func aValueThatTheServerHasCutIsRefused(db *fixture) {
	for value, cure := range map[string]string{
		"GROUP_CONCAT(REPEAT(v, 2000))": "group_concat_max_len",
		"REPEAT(v, 70000)":              "max_allowed_packet",
	} {
		for _, options := range []string{"", "follow log depends t(id)"} {
			db.open("*", `get "SELECT `+value+` FROM t WHERE id = $1" timeout 1m `+options)
			done := make(chan error)
			db.line.Load(db.key("42"), func(_ origin.Found, err error) { done <- err })
			err := <-done
			assert.ErrorAs(db, err, new(origin.Refused), value)
			assert.ErrorContains(db, err, cure)
		}
	}
}

func aPartOfAKeyDeletesNoRow(db *fixture) {
	db.open("k:*", ownStatements)
	del := func(key string) origin.Write { return origin.Write{Key: db.key(key), Delete: true} }
	for _, key := range []string{"k:42x", "k:abc", "k:42😀", "k:42\x01", "k:42\xff"} {
		refused, err := db.store(0, del("k:1"), del(key), db.set("k:2", "c"))
		assert.ErrorAs(db, err, new(origin.Refused), key)
		assert.Equal(db, 1, refused, key)
		assert.False(db, db.load(key).Exists, key)
	}
	assert.True(db, db.load("k:0").Exists && db.load("k:42").Exists)
	db.mustStore(0, del("k:42"))
	assert.False(db, db.load("k:42").Exists)
}

func aWriterWithoutPositionsIsToldHowToCreateThem(db *fixture) {
	db.sql("CREATE USER writer IDENTIFIED BY 'p'; GRANT SELECT (id), INSERT (id), UPDATE (id) ON t TO writer")
	_, address, _ := strings.Cut(db.url, "@")
	db.url = "mysql://writer:p@" + address
	db.open("*", "table t columns id as json write through timeout 1m")
	_, err := db.store(0, db.set("1", "{}"))
	require.ErrorContains(db, err, "; run ")
	_, cure, _ := strings.Cut(err.Error(), "; run ")
	db.sql(strings.NewReplacer(", and ", ";", "the user", "writer").Replace(cure))
	db.mustStore(0, db.set("1", "{}"))
}

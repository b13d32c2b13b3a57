package cache

import (
	"encoding/base64"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func (c compressing) item(key string) item {
	k := c.keys.layout.Key([]byte(key))
	return c.all.locate(0, &k)
}

func (c compressing) isCompressed(key string) bool {
	it := c.item(key)
	return it.d.st.compressed(it.s)
}

func TestACompressedBitmapIsRawWhileItIsEdited(t *testing.T) {
	c := withRows(t)
	c.all.SetEviction(Eviction{Limit: 8 << 20})
	c.do("SET", "row:loaded", rows.JSON(1, 4000))
	assert.True(t, c.isCompressed("row:loaded"))
	for i := range hotUses {
		c.do("SETBIT", "row:loaded", "7", strconv.Itoa(i%2))
	}
	for i := range 30 {
		c.do("SETBIT", "row:loaded", "7", strconv.Itoa(i%2))
		c.passSecond()
		require.False(t, c.isCompressed("row:loaded"))
	}
	c.rest()
	assert.True(t, c.isCompressed("row:loaded"))
}

// A full cache has no room to keep many of them warm, and would compress one at each edit.
func TestStringsThatEditsHaveBuiltStayRaw(t *testing.T) {
	c, text := withRows(t), rows.JSON(1, 1000)
	c.do("SETRANGE", "row:bits", "0", text)
	c.do("SETBIT", "row:bits", "7", "0")
	c.do("BITOP", "OR", "row:union", "row:bits", "row:bits")
	c.do("APPEND", "row:log", "first")
	c.do("APPEND", "row:log", text)
	c.rest()
	for _, st := range c.keys.stores {
		st.beginRecompression(false)
	}
	c.rest()
	for _, key := range []string{"row:bits", "row:union", "row:log"} {
		assert.False(t, c.isCompressed(key), key)
		c.do("SET", key, text)
		assert.True(t, c.isCompressed(key), key)
	}
}

func TestAValueThatIsReadAllTheTimeIsNotDecodedEachTime(t *testing.T) {
	c, long := withRows(t), rows.JSON(1, 4000)
	c.do("SET", "row:long", long)
	c.do("GET", "row:long")
	c.do("GET", "row:long")
	garbage := c.all.Dropped() // each decoding of a long value adds to it
	for range 30 {
		require.True(t, asBulk(long) == c.do("GET", "row:long"))
		c.passSecond()
	}
	assert.Equal(t, garbage, c.all.Dropped())
}

func TestAValueThatIsReplacedAllTheTimeStaysRaw(t *testing.T) {
	c := withRows(t)
	for i := range 4 {
		c.do("SET", rowKey(1), rows.JSON(i, 32))
		assert.Equal(t, i == 0, c.isCompressed(rowKey(1)))
	}
	c.rest()
	assert.True(t, c.isCompressed(rowKey(1)))
}

func TestWarmValuesStayWithinTheirShareAndDoNotCountTowardsTheLimit(t *testing.T) {
	const limit = 4 << 20
	for _, command := range [][]string{{"GETRANGE", "", "0", "9"}, {"SETRANGE", "", "0", "{"}} {
		c := withRows(t)
		c.all.SetEviction(Eviction{Limit: limit})
		live := c.all.Live()
		for i := range testRows * hotUses {
			command[1] = rowKey(i / hotUses)
			c.do(command...)
			require.Less(t, c.all.Compressed().WarmBytes, limit/20)
		}
		assert.Greater(t, c.all.Compressed().WarmBytes, limit/50)
		assert.InEpsilon(t, live, c.all.Live(), 0.02)
		c.rest()
		assert.Zero(t, c.all.Compressed().WarmBytes)
		assert.Equal(t, testRows, c.all.Compressed().Values)
	}
}

func TestOneReadOfEachValueWarmsNone(t *testing.T) {
	c := withRows(t)
	for i := range testRows {
		c.do("GET", rowKey(i))
	}
	assert.Zero(t, c.all.Compressed().WarmBytes)
}

func TestAHotValueFindsRoomInAFullPool(t *testing.T) {
	c, long := withRows(t), rows.JSON(1, 1200)
	c.all.SetEviction(Eviction{Limit: 8 << 20})
	c.do("SET", "row:long", long)
	for i := range testRows * warmUses {
		c.do("GETRANGE", rowKey(i/warmUses), "0", "9")
	}
	c.do("GETRANGE", "row:long", "0", "9") // builds its index
	full := c.all.Compressed().WarmBytes
	for range hotUses - 1 {
		assert.Equal(t, full, c.all.Compressed().WarmBytes)
		c.do("GETRANGE", "row:long", "0", "9")
	}
	assert.Greater(t, c.all.Compressed().WarmBytes, full+len(long))
}

// Release 0.7.0 compressed these, so a full server needs that after its upgrade.
func TestValuesThatShrinkLittleAreCompressed(t *testing.T) {
	c, text := withRows(t), []byte(rows.JSON(1, 4000))
	random := rand.NewChaCha8([32]byte{})
	_, _ = random.Read(text[:len(text)/3])
	c.do("SET", "row:noisy", string(text))
	assert.True(t, c.isCompressed("row:noisy"))

	c, encrypted := newCompressing(t), make([]byte, 1500)
	for i := range 2 * testRows {
		_, _ = random.Read(encrypted)
		c.do("SET", rowKey(i), base64.StdEncoding.EncodeToString(encrypted))
	}
	c.rest()
	assert.Equal(t, 2*testRows, c.all.Compressed().Values)
}

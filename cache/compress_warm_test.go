package cache

import (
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

func TestABitmapIsRawWhileItIsEditedHoweverItCameToBe(t *testing.T) {
	c, bits := withRows(t), rows.JSON(1, 4000)
	c.all.SetEviction(Eviction{Limit: 8 << 20})
	c.do("SET", "row:loaded", bits)
	c.do("SETRANGE", "row:built", "0", bits)
	for _, key := range []string{"row:loaded", "row:built"} {
		c.rest()
		assert.True(t, c.isCompressed(key), key)
		for i := range 30 {
			c.do("SETBIT", key, "7", strconv.Itoa(i%2))
			c.passSecond()
			require.False(t, c.isCompressed(key), key)
		}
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
	full := c.all.Compressed().WarmBytes
	for range hotUses {
		assert.Equal(t, full, c.all.Compressed().WarmBytes)
		c.do("GETRANGE", "row:long", "0", "9")
	}
	assert.Greater(t, c.all.Compressed().WarmBytes, full+len(long))
}

func TestALongValueThatShrinksLittleStaysRaw(t *testing.T) {
	c, text := withRows(t), []byte(rows.JSON(1, 4000))
	_, _ = rand.NewChaCha8([32]byte{}).Read(text[:len(text)/3])
	c.do("SET", "row:noisy", string(text))
	assert.False(t, c.isCompressed("row:noisy"))
	it := c.item("row:noisy")
	it.compressWith(c.item(rowKey(1)).dictionary(), formerGain)
	assert.True(t, c.isCompressed("row:noisy"), "it does shrink")
}

package cache

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// addCounters fills several times as many pages of database 1 as a survey usually reads.
func (c compressing) addCounters() {
	call := Call{DB: 1, Now: c.now}
	for i := range 4 * surveyPages * pagePlaces {
		k := c.keys.layout.Key([]byte("hits:" + strconv.Itoa(i)))
		c.all.setInteger(&call, &k, 1, 0)
	}
}

func TestCountersInAnotherDatabaseDoNotTakeTheDictionaryAway(t *testing.T) {
	c := newCompressing(t)
	for i := range 100 {
		c.do("SET", rowKey(i), rows.JSON(i, 200))
	}
	c.rest()
	c.addCounters()
	for i := range 20 {
		c.keys.stores[0].compression.learning.due = true
		c.rest()
		c.do("SET", rowKey(i), rows.JSON(i, 200))
		require.True(t, c.isCompressed(rowKey(i)), "after survey %d", i)
	}
}

func TestTheFirstSurveyFindsOneLargeKeyAmongManySmallOnes(t *testing.T) {
	c := newCompressing(t)
	c.addCounters()
	for i := range testJobs {
		c.do("LPUSH", "queue", job(i))
	}
	raw := c.item("queue").memory()
	c.rest()
	assert.Less(t, c.item("queue").memory(), raw/3)
}

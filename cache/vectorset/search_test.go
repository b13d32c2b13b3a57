package vectorset

import (
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache/module"
)

// These dimensions give a set an index at few elements.
const (
	indexedDim   = 512
	indexedCount = 550
)

func (c client) addRandom(key string, r *rand.Rand, name int) {
	n := strconv.Itoa(name)
	c.do("VADD", key, "FP32", blob(near(r, indexedDim)), n, "NOQUANT", "SETATTR", `{"n":`+n+"}")
}

// fill gives key the same elements on each call, and returns its index.
func (c client) fill(key string) *sketches {
	r := rand.New(rand.NewPCG(1, 1))
	for i := range indexedCount {
		c.addRandom(key, r, i)
	}
	c.value(key).Settle()
	x := c.value(key).Derived().(*index).sketches
	require.Equal(c.t, indexedCount, x.engine.Len())
	return x
}

func TestIndexAgreesWithThePlainScan(t *testing.T) {
	c := newClient(t)
	c.fill("k")
	for _, command := range []string{
		"VSIM k ELE 1 WITHSCORES", "VSIM k ELE 2 TRUTH COUNT 50", "VSIM k ELE 3 COUNT 60 EPSILON 0.17",
		"VLINKS k 4 WITHSCORES", "VSIM k ELE 5 FILTER .n%3==0", "VSIM k ELE 6 FILTER .n==500",
	} {
		c.InScript = true
		want := c.line(command)
		c.InScript = false
		assert.Equal(t, want, c.line(command), command)
	}
}

func TestScriptsDoNotDependOnTheIndex(t *testing.T) {
	c := newClient(t)
	x := c.fill("k")
	x.engine.Delete(7, x.load)
	assert.NotEqual(t, "7", c.line("VSIM k ELE 7 COUNT 1"))
	c.InScript = true
	assert.Equal(t, "7", c.line("VSIM k ELE 7 COUNT 1"))
}

func TestTiesAreBrokenByName(t *testing.T) {
	c := newClient(t)
	for name := range strings.FieldsSeq("d b e a c") {
		c.line("VADD k VALUES 2 1 2 " + name)
	}
	assert.Equal(t, "a b c", c.line("VSIM k ELE e COUNT 3"))
}

func TestPausedSearchSeesTheSetAsItWas(t *testing.T) {
	c, r := newClient(t), rand.New(rand.NewPCG(2, 2))
	c.fill("view")
	for _, writes := range []int{3, 0} {
		c.value("live").Delete()
		x := c.fill("live")
		c.InScript = true
		want := c.do("VSIM", "view", "ELE", "549", "COUNT", "20")
		c.InScript = false

		q := newSearch(open(c.value("view").Map()), x)
		copy(q.probe.from, q.set.record(549))
		q.start(criteria{count: 20, radius: 2, exact: true})
		for step := 0; q.phase != done; step++ {
			for i := 0; i < writes && step < 3 && q.phase == suggesting; i++ {
				c.do("VREM", "live", want[r.IntN(len(want))])
				c.addRandom("live", r, r.IntN(indexedCount+20))
			}
			if writes == 0 && step == 0 { // more changes than the index remembers
				c.do("VREM", "live", want[0])
				for range x.changed {
					x.noteChange(0)
				}
			}
			q.step()
		}
		var got []string
		for _, m := range q.best {
			name, _ := q.set.element(int(m.ID))
			got = append(got, string(name))
		}
		assert.Equal(t, want, got, "%d writes", writes)
	}
}

func TestIndexIsRebuiltInSlicesAndDroppedWithTheElements(t *testing.T) {
	c := newClient(t)
	c.fill("k")
	require.NoError(t, c.Restore("k", Type, c.value("k").Dump(true)))
	v := c.value("k")
	require.True(t, v.Derive().Advance(v.Map()))
	x := v.Derived().(*index)
	require.Less(t, x.covered, indexedCount)
	c.line("VREM k 0") // moves an element from the part that the index lacks
	assert.Equal(t, "99", c.line("VSIM k ELE 99 COUNT 1"))
	assert.Equal(t, "98", c.line("VSIM k ELE 98 COUNT 1"))
	v.Settle()
	assert.Equal(t, indexedCount-1, x.engine.Len())
	assert.Greater(t, x.Bytes(), indexedCount*indexedDim/8)

	for i := range indexedCount - 10 {
		c.do("VREM", "k", strconv.Itoa(i))
	}
	assert.Less(t, x.Bytes(), 100)
}

func TestStepsAreShort(t *testing.T) {
	c := newClient(t)
	for i := range 3000 {
		c.do("VADD", "k", "VALUES", "1", "1", strconv.Itoa(i))
	}
	q := newSearch(open(c.value("k").Map()), nil)
	copy(q.probe.from, q.set.record(0))
	for q.start(criteria{count: 3000, radius: 2}); q.phase != done; {
		require.Less(t, q.step(), module.SliceWork/2)
	}
}

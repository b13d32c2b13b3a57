package origin

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAFullAgendaStillPostponesItsKeys(t *testing.T) {
	a := DueQueue{Limit: 2 * dueKeyBytes}
	take := func(now int64) (keys string) {
		for next, due := a.Next(now); due; next, due = a.Next(now) {
			keys += next.Key
		}
		return keys
	}
	assert.True(t, a.Add(DueKey{Key: "a", Due: 1}))
	assert.True(t, a.Add(DueKey{Key: "b", Due: 2}))
	assert.False(t, a.Add(DueKey{Key: "c", Due: 3}))
	assert.True(t, a.Add(DueKey{Key: "a", Due: 4}))
	assert.Equal(t, []string{"", "b", "a"}, []string{take(1), take(3), take(4)})
	assert.Zero(t, a.bytes)
}

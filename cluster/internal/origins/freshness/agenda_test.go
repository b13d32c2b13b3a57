package freshness

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAFullAgendaStillPostponesItsKeys(t *testing.T) {
	a := Agenda{Limit: 2 * appointmentBytes}
	take := func(now int64) (keys string) {
		for next, due := a.Next(now); due; next, due = a.Next(now) {
			keys += next.Key
		}
		return keys
	}
	assert.True(t, a.Add(Appointment{Key: "a", Due: 1}))
	assert.True(t, a.Add(Appointment{Key: "b", Due: 2}))
	assert.False(t, a.Add(Appointment{Key: "c", Due: 3}))
	assert.True(t, a.Add(Appointment{Key: "a", Due: 4}))
	assert.Equal(t, []string{"", "b", "a"}, []string{take(1), take(3), take(4)})
	assert.Zero(t, a.bytes)
}

package turn

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestOnlyABusyLoopPauses(t *testing.T) {
	const us = time.Microsecond
	for _, tt := range []struct {
		name   string
		events int           // in each turn
		work   time.Duration // for each turn
		sleeps time.Duration // each time
		pauses bool
	}{
		{"many clients, little sleep", 4, 40 * us, 10 * us, true},
		{"many clients, much sleep", 4, 20 * us, 60 * us, false},
		{"one client", 1, 5 * us, 100 * us, false},
		{"always enough to do", 20, 200 * us, 0, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var p Pace
			var now, yielded time.Duration
			counts := map[Break]int{}
			events := tt.events
			for range 10_000 {
				now += tt.work
				b := p.Turn(now, events, false)
				counts[b]++
				events = tt.events
				switch b {
				case Pause:
					now += PauseTime
				case Yield:
					yielded = now
				case Sleep:
					p.Slept(now, now+tt.sleeps)
					now += tt.sleeps
					yielded = now
				case Continue:
					if tt.events < fewEvents {
						events = 0
					}
				}
				if now-yielded > 2*time.Millisecond {
					t.Fatalf("other goroutines have waited for %v", now-yielded)
				}
			}
			if got := counts[Pause] > 0; got != tt.pauses {
				t.Errorf("%v; want pauses: %t", counts, tt.pauses)
			}
		})
	}
}

func TestALoopPausesForManySendersAndNeverForOne(t *testing.T) {
	const gap = 25 * time.Microsecond
	for _, logged := range []bool{false, true} {
		for senders, asleep := range map[int]time.Duration{1: 0, 50: gap / 2} {
			p, pauses := Pace{Logged: logged, Clients: 50}, false
			for i := range 1000 {
				now := time.Duration(i) * gap
				p.Served(i % senders)
				pauses = p.Turn(now, 1, false) == Pause || pauses
				p.Slept(now, now+asleep)
			}
			if pauses != (senders > 1) {
				t.Errorf("%d senders, logged %t: pauses: %t", senders, logged, pauses)
			}
		}
	}
}

func TestALoopDoesNotSleepWhileWorkIsDue(t *testing.T) {
	p := Pace{Logged: true, Due: time.Microsecond}
	assert.Equal(t, Continue, p.Turn(1, 1, false), "clients come first")
	assert.Equal(t, Pause, p.Turn(2, 0, false))
	assert.Equal(t, Yield, p.Turn(yieldEvery, 0, false))
}

func TestOnlyActiveClientsMakeACrowd(t *testing.T) {
	p := Pace{Clients: 100}
	for i, active := range []int{loggedClients, loggedClients - 1} {
		for client := range active {
			p.Served(client)
		}
		now := time.Duration(i+1) * loadTime
		p.Turn(now, active, false)
		p.Load(now)
		assert.Equal(t, i == 0, p.Crowded())
	}
}

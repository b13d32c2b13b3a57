package catalog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestAStreamTakesOnlyWhatOthersDoNotNeed(t *testing.T) {
	for s, want := range map[Senders]error{
		{MostSenders: 3, MostSlots: 3, Ahead: 2}:                nil,
		{MostSenders: 3, MostSlots: 9, Ahead: 3}:                ErrNoSlot,
		{MostSenders: 3, MostSlots: 9, Ahead: 1, Lasting: 1}:    nil,
		{MostSenders: 3, MostSlots: 9, Ahead: 2, Lasting: 1}:    errReserved,
		{MostSenders: 3, MostSlots: 9, Ahead: 2, Guests: 1}:     errReserved,
		{MostSenders: 9, MostSlots: 3, Ahead: 2, Guests: 1}:     nil,
		{MostSenders: 9, MostSlots: 3, Ahead: 2, GuestSlots: 1}: errReserved,
	} {
		assert.Equal(t, want, s.Check(), "%+v", s)
	}
}

func TestAStandbyWithoutASlotKeepsItsSenderForAWhile(t *testing.T) {
	var r Reserve
	seen, present := time.Unix(1, 0), Senders{Guests: 2, GuestSlots: 1}
	r.Add(present, seen)
	assert.Equal(t, present, r.Add(Senders{}, seen.Add(guestTime)))
	assert.Zero(t, r.Add(Senders{}, seen.Add(guestTime+1)))
}

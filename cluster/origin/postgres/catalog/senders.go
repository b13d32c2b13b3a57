package catalog

import (
	"errors"
	"time"
)

// SlotPrefix starts the name of every Duva node's replication slot.
const SlotPrefix = "duva_"

// guestTime is how long a WAL sender stays reserved for a guest after it was last seen. A guest is another replication
// client that has no permanent slot.
const guestTime = 10 * time.Minute

// SendersQuery returns Senders. $1 is the name of the node's slot, or "" if it has none.
const SendersQuery = `WITH slots AS (
	SELECT *, temporary AND starts_with(slot_name, '` + SlotPrefix + `') AS ours FROM pg_replication_slots)
SELECT json_build_object(
'MostSenders', current_setting('max_wal_senders')::int,
'MostSlots', current_setting('max_replication_slots')::int,
'Ahead', count(*) FILTER (WHERE ours AND ($1::name = '' OR slot_name < $1::name)),
'Lasting', count(*) FILTER (WHERE NOT temporary AND wal_status IS DISTINCT FROM 'lost'),
'GuestSlots', count(*) FILTER (WHERE temporary AND NOT ours),
'Guests', (SELECT count(*) FROM pg_stat_replication WHERE application_name <> current_setting('application_name')
	AND NOT EXISTS (SELECT FROM slots WHERE active_pid = pid AND (ours OR NOT temporary)))) FROM slots`

// Senders counts the clients that compete for a server's WAL senders and replication slots.
type Senders struct {
	MostSenders, MostSlots int

	Ahead      int // other nodes' streams that take precedence over this node's
	Lasting    int // permanent slots of standbys and subscribers, each of which has or will need a sender
	Guests     int // senders of other clients without a permanent slot
	GuestSlots int // temporary slots of other clients
}

var errReserved = errors.New("the remaining WAL senders and replication slots are left to standbys and subscribers: " +
	"raise max_replication_slots and max_wal_senders, or drop unused slots")

// Check returns an error if this node's stream would take a sender or slot that another client needs.
func (s Senders) Check() error {
	switch {
	case s.Ahead >= min(s.MostSenders, s.MostSlots):
		return ErrNoSlot
	case s.Ahead+s.Lasting >= min(s.MostSenders-s.Guests, s.MostSlots-s.GuestSlots):
		return errReserved
	}
	return nil
}

// Reserve remembers a server's recent guests, which leave no trace on it while they restart. The zero value is ready to
// use.
type Reserve struct {
	guests, slots peak
}

// Add records the current guests, and returns s with the guest counts raised to their recent peaks.
func (r *Reserve) Add(s Senders, now time.Time) Senders {
	s.Guests, s.GuestSlots = r.guests.raise(s.Guests, now), r.slots.raise(s.GuestSlots, now)
	return s
}

// peak is a count's recent maximum. It drops to the current count once it hasn't been reached for guestTime.
type peak struct {
	count int
	seen  time.Time
}

func (p *peak) raise(count int, now time.Time) int {
	if count >= p.count || now.Sub(p.seen) > guestTime {
		*p = peak{count, now}
	}
	return p.count
}

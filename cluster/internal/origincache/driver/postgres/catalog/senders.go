package catalog

import (
	"errors"
	"time"
)

// SlotPrefix begins the names of the slots of all nodes.
const SlotPrefix = "duva_"

// guestTime is how long a sender stays reserved for a client without a lasting slot, after it was last seen.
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

// Senders counts the clients that compete for the WAL senders and slots of a server.
type Senders struct {
	MostSenders, MostSlots int

	Ahead      int // streams of other nodes that take precedence over the one of this node
	Lasting    int // slots of standbys and subscribers, each of which has a sender or will come back for one
	Guests     int // senders of other clients without such a slot
	GuestSlots int // temporary slots of other clients
}

var errReserved = errors.New("the remaining WAL senders and replication slots are left to standbys and subscribers: " +
	"raise max_replication_slots and max_wal_senders, or drop unused slots")

// Fault returns an error if a stream of this node takes a sender or slot that another client needs.
func (s Senders) Check() error {
	switch {
	case s.Ahead >= min(s.MostSenders, s.MostSlots):
		return ErrNoSlot
	case s.Ahead+s.Lasting >= min(s.MostSenders-s.Guests, s.MostSlots-s.GuestSlots):
		return errReserved
	}
	return nil
}

// Reserve remembers the guests of a server, which leave no trace there while they restart. The zero value has none.
type Reserve struct {
	guests, slots peak
}

// Add notes the present guests, and returns the counts with the recent ones.
func (r *Reserve) Add(s Senders, now time.Time) Senders {
	s.Guests, s.GuestSlots = r.guests.raise(s.Guests, now), r.slots.raise(s.GuestSlots, now)
	return s
}

// peak is the highest count within guestTime.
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

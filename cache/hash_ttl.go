package cache

import (
	"cmp"
	"sort"

	"duva/cache/types"
	"duva/persist/rdb"
	"duva/resp"
)

// A hash becomes a types.ExpiringHash when one of its fields first gets a deadline (a TTL), and stays one until it is
// deleted. Other hashes therefore pay nothing for field TTLs. Commands never see an expired field, and a hash with no
// live fields does not exist; see item.due.
//
// This file has the read-only operations on such hashes, and their entry in the kinds table. hash_ttl_editor.go
// modifies them, and hash_ttl_sweep.go deletes their expired fields.
//
// A dump stores an expiring hash that has no deadlines left as a large plain hash. Replicas may therefore disagree on
// the kind, and no command's effect may depend on it.

// lives reports whether a field with the given deadline (0 for none) is still live at time now.
func lives(deadline, now Millis) bool { return deadline == 0 || deadline > now }

// fieldDeadlines returns types.Deadlines for an expiring hash, and zeros for any other value.
func (it item) fieldDeadlines() (first, end Millis) {
	if it.kind() != kindExpiringHash {
		return 0, 0
	}
	return types.Deadlines(it.d.st.value(it.s))
}

// nextFieldDeadline returns the first time after now at which a field of the hash expires, or never.
func (it item) nextFieldDeadline(now Millis) Millis {
	first, _ := it.fieldDeadlines()
	if !lives(first, now) {
		v := it.container()
		first = v.AsExpiringHash().NextDeadline(now)
	}
	return cmp.Or(first, never)
}

// NextFieldDeadline returns the first time after now at which a key's value changes because a hash field expires. It
// returns math.MaxInt64 if there is no such time.
func (s *Space) NextFieldDeadline(db int, k *Key, now Millis) Millis {
	if it, ok := s.findAt(db, k, now); ok {
		return it.nextFieldDeadline(now)
	}
	return never
}

// hash returns a hash's container, for use with the functions below. It is valid until the next change.
func (it item) hash() types.Container {
	v := it.container()
	if it.kind() == kindExpiringHash {
		v.AsExpiringHash()
	}
	return v
}

// field returns a live field's value. If c runs as a Job, it also lowers Job.until to the field's deadline.
func (it item) field(c *Call, field []byte) (value []byte, ok bool) {
	v := it.hash()
	value, deadline, ok := getField(&v, field, c.Now)
	if j := c.Job; j != nil && deadline != 0 {
		j.until = min(j.until, deadline)
	}
	return value, ok
}

// getField returns a live field's value and its deadline (0 for none). It works on both kinds of hash.
func getField(v *types.Container, field []byte, now Millis) (value []byte, deadline Millis, ok bool) {
	if !v.Expiring() {
		value, ok = v.AsHash().Get(field)
		return value, 0, ok
	}
	if value, deadline, ok = v.AsExpiringHash().Get(field); !lives(deadline, now) {
		return nil, 0, false
	}
	return value, deadline, ok
}

// measureField is like getField, for a caller that needs only the value's length or deadline.
func measureField(v *types.Container, field []byte, now Millis) (length int, deadline Millis, ok bool) {
	if !v.Expiring() {
		length, ok = v.AsHash().ValueLength(field)
		return length, 0, ok
	}
	value, deadline, ok := getField(v, field, now)
	return len(value), deadline, ok
}

// countFields returns the number of live fields in either kind of hash.
func countFields(v *types.Container, now Millis) int {
	if !v.Expiring() {
		return v.Len()
	}
	living, _ := v.AsExpiringHash().Count(now)
	return living
}

// replyLiving implements hashPart.reply for an expiring hash. If the rest of a long reply is encoded later, it includes
// the fields that were live when the call ran, because the reply header already contains their count.
func (p hashPart) replyLiving(s *Space, c *Call, v *types.Container) {
	living, expired := v.AsExpiringHash().Count(c.Now)
	s.examined(c, expired*compareWork)
	p.header(c.Reply, living)
	rest := livingFields{part: p, now: c.Now, end: living + expired}
	if done := rest.encode(c.Reply, v, 0, living, c.mostOf(v)); done < living {
		kept := rest
		s.remain(c, &c.Keys[0], v, done, living-done, 1, kept.encode)
	}
}

// livingFields encodes the fields of an expiring hash that are live at a fixed time.
type livingFields struct {
	part      hashPart
	now       Millis
	next, end int // ranks, counting expired fields too
}

// encode implements the encoder function type. It ignores the rank argument, and resumes where its previous call
// stopped.
func (l *livingFields) encode(r *resp.Reply, v *types.Container, _, n, maxBytes int) (done int) {
	v.AsExpiringHash().Each(l.next, l.end-l.next, func(field, value []byte, deadline Millis) bool {
		if l.next++; lives(deadline, l.now) {
			l.part.append(r, field, value)
			done++
		}
		return done < n && (done == 0 || r.Len() < maxBytes)
	})
	return done
}

// pickLiving implements pick.run for an expiring hash.
func (p *pick) pickLiving(s *Space, c *Call, h *types.ExpiringHash) {
	expired := h.ExpiredRanks(c.Now)
	s.examined(c, len(expired)*keyWork)
	fields := h.Fields()
	p.run(s, c, fields-len(expired), func(rank, n int) {
		rank += sort.Search(len(expired), func(i int) bool { return expired[i]-i > rank })
		h.Each(rank, fields-rank, func(field, value []byte, deadline Millis) bool {
			if lives(deadline, c.Now) {
				p.appendField(c.Reply, field, value)
				n--
			}
			return n > 0
		})
	})
}

// wholeScan is the maximum number of fields for which HSCAN returns a hash that has field TTLs in a single reply, as it
// does for a small plain hash.
const wholeScan = 512

// scanLiving implements elementScan.run for an expiring hash.
func (e *elementScan) scanLiving(s *Space, c *Call, h *types.ExpiringHash, visit func(field, value []byte)) {
	if fields := h.Fields(); e.cursor == 0 && fields <= wholeScan && fields < h.Len() {
		e.count = max(e.count, fields)
	}
	e.run(s, c, func(cursor uint64, n int) uint64 {
		return h.Scan(cursor, n, func(field, value []byte, deadline Millis) {
			if lives(deadline, c.Now) {
				visit(field, value)
			}
		})
	})
}

// The following functions, apart from formAt, implement the expiring hash's entry in the kinds table. They include
// expired fields, because those are deleted through the log on all replicas.

func expiringHashForm(v *types.Container) rdb.Type { return formAt(v.AsExpiringHash(), 0) }

// formAt returns the RDB type for the fields that are live at time now.
func formAt(h *types.ExpiringHash, now Millis) rdb.Type {
	if h.NextDeadline(now) == 0 {
		return rdb.TypeHash
	}
	return rdb.TypeExpiringHash
}

func sizeOfExpiringHash(v *types.Container) int { return v.AsExpiringHash().Fields() }

func eachOfExpiringHash(v *types.Container, rank, n int, visit func(*rdb.Element) bool) {
	var e rdb.Element
	v.AsExpiringHash().Each(rank, n, func(field, value []byte, deadline Millis) bool {
		e.Text, e.Value, e.Deadline = field, value, deadline
		return visit(&e)
	})
}

// addToExpiringHash adds a loaded field. It clamps deadlines after the year 4199, which only Valkey allows.
func addToExpiringHash(v *types.Container, _ rdb.Type, e *rdb.Element) bool {
	_, added := v.AsExpiringHash().Set(e.Text, e.Value, min(e.Deadline, types.MaxDeadline))
	return added
}

func loadedExpiringHashGrown(limits *Encodings, _ rdb.Type, size int, e *rdb.Element) bool {
	return hashGrown(limits, size, e.Text, e.Value)
}

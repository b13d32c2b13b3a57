package cache

// The sweep finds hashes with expired fields as it finds expired keys: each page has a lower bound of the deadlines of its fields. These
// bounds are apart from the minima of keys, which eviction uses too, and take no memory until a field gets a deadline.

const (
	// sweptFields is the number of fields that one ExpireDue deletes, in some 0.1 ms. It is a part of the effect of log entries.
	sweptFields = 256

	// Due names a hash once more for each backlogFields of expired fields, and at most sweepsAtOnce times. So the sweep keeps up with
	// clients that fill a single hash.
	backlogFields = 4096
	sweepsAtOnce  = 16
)

// fieldMinimum returns the lower bound of a page; 0: its fields have no deadlines.
func (st *store) fieldMinimum(pn uint32) Millis {
	if block := int(pn / headBlock); block < len(st.fieldMinima) {
		return st.fieldMinima[block][pn%headBlock]
	}
	return 0
}

// lowerFieldMinimum makes the lower bound of a page cover a deadline.
func (st *store) lowerFieldMinimum(pn uint32, deadline Millis) {
	for int(pn/headBlock) >= len(st.fieldMinima) {
		st.fieldMinima = append(st.fieldMinima, new([headBlock]Millis))
	}
	if least := &st.fieldMinima[pn/headBlock][pn%headBlock]; *least == 0 || deadline < *least {
		*least = deadline
	}
}

// clearFieldMinimum notes that the fields in a page have no deadlines.
func (st *store) clearFieldMinimum(pn uint32) {
	if block := int(pn / headBlock); block < len(st.fieldMinima) {
		st.fieldMinima[block][pn%headBlock] = 0
	}
}

// coverFields makes the lower bound of a page cover one of its items, and returns the first deadline of the item's fields, or 0.
func (it item) coverFields() (first Millis) {
	if first, _ = it.fieldDeadlines(); first != 0 {
		it.d.st.lowerFieldMinimum(it.pn, first)
	}
	return first
}

// openFieldsDue is openDue for the hashes with expired fields, unless their keys have expired too.
func (st *store) openFieldsDue(pn uint32, now Millis, visit func(db int, key []byte, deadline Millis)) (n int) {
	d := st.owner(pn)
	st.clearFieldMinimum(pn)
	for i := range st.pages.at(pn).each {
		it := d.item(pn, i)
		if lives(it.coverFields(), now) || it.keyDue(now) {
			continue
		}
		v := it.container()
		living, expired := v.AsExpiringHash().Count(now)
		if living == 0 {
			expired = 1 // the whole key is deleted at once
		}
		times := min(1+expired/backlogFields, sweepsAtOnce)
		for range times {
			visit(d.db, it.key(), 0)
		}
		st.fieldBacklog = st.fieldBacklog || expired > times*sweptFields
		n += 1 + min(expired, times*sweptFields)/2
	}
	return n
}

// removeDueFields deletes up to sweptFields expired fields of a hash that has living ones too, and reports whether there were any.
func (s *Space) removeDueFields(c *Call, k *Key) bool {
	it, found := s.find(c, k)
	if !found {
		return false
	}
	if first, _ := it.fieldDeadlines(); lives(first, c.Now) {
		return false
	}
	it.d.touchItem(it.pn, it.i)
	e := fieldEditor{s: s, c: c}
	s.open(&e.opened, k, it, kindExpiringHash)
	var room [64]byte
	for h := e.AsExpiringHash(); e.changes < sweptFields; e.changes++ {
		field, ok := h.FirstExpired(room[:0], c.Now)
		if !ok {
			break
		}
		h.Delete(field)
		s.sendExpiredField(k, field)
		e.note(&e.expired, "hexpired", field)
	}
	e.close()
	return true
}

// lapsed counts an item that is about to be deleted or replaced because it is due, and notes its events. It reports whether the key
// itself has expired, and not only each of its fields.
func (s *Space) lapsed(c *Call, db int, k *Key, it item) (keyExpired bool) {
	if it.keyDue(c.Now) {
		s.eventIn(c, db, k, EventExpired, "expired")
		return true
	}
	st, v := it.d.st, it.container()
	h := v.AsExpiringHash()
	fields := h.Fields()
	st.expiredFields += uint64(fields)
	if st.notify&EventFields == 0 {
		s.eventIn(c, db, k, EventHash, "hexpired")
	} else {
		for rank := 0; rank < fields; rank += sweptFields {
			var event fieldEvent
			h.Each(rank, min(sweptFields, fields-rank), func(field, _ []byte, _ Millis) bool {
				st.noteField(&event, "hexpired", field)
				return true
			})
			s.fieldEvent(c, db, k, &event)
		}
	}
	s.eventIn(c, db, k, EventGeneric, "del")
	return false
}

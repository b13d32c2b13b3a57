package cache

// The expiration sweep finds hashes with expired fields the same way that it finds expired keys: each page has a lower
// bound on its field deadlines. These bounds are separate from the ones for keys, which eviction also uses, and they
// take no memory until a field gets a deadline.

const (
	// sweptFields is the most fields that one ExpireDue deletes from a hash that still has live ones. That takes about
	// 0.1 ms. The effect of log entries depends on this value.
	sweptFields = 256

	// Space.Due reports a hash one extra time for every backlogFields expired fields, up to sweepsAtOnce times in
	// total. This lets the sweep keep up with clients that fill a single hash.
	backlogFields = 4096
	sweepsAtOnce  = 16
)

// fieldMinimum returns the lower bound on a page's field deadlines, or 0 if it has none.
func (st *store) fieldMinimum(pn uint32) Millis {
	if block := int(pn / headBlock); block < len(st.fieldMinima) {
		return st.fieldMinima[block][pn%headBlock]
	}
	return 0
}

// lowerFieldMinimum lowers a page's bound to deadline, if necessary.
func (st *store) lowerFieldMinimum(pn uint32, deadline Millis) {
	for int(pn/headBlock) >= len(st.fieldMinima) {
		st.fieldMinima = append(st.fieldMinima, new([headBlock]Millis))
	}
	if bound := &st.fieldMinima[pn/headBlock][pn%headBlock]; *bound == 0 || deadline < *bound {
		*bound = deadline
	}
}

// clearFieldMinimum records that no field in the page has a deadline.
func (st *store) clearFieldMinimum(pn uint32) {
	if block := int(pn / headBlock); block < len(st.fieldMinima) {
		st.fieldMinima[block][pn%headBlock] = 0
	}
}

// coverFields lowers the page's bound to include the item's fields. It returns their earliest deadline, or 0.
func (it item) coverFields() (first Millis) {
	if first, _ = it.fieldDeadlines(); first != 0 {
		it.d.st.lowerFieldMinimum(it.pn, first)
	}
	return first
}

// openFieldsDue is the counterpart of openDue for hashes with expired fields. It skips hashes whose keys have expired
// too.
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

// removeDueFields deletes up to sweptFields expired fields from a hash that also has live ones. It reports whether any
// had expired.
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

// lapsed updates statistics and records events for an expired item that is about to be deleted or replaced. It reports
// whether the key itself expired, as opposed to all of its fields.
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

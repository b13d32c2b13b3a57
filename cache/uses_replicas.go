package cache

import (
	"bytes"
	"encoding/binary"

	"duva/cache/evict/lhd"
	"duva/persist/rdb"
)

// Reads are not logged, so after startup a replica asks another replica for the access statistics of all keys, one list
// at a time:
//
//	list   | Order (1) | time (8) | item | item | ... | [steps]
//	item   | database (4) | length of key (2) | use (6) | key |
//	steps  | stepsMark (6) | age (2) | age (2) | ...
//
// The steps are lhd.Turnover.StepAges. Older releases mistake them for an incomplete item, and ignore them.
const (
	useListHeader = 1 + 8
	useItemHeader = 4 + 2 + listedUseBytes
	stepsMark     = "\xff\xff\xff\xff\xff\xff"

	longestListedKey = 1 << 10 // longer keys are omitted, so that a page's items fit in one network frame
	listedPages      = 64      // bounds the time per list when pages are nearly empty
)

// AppendUses appends a list of access statistics for some of a shard's keys. It stops once dst holds at least the given
// number of bytes, or after listedPages pages. Pass 0 as the first cursor; next is 0 after the last list. The sequence
// ends early if the shard starts to split.
func (s *Space) AppendUses(dst []byte, shard int, cursor uint64, bytes int, now Millis) (list []byte, next uint64) {
	sh := s.born(shard)
	if !sh.present() || sh.division != nil {
		return dst, 0
	}
	clock := sh.st.useClock(now)
	dst = binary.LittleEndian.AppendUint64(append(dst, byte(sh.st.eviction.Order)), uint64(now))
	// The upper half of a cursor is the database, and the lower half is the position of a page.
	for pages := 0; cursor>>32 < uint64(len(sh.dicts)); pages++ {
		if pages > 0 && len(dst) >= bytes || pages == listedPages {
			return clock.appendSteps(dst), cursor
		}
		span := uint64(1) << 32
		if d := sh.dict(int(cursor >> 32)); d != nil && d.keys > 0 {
			pn := d.pageOf(cursor << 32)
			span >>= d.st.head(pn).depth
			dst = clock.appendPage(dst, d, pn)
		}
		cursor = cursor&^(span-1) + span
	}
	return clock.appendSteps(dst), 0
}

func (u *useClock) appendSteps(dst []byte) []byte {
	if u.model == nil {
		return dst
	}
	dst = append(dst, stepsMark...)
	for _, age := range u.model.stepAges() {
		dst = binary.LittleEndian.AppendUint16(dst, age)
	}
	return dst
}

// parseSteps returns the ages that follow the items of a list, if there are any.
func parseSteps(rest []byte) (ages []uint16) {
	rest, found := bytes.CutPrefix(rest, []byte(stepsMark))
	for ; found && len(rest) >= 2; rest = rest[2:] {
		ages = append(ages, binary.LittleEndian.Uint16(rest))
	}
	return ages
}

func (u *useClock) appendPage(dst []byte, d *dict, pn uint32) []byte {
	d.visitPage(pn, u.At, func(key []byte, it item) {
		if len(key) <= longestListedKey {
			dst = binary.LittleEndian.AppendUint32(dst, uint32(d.db))
			dst = binary.LittleEndian.AppendUint16(dst, uint16(len(key)))
			use := u.useOf(it)
			if use.HasTicks { // a list entry has room for only one of Idle and Ticks
				use.Idle = uint32(use.Ticks)
			}
			dst = append(appendListedUse(dst, use), key...)
		}
	})
	return dst
}

// UseMark is an instant, measured in LHD ticks. The other eviction policies don't use it.
type UseMark uint32

// UseMark returns the current instant, or the instant of the earliest read that the other replicas may not know about
// yet.
func (s *Space) UseMark() UseMark {
	st := s.stores[0]
	return UseMark(st.reads.reportedUntil(st.useClock(0).tick))
}

// ReceiveUses applies a list from AppendUses. The argument asked is when this replica requested it. Lists from replicas
// with a different eviction policy are ignored. The Space must have a single owner.
func (s *Space) ReceiveUses(list []byte, shard int, asked UseMark, now Millis) {
	st := s.stores[0]
	if len(list) < useListHeader || Order(list[0]) != st.eviction.Order || !s.born(shard).present() {
		return
	}
	t := UseTime{At: Millis(binary.LittleEndian.Uint64(list[1:])), TickSeconds: 1}
	for list = list[useListHeader:]; len(list) >= useItemHeader; {
		db, end := int(binary.LittleEndian.Uint32(list)), useItemHeader+int(binary.LittleEndian.Uint16(list[4:]))
		if end > len(list) || s.layout.Shard(s.layout.Slot(list[useItemHeader:end])) != shard {
			break
		}
		k, use := s.layout.Key(list[useItemHeader:end]), parseListedUse(list[6:])
		if it := s.locate(db, &k); it.ok() && st.learnsFrom(it.s, use, t, lhd.Tick(asked), now) {
			st.setUse(it, use, t, now)
		}
		list = list[end:]
	}
	if st.lhd != nil {
		st.lhd.shared.adoptTurnover(parseSteps(list))
	}
}

// learnsFrom reports whether another replica's statistics for an item should replace this replica's.
func (st *store) learnsFrom(s *place, use rdb.Use, t UseTime, asked lhd.Tick, now Millis) bool {
	switch {
	case st.lfu:
		return int(use.Freq) > st.frequency(s, now)
	case st.lhd == nil:
		return use.HasIdle && t.lastUse(use, now)/1000 > st.lastUse(s, now)/1000
	}
	// The local age is too low, because no hits advanced the ticks during log replay. So keep it only if the item was
	// accessed after the request, since the other replica may not know about that access. Also keep it if use has no
	// Freq, which means that the other replica has not accessed the item under LHD.
	state, tagged := st.lhd.state(s)
	tick := st.lhd.shared.tick()
	return use.HasFreq && (!tagged || state.Age(tick) > uint32(tick-asked))
}

// ReceiveIdleTime applies another replica's reply to OBJECT IDLETIME. The argument asked is when the command was sent.
func (s *Space) ReceiveIdleTime(db int, k *Key, seconds int64, asked Millis) {
	it := s.locate(db, k)
	if it.ok() && !it.d.st.lfu && it.d.st.lhd == nil && seconds < it.idle(asked) {
		it.s.setClock(coarseStamp(asked - 1000*seconds))
	}
}

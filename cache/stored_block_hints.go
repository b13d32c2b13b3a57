package cache

import (
	"encoding/binary"

	"duva/cache/compress/dictsnapshot"
	"duva/cache/evict/lhd"
	"duva/persist/rdb"
)

// This file writes and reads the blocks that hold no keys, but make a restart faster or keep its hit rate. Package
// dictsnapshot describes their bodies. A hint that doesn't fit is ignored.

const (
	placementBytes     = 16
	historyHeaderBytes = 16
)

// KeepHints makes a new cut of all shards include the hints. Call it after UseBlocks and KeepUses, while the caller
// still holds the shard actors with which it began the cut.
func (c *Cut) KeepHints() {
	layout := c.parts[0].store.layout
	key := binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(nil, layout.HashKey[0]), layout.HashKey[1])
	c.hints = append(c.hints, dictsnapshot.Block{Kind: dictsnapshot.Placement, Body: key})
	model := c.parts[0].uses.model
	if model == nil {
		return
	}
	c.hints = append(c.hints, dictsnapshot.Block{Kind: dictsnapshot.Model, Policy: lhd.StoredVersion, Body: model.stored()})
	for owner := range c.parts {
		c.parts[owner].history = &historyCut{owner: owner}
	}
}

// AppendHints appends the hints that belong before a cut's first key. Any goroutine may call it.
func (w *StoredWriter) AppendHints(dst []byte, c *Cut) []byte {
	for i := range c.hints {
		dst = w.appendBlock(dst, &c.hints[i])
	}
	return dst
}

// AdoptPlacement takes the hash key from a file's first block, and reports whether that is a placement hint. With the
// writer's hash key, the keys arrive in the order of the pages, and the LHD history is valid. The layout must not be in
// use yet.
func (l *Layout) AdoptPlacement(e *rdb.Event) (ok bool) {
	b, err := new(dictsnapshot.Reader).Block(e.Value)
	if err != nil || b.Kind != dictsnapshot.Placement || len(b.Body) != placementBytes {
		return false
	}
	l.HashKey = [2]uint64{read8(b.Body), read8(b.Body[8:])}
	return true
}

// stored returns the body of a dictsnapshot.Model block.
func (m *sharedModel) stored() []byte {
	m.mu.Lock()
	defer m.mu.Unlock()
	b := m.model.AppendCounts(nil)
	for _, age := range m.turnover.StepAges(m.model.Now()) {
		b = binary.LittleEndian.AppendUint16(b, age)
	}
	return b
}

// Model returns the eviction model in the current file, for Space.AdoptModel. It is nil if there is none.
func (r *StoredReader) Model() []byte { return r.model }

// AdoptModel makes LHD continue with the model from a file. Call it after all owners have loaded their keys.
func (s *Space) AdoptModel(stored []byte) {
	l := s.stores[0].lhd
	if l == nil || len(stored) < lhd.CountsBytes {
		return
	}
	var stepAges []uint16
	for rest := stored[lhd.CountsBytes:]; len(rest) >= 2; rest = rest[2:] {
		stepAges = append(stepAges, binary.LittleEndian.Uint16(rest))
	}
	m := l.shared
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.model.LoadCounts((*[lhd.CountsBytes]byte)(stored)) {
		return
	}
	m.times.open.Add(lhd.Cycle)
	m.latestTick += lhd.Cycle
	m.turnover.Adopt(stepAges, m.bytes.Load(), m.model.Now())
	m.update()
	m.publishTime()
}

// historyCut is how far a cut has got in an owner's LHD history. The history is only a hint, so it is not frozen at the
// cut's instant.
type historyCut struct{ owner, next int }

// historyMark identifies the hash function and its key, on which the slots of a history depend.
func (l *Layout) historyMark() uint64 { return historyKey(1, new(l.Key([]byte("history")))) }

// historyHeader returns the start of the body of a dictsnapshot.History block.
func (l *Layout) historyHeader(slots, first int) []byte {
	b := binary.LittleEndian.AppendUint64(nil, l.historyMark())
	return binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(b, uint32(slots)), uint32(first))
}

// takeHistory takes the next block of the LHD history. It follows the keys, because a store sizes its history by them.
func (p *cutPart) takeHistory(into *Items) {
	h, b, l := p.history, &into.block, p.store.lhd
	if l == nil || l.shared != p.uses.model || h.next >= l.history.Slots() {
		p.history = nil
		return
	}
	layout := p.store.layout
	b.Kind, b.Shards, b.Shard, b.Policy = dictsnapshot.History, layout.Owners, h.owner, lhd.StoredVersion
	b.Body = append(b.Body, layout.historyHeader(l.history.Slots(), h.next)...)
	b.Body, h.next = l.history.AppendSlots(b.Body, h.next, itemsBytes, l.shared.tick())
}

// loadHistory loads the body of a dictsnapshot.History block.
func (st *store) loadHistory(b []byte) {
	l := st.lhd
	if l == nil || len(b) < historyHeaderBytes || read8(b) != st.layout.historyMark() {
		return
	}
	before, memory := l.history.Bytes(), int(st.eviction.Limit)/st.layout.Owners
	if l.history.LoadSlots(b[historyHeaderBytes:], int(read4(b[12:])), int(read4(b[8:])), memory, l.shared.tick()) {
		l.evicted = true
		l.historyResized(before)
	}
}

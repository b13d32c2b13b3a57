package replica

import (
	"bytes"
	"slices"
	"sync"

	"duva/cluster/internal/bufpool"
	"duva/cluster/internal/bufpool/bulk"
	"duva/persist"
	"duva/raft"
)

// Limits on reuse. Anything beyond them is left to the garbage collector.
const (
	keptMessages = 256 // capacity of received.all
	keptEntries  = 64  // capacity of the entry slice of a message or Save
	keptLists    = 256 // number of slices in entryLists
)

// received holds messages that arrived together from one peer. It is pooled, because a raft.Message takes hundreds of
// bytes. Elements beyond len(all) are empty, but their Entries may have spare capacity.
type received struct{ all []raft.Message }

var unused = sync.Pool{New: func() any { return new(received) }} // holds *received

func newReceived(all ...raft.Message) *received {
	r := unused.Get().(*received)
	for i := range all {
		m := r.add()
		entries := append(m.Entries, all[i].Entries...)
		*m = all[i]
		m.Entries = entries
	}
	return r
}

// add adds an empty message.
func (r *received) add() *raft.Message {
	n := len(r.all)
	r.all = slices.Grow(r.all, 1)[:n+1]
	return &r.all[n]
}

// truncate removes all but the first n messages.
func (r *received) truncate(n int) {
	for i := n; i < len(r.all); i++ {
		m := &r.all[i]
		entries := m.Entries
		*m = raft.Message{}
		if cap(entries) <= keptEntries {
			m.Entries = emptied(entries)
		}
	}
	r.all = r.all[:n]
}

func (r *received) free() {
	if cap(r.all) <= keptMessages {
		r.truncate(0)
		unused.Put(r)
	}
}

// ReceiveDecoded is like ReceiveHere, but for messages that point into borrowed frames. It calls decode with an empty
// message, whose Entries may have spare capacity, until decode returns false. The Host copies the data of entries and
// chunks of up to 4 MiB.
func (h *Host) ReceiveDecoded(decode func(m *raft.Message) bool) {
	r := newReceived()
	for m := r.add(); decode(m); m = r.add() {
		for i := range m.Entries {
			m.Entries[i].Data = bufpool.Own(m.Entries[i].Data)
		}
		if len(m.Data) < bulk.RecycledBytes { // a longer chunk's frame is too large to be recycled
			m.Data = bytes.Clone(m.Data)
		}
	}
	r.truncate(len(r.all) - 1)
	if len(r.all) == 0 ||
		!h.driver.admit(r, len(r.all), &h.driver.peers, h.opt.Limits.Messages, h.driver.ref.TellHere) {
		r.free()
	}
}

// recycle frees the data of commands that the Raft machine has dropped, if Options.Recycles allows it.
func (g *group) recycle(unused [][]byte) {
	if allowed := g.driver.host.opt.Recycles; len(unused) > 0 && allowed != nil && allowed(g.id) {
		for _, data := range unused {
			if len(data) <= bulk.ShortBytes || g.driver.host.opt.RecyclesLong {
				bufpool.Free(data)
			}
		}
	}
}

// detached returns a copy of a message that stays valid after the Raft machine has dropped its entries.
func detached(m *raft.Message) raft.Message {
	c := m.Clone()
	for i := range c.Entries {
		c.Entries[i].Data = bufpool.Own(c.Entries[i].Data)
	}
	return c
}

// entryLists is a free list of empty slices for the entries of Saves.
type entryLists [][]persist.Entry

// take returns an empty slice, which may be nil.
func (l *entryLists) take() (list []persist.Entry) {
	n := len(*l) - 1
	if n >= 0 {
		list, (*l)[n] = (*l)[n], nil
		*l = (*l)[:n]
	}
	return list
}

// keep recycles the entry slices of Saves that are no longer in use.
func (l *entryLists) keep(saves []persist.Save) {
	for i := range saves {
		list := saves[i].Entries
		if cap(list) > 0 && cap(list) <= keptEntries && len(*l) < keptLists {
			*l = append(*l, emptied(list))
		}
	}
}

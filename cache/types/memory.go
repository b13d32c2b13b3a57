package types

import "slices"

// Memory provides the blocks of large containers. Blocks have numbers from 1, because their memory may move: each
// call of Alloc, Resize or Free makes all slices that At has returned invalid.
type Memory interface {
	Alloc(bytes int) uint32         // returns the number of a new block; its content is undefined
	At(block uint32) []byte         // returns the whole block, which may be longer than requested
	Resize(block uint32, bytes int) // keeps the number, and the content as far as it fits
	Free(block uint32)
	Swap(a, b uint32) // exchanges the content of two blocks
}

// Store holds the large containers of one owner, their views, and the blocks that are yet to be freed.
type Store struct {
	memories  []Memory // that of the store, and then the annexes by their numbers; nil: the number is free
	annexes   Annexes  // may be nil
	annexFrom uint32   // see UseAnnexes
	hash      func([]byte) uint32
	secret    func([]byte) uint32
	scratch   []byte     // see buffer
	number    []byte     // the last integer that was read from a list or a set
	digits    *digits    // the last integers that were read from a hash; nil: see ReuseDigits
	tail      tail       // a leaf with pending elements: see Container.append
	sifted    []byte     // see removeSome
	hashes    []uint32   // see moved
	leaves    []uint32   // see leavesOf
	read      byte       // the sum of the bytes that leavesOf has read, so that the compiler does not remove the reads
	leaf      int        // bytes of a leaf; one element may exceed it
	children  int        // of an inner block
	fields    int        // of a small hash
	members   int        // of a small sorted set
	removed   int        // members from which on their removal may be prepared: see Removal
	histories []*history // by number; the first is never used
	free      []uint32   // unused numbers of histories
	doomed    []doomed
	version   uint64 // counts the blocks that trees got or lost
	known     [knownLeaves]knownLeaf
	last      knownLeaf // the last result of Map.lastLeaf

	// Pause, if set, is called after each restWork of Container.Rest, with the container that is being built.
	Pause func(Container)
	work  int // since the last call of Pause

	compressor partialCompressor // nil: no leaf is compressed

	visits int // under way: see Visiting

	ended []ended
	held  int // see Held

	derived derivations
}

// leafBytes leaves room for 8 bytes with which Memory may describe the block, so that both take 1 KiB together.
const leafBytes = 1<<10 - 8

// NewStore returns a store whose blocks take up to 1 KiB.
//
// Large hashes and sets are ordered by hash, so it must be the same function on all replicas for ever. The function
// secret should differ between clusters, so that nobody can choose members of sorted sets with equal results.
func NewStore(m Memory, hash, secret func([]byte) uint32) *Store {
	return &Store{
		memories: []Memory{m}, annexFrom: inAnnex, hash: hash, secret: secret,
		leaf: leafBytes, children: (leafBytes - headBytes) / itemBytes, fields: 512, members: 128, removed: 1024,
		histories: []*history{nil}, version: 1,
	}
}

const keptScratch = 256 << 10 // a longer buffer is dropped when the next element is written

// buffer returns an empty buffer for the entry that is to be written. Arguments are copied to it, because they may be
// elements of containers, and the write may move these.
func (s *Store) buffer() []byte {
	if cap(s.scratch) > keptScratch {
		s.scratch = nil
	}
	return s.scratch[:0]
}

func (s *Store) keep(e []byte) []byte {
	s.scratch = append(s.buffer(), e...)
	return s.scratch
}

// ended has the blocks that only a released view or a draft had.
type ended struct {
	annex uint32
	saved map[uint32]uint32 // see view.saved
	held  bool              // they count in Store.held until they are freed
}

// doomed is a part of a tree that no container refers to. A view may still do so.
type doomed struct {
	annex   uint32
	block   uint32
	height  int
	history *history // nil: no view refers to it
}

// Free frees up to n blocks of deleted containers, removed ranges and released views. It reports whether there were any.
// The list of them is short: for each removed part it has the children on one path.
func (s *Store) Free(n int) (freed bool) {
	freed = len(s.ended)+len(s.doomed) > 0
	for n > 0 && len(s.ended) > 0 {
		last := len(s.ended) - 1
		for block, old := range s.ended[last].saved {
			if n == 0 {
				break
			}
			if s.ended[last].held {
				s.held -= s.sizeOf(s.ended[last].annex, old)
			}
			if old != 0 {
				s.memories[s.ended[last].annex].Free(old)
			}
			delete(s.ended[last].saved, block)
			n--
		}
		if len(s.ended[last].saved) == 0 {
			s.ended = s.ended[:last]
		}
	}
	for ; n > 0 && len(s.doomed) > 0; n-- {
		last := len(s.doomed) - 1
		d := s.doomed[last]
		s.doomed = s.doomed[:last]
		if d.height > 0 {
			b := s.memories[d.annex].At(d.block)
			for i := range count(b) {
				s.doomed = append(s.doomed, doomed{d.annex, itemAt(b, i).child, d.height - 1, d.history})
			}
		}
		s.release(d.history, d.annex, d.block)
	}
	return freed
}

// release frees a block, or leaves it to the newest view if the view needs it.
func (s *Store) release(h *history, annex, block uint32) {
	s.version++
	if v := h.newest(); v != nil {
		if _, ok := v.saved[block]; !ok {
			v.save(s, block, block)
			return
		}
	}
	s.memories[annex].Free(block)
}

// history has the views of one container, the oldest first.
type history struct {
	views   []*view
	holders int // number of views with holds

	derivation *derivation // may be nil
}

func (h *history) newest() *view {
	if h == nil || len(h.views) == 0 {
		return nil
	}
	return h.views[len(h.views)-1]
}

// view is a container as it was at one instant. A block that changes later is copied first, once for the newest view.
//
//	view A     view B (newer)    the container now        8 changed after B was taken, 9 between A and B
//	  9: old     8: old            7 8 9                  A reads 7 in the container, 8 in B, 9 in A
//
// A draft is the opposite: saved has the new content of blocks. See draft.go.
type view struct {
	annex   uint32            // of the container
	history *history          // nil: this is a draft
	saved   map[uint32]uint32 // block -> the block with its old content; 0: the block is newer than the view
	bytes   int               // of the blocks in saved, unless this is a draft
	holds   bool              // see Container.Hold

	index *view    // of a draft: the changes of the index; views have no index
	gone  []doomed // of a draft: the parts of the tree that it has lost
}

func (t *Container) newView(h *history) *view {
	return &view{annex: t.annex, history: h, saved: map[uint32]uint32{}}
}

// find returns the block that has the content of the view's instant.
func (v *view) find(block uint32) uint32 {
	if v.history == nil {
		if own, ok := v.saved[block]; ok {
			return own
		}
		return block
	}
	for i := len(v.history.views) - 1; i >= 0; i-- {
		if v.history.views[i] != v {
			continue
		}
		for _, newer := range v.history.views[i:] {
			if old, ok := newer.saved[block]; ok {
				return old
			}
		}
		return block
	}
	panic("types: a released view is read")
}

// end releases a view. Its blocks pass to the next older one, which may need them. Without an older one this takes
// constant time.
func (v *view) end(s *Store) {
	h := v.history
	i := slices.Index(h.views, v)
	if i < 0 {
		panic("types: a view is released twice")
	}
	h.views = slices.Delete(h.views, i, i+1)
	if v.holds {
		defer h.addHolders(s, -1)
	}
	if i == 0 {
		s.ended = append(s.ended, ended{v.annex, v.saved, h.holders > 0})
		return
	}
	if h.holders > 0 {
		s.held -= v.bytes
	}
	older := h.views[i-1]
	for block, old := range v.saved {
		if _, ok := older.saved[block]; !ok {
			older.save(s, block, old)
		} else if old != 0 {
			s.doomed = append(s.doomed, doomed{annex: v.annex, block: old})
		}
	}
}

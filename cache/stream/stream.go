package stream

import (
	"bytes"
	"encoding/binary"
	"math"

	"duva/cache/types"
	"duva/persist/rdb"
)

// Stream is an open stream. Save stores the changes of its head.
type Stream struct {
	m *types.Map
	Head
	memory *Memory

	NodeLimit NodeLimit // for Add; it is not stored

	// Legacy selects the rules of Redis 7.0: a consumer has one time only, and the counters of a group may be wrong after a deletion.
	// It is not stored.
	Legacy bool

	// These are stored with the head.
	released   uint32 // pending entries of all groups that have no consumer
	idempotent bool   // the stream has keys for XADD IDMP
	radix      radixCount

	messages Idempotence // see idempotence
}

// Extended reports whether the stream has state of XNACK or XADD IDMP, which only the dumps of Redis 8.8 can hold.
func (s *Stream) Extended() bool { return s.released > 0 || s.idempotent }

// Memory is working memory for one open stream at a time, so that its functions allocate nothing.
type Memory struct {
	text  []byte // of the entry that is added
	entry Entry  // the one that is visited
	key   key    // the one that is added
	ids   []ID   // of entries that Deliver moves
	spots *[1 << spotBits]spot
	heads *[1 << spotBits]spot // see firstLive

	name      []byte        // of a producer
	content   [idBytes]byte // see NameOf
	groups    []Group       // see readers
	held      []ID          // see holds
	positions []int         // of the entries of a node that are trimmed

	radixIDs [][idBytes]byte // see radixNodesOf
}

// NewMemory returns memory that also remembers where entries are. The zero Memory does not.
func NewMemory() Memory {
	return Memory{spots: new([1 << spotBits]spot), heads: new([1 << spotBits]spot)}
}

const spotBits = 6

// spot is the position of the entry in a node that was visited last. Consumers read on from there, and finding an entry in the middle of a
// node takes as long as some lookups in the tree.
type spot struct {
	tree types.State
	node ID
	id   ID
	at   int
}

// spot returns where the position for a node is remembered, or nil.
func (s *Stream) spot(node ID) (p *spot, tree types.State) {
	tree, ok := s.m.State()
	if !ok || s.memory.spots == nil {
		return nil, tree
	}
	return &s.memory.spots[spotOf(node)], tree
}

func spotOf(node ID) uint64 { return (node.Ms ^ node.Seq) * 0x9e3779b97f4a7c15 >> (64 - spotBits) }

// firstLive returns the position of the first entry of a node that is not deleted, or its end. A queue deletes its entries from the front, so
// firstLive remembers how far it has come.
func (s *Stream) firstLive(n *node) (at int) {
	if n.deleted == 0 {
		return n.first
	}
	head := &spot{}
	tree, ok := s.m.State()
	if ok && s.memory.heads != nil {
		head = &s.memory.heads[spotOf(n.id)]
	}
	if head.tree != tree || head.node != n.id {
		*head = spot{tree: tree, node: n.id, at: n.first}
	}
	for head.at < n.end() && n.b[head.at]&rdb.StreamEntryDeleted != 0 {
		e := n.entry(head.at)
		head.at = e.skip()
	}
	return head.at
}

// Head has the numbers of a stream.
type Head struct {
	Length  int64  // entries
	Last    ID     // the greatest id so far, even if its entry was deleted
	First   ID     // of the first entry; 0-0 if there is none
	Deleted ID     // the greatest id that XDEL has deleted
	Added   int64  // entries ever added
	Nodes   int    // nodes with these entries
	Groups  uint32 // groups
}

const headBytes = 8 * 10

// Open opens the stream of a container. memory may be nil. exists is false if the container is empty: a stream has at least the
// elements that Create adds.
func Open(v *types.Container, memory *Memory) (s Stream, exists bool) {
	if memory == nil {
		memory = new(Memory)
	}
	s.m, s.memory = v.AsMap(), memory
	b, exists := s.m.Get(headKey.k, nil)
	if !exists {
		return s, false
	}
	head := (*[headBytes]byte)(b)
	n := func(i int) uint64 { return binary.LittleEndian.Uint64(head[8*i:]) }
	s.Head = Head{int64(n(0) >> 16), ID{n(1), n(2)}, ID{n(3), n(4)}, ID{n(5), n(6)}, int64(n(7)), int(uint32(n(8))), uint32(n(9))}
	s.radix = radixCount{nodes: int(n(8) >> 33), front: int(head[0]), back: int(head[1])}
	s.idempotent, s.released = n(8)>>32&1 != 0, uint32(n(9)>>32)
	return s, true
}

// Create makes an empty container a stream without entries.
func (s *Stream) Create() {
	s.m.Set(0, nil, nil)
	s.m.Set(headKey.k, nil, make([]byte, headBytes))
}

// Save stores the head, and the counters of XADD IDMP.
func (s *Stream) Save() {
	if s.messages.changed {
		s.saveIdempotence()
	}
	b, ok := s.m.Edit(headKey.k, nil)
	if !ok {
		panic("stream: the head is missing")
	}
	h, idempotent := &s.Head, uint64(0)
	if s.idempotent {
		idempotent = 1
	}
	counts := uint64(h.Length)<<16 | uint64(s.radix.back)<<8 | uint64(s.radix.front)
	for i, n := range [...]uint64{counts, h.Last.Ms, h.Last.Seq, h.First.Ms, h.First.Seq, h.Deleted.Ms, h.Deleted.Seq, uint64(h.Added),
		uint64(s.radix.nodes)<<33 | idempotent<<32 | uint64(h.Nodes), uint64(s.released)<<32 | uint64(h.Groups)} {
		binary.LittleEndian.PutUint64(b[8*i:8*i+8], n)
	}
}

// nodeAt returns the node with a rank, which is 1 for the first one.
func (s *Stream) nodeAt(rank int) node {
	k, name, b := s.m.At(rank)
	return openNode(idOf(k, name, idBits, seqBits), b)
}

// Add adds an entry with names and values. Its id must be greater than Last.
func (s *Stream) Add(id ID, fields [][]byte) {
	size := 0
	for _, text := range fields {
		size += len(text)
	}
	if s.Length == 0 && s.Nodes > 0 && !s.nodeAt(s.Nodes).id.Less(id) {
		// Trim has left a node with deleted entries only, and XSETID has lowered Last. The ids of the nodes must ascend.
		s.removeFirstNodes(s.Nodes)
	}
	if s.Nodes == 0 || !s.extend(id, fields, size) {
		if s.Nodes > 0 {
			s.m.Fit(s.Nodes)
		}
		s.memory.text = appendNode(s.memory.text[:0], id, fields)
		k := nodeKey(id)
		s.m.Set(k.k, k.name(), s.memory.text)
		s.countAddedNode()
	}
	s.Length++
	s.Added = min(s.Added, math.MaxInt64-1) + 1 // XSETID can set any number, and a dump with a negative one is invalid
	s.Last = id
	if s.Length == 1 {
		s.First = id
	}
}

// extend adds an entry to the last node. It returns false if the node is full.
func (s *Stream) extend(id ID, fields [][]byte, size int) bool {
	var n node
	same, buf := false, s.memory.text[:0]
	b := s.m.Extend(s.Nodes, func(k uint64, name, value []byte) int {
		if n = openNode(idOf(k, name, idBits, seqBits), value); n.full(size, s.NodeLimit) {
			return 0
		}
		if int(n.fields) == len(fields)/2 {
			buf = appendNames(buf, fields)
			same = bytes.Equal(buf, n.b[n.names:n.first-2])
		}
		buf = appendEntry(buf[:0], n.id, id, fields, same)
		return len(buf)
	})
	s.memory.text = buf
	if b == nil {
		return false
	}
	copy(b[len(b)-len(buf)-1:], buf)
	b[len(b)-1] = listEnd
	items := int(binary.LittleEndian.Uint16(b[4:]))
	if items < 1<<16-1 {
		items += len(fields) + 5
		if same {
			items -= len(fields)/2 + 1
		}
	}
	setListHead(b, items)
	s.count(&n, b, 1, 0)
	return true
}

// count changes the numbers of entries in a node, whose bytes are b.
func (s *Stream) count(n *node, b []byte, live, deleted int64) {
	if c := setCounts(b, n.live+live, n.deleted+deleted); &c[0] != &b[0] {
		k := nodeKey(n.id)
		s.m.Remove(s.locate(n.id), 1) // so that no spot of the old node is used
		s.m.Set(k.k, k.name(), c)
	}
}

// locate returns the rank of the node that has an id, or would have it. It is 1 for an id before all nodes.
func (s *Stream) locate(id ID) int {
	k := nodeKey(id)
	rank, ok := s.m.Rank(k.k, k.name())
	if !ok {
		rank--
	}
	return max(1, rank)
}

// Range calls visit for the entries from an id to another one, both included, or in the opposite order. visit may read the
// fields, and ends the visit if it returns false. It must neither change the stream nor visit others of its entries.
func (s *Stream) Range(from, to ID, back bool, visit func(*Entry) bool) {
	if s.Nodes == 0 || to.Less(from) {
		return
	}
	start := from
	if back {
		start = to
	}
	first := nodeKey(start)
	s.m.EachFrom(first.k, first.name(), back, func(k uint64, name, b []byte) bool {
		if k == 0 && len(name) == 0 { // the start
			return !back
		}
		if k>>sectionAt != sectionNode {
			return false
		}
		n := openNode(idOf(k, name, idBits, seqBits), b)
		return s.visit(&n, from, to, back, visit)
	})
}

// visit is Range for one node. It returns false after the last entry in the range, or if visit has returned false.
func (s *Stream) visit(n *node, from, to ID, back bool, visit func(*Entry) bool) bool {
	e := &s.memory.entry
	if back {
		var ok bool
		for *e, ok = n.before(n.end()); ok; *e, ok = n.before(e.from) {
			if e.ID.Less(from) {
				return false
			}
			if !e.deleted() && !to.Less(e.ID) && !visit(e) {
				return false
			}
		}
		return true
	}
	for at := s.seek(n, from); at < n.end(); {
		*e = n.entry(at)
		if !e.deleted() { // after XSETID, a deleted entry may have a greater id than the following ones
			if to.Less(e.ID) {
				return false
			}
			if !e.ID.Less(from) && !visit(e) {
				if p, tree := s.spot(n.id); p != nil {
					*p = spot{tree, n.id, e.ID, at}
				}
				return false
			}
		}
		at = e.skip()
	}
	return true
}

// seek returns a position before the first entry of a node from an id on, but behind most of those before it. It looks for it from the entry
// that was visited last, from the first one or from the last one.
func (s *Stream) seek(n *node, from ID) (at int) {
	if !n.id.Less(from) || from == s.First {
		return s.firstLive(n)
	}
	low, first := n.id, n.first
	if p, tree := s.spot(n.id); p != nil && p.tree == tree && p.node == n.id && p.id.Less(from) {
		low, first = p.id, p.at
	}
	at = n.end()
	for e, ok := n.before(at); ok; e, ok = n.before(at) {
		if !e.deleted() && e.ID.Less(from) {
			return at
		}
		if at == n.end() && from.near(low, e.ID) {
			return first
		}
		at = e.from
	}
	return n.first
}

// Count returns the number of entries from an id to another one, both included. It reads only the first and the last of
// their nodes.
func (s *Stream) Count(from, to ID) (n int64) {
	if s.Nodes == 0 || to.Less(from) {
		return 0
	}
	first, last := s.locate(from), s.locate(to)
	rank := first
	s.m.Each(first, last+1-first, false, func(k uint64, name, b []byte) bool {
		if node := openNode(idOf(k, name, idBits, seqBits), b); first < rank && rank < last {
			n += node.live
		} else {
			s.visit(&node, from, to, false, func(*Entry) bool {
				n++
				return true
			})
		}
		rank++
		return true
	})
	return n
}

// Find returns the entry with an id, if it exists.
func (s *Stream) Find(id ID) (e Entry, ok bool) {
	s.Range(id, id, false, func(found *Entry) bool {
		e, ok = *found, true
		return false
	})
	return e, ok
}

// LastEntry returns the id of the last entry, or 0-0 if there is none.
func (s *Stream) LastEntry() ID { return s.outermost(true) }

// outermost returns the id of the first or the last entry, or 0-0 if there is none.
func (s *Stream) outermost(last bool) (id ID) {
	s.Range(ID{}, MaxID, last, func(e *Entry) bool {
		id = e.ID
		return false
	})
	return id
}

// Delete deletes the entry with an id, and reports whether it was there.
func (s *Stream) Delete(id ID) bool {
	e, ok := s.Find(id)
	if !ok {
		return false
	}
	rank := s.locate(id)
	n := s.nodeAt(rank)
	if n.live == 1 {
		s.removeNode(rank)
	} else {
		s.mark(&n, []int{e.from})
	}
	s.Length--
	if s.Deleted.Less(id) {
		s.Deleted = id
	}
	if id == s.First {
		s.First = s.outermost(false)
	}
	return true
}

// mark marks the entries at some positions of a node as deleted.
func (s *Stream) mark(n *node, entries []int) {
	k := nodeKey(n.id)
	b, _ := s.m.Edit(k.k, k.name())
	for _, at := range entries {
		b[at] |= rdb.StreamEntryDeleted // a number below 128 is its own code
	}
	gone := int64(len(entries))
	s.count(n, b, -gone, gone)
}

// Trim has the arguments of XTRIM.
type Trim struct {
	ByID   bool
	Length int64 // entries to keep, or ...
	ID     ID    // ... the first entry to keep
	Nodes  bool  // remove only entire nodes, and at most ...
	Limit  int64 // ... this many entries; 0: no limit
}

// covers reports whether all entries of a node are to be removed from a stream with a length.
func (t *Trim) covers(n *node, length int64) bool {
	if !t.ByID {
		return length-n.live >= t.Length
	}
	last, _ := n.before(n.end())
	return last.ID.Less(t.ID)
}

// DefaultLimit is the Limit of Redis for a Trim of entire nodes.
const DefaultLimit = 100 * nodeEntries

// Trim removes the oldest entries and returns their number.
func (s *Stream) Trim(t Trim) (removed int64) {
	nodes := 0 // to remove entirely
	length := s.Length
	for nodes < s.Nodes && (t.ByID || length > t.Length) {
		n := s.nodeAt(1 + nodes)
		if t.Limit > 0 && removed+n.live > t.Limit {
			break
		}
		if t.covers(&n, length) {
			nodes++
			length -= n.live
			removed += n.live
			continue
		}
		if t.Nodes {
			break
		}
		var gone []int
		for at := n.first; at < n.end(); {
			e := n.entry(at)
			if t.ByID && !e.ID.Less(t.ID) || !t.ByID && length <= t.Length {
				break
			}
			if !e.deleted() {
				gone = append(gone, at)
				length--
				removed++
			}
			at = e.skip()
		}
		if len(gone) > 0 {
			s.mark(&n, gone)
		}
		break
	}
	if nodes > 0 {
		s.removeFirstNodes(nodes)
	}
	s.Length = length
	if removed > 0 {
		s.First = s.outermost(false)
	}
	return removed
}

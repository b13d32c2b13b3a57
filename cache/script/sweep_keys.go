package script

import (
	"strings"

	"duva/cache"
	"duva/resp"
)

// sweptKey is a key as its shard has reported it. It is small, because a sweep may have several hundred thousand.
type sweptKey struct {
	name          string
	*keyContent         // nil: the key has not been read
	number        int32 // counts the keys of the sweep from 0
	db            int32
	slot          int16
	known, wanted detail
	exists        bool
	listed        bool // a scan has returned it
	vanished      bool // it was gone when its writes arrived
	charged       bool // SingleSweep.held includes its copiedKeyBytes
}

type keyContent struct {
	kind     string // the reply to TYPE
	deadline int64  // the reply to PEXPIRETIME
	content  []byte // its DUMP with wholeContent, and otherwise its answers in RESP
	bytes    int64  // that SingleSweep.held includes for the content
}

// hasStandIn reports whether the key has been read, but a mere string takes its place in a trial.
func (k *sweptKey) hasStandIn() bool { return k.known >= typeAndTTL && k.known < wholeContent }

// keyTable is a hash table with linear probing. A map would take more memory than the keys themselves. Keys and names
// are allocated in blocks, because the garbage collector would spend much time on so many small objects.
type keyTable struct {
	places []keyPlace // a power of two, of which at most half are taken
	blocks []*[keysPerBlock]sweptKey
	names  strings.Builder // the last block of names
	count  int
}

const (
	keysPerBlock   = 100
	nameBlockBytes = 4096
)

type keyPlace struct {
	hash   uint32 // odd; 0: the place is free
	number int32
}

func (t *keyTable) at(number int32) *sweptKey {
	return &t.blocks[number/keysPerBlock][number%keysPerBlock]
}

// place returns the first place for a hash that is free or has a matching key.
func (t *keyTable) place(hash uint32, matches func(*sweptKey) bool) *keyPlace {
	for i := int(hash >> 1); ; i++ {
		p := &t.places[i&(len(t.places)-1)]
		if p.hash == 0 || p.hash == hash && matches(t.at(p.number)) {
			return p
		}
	}
}

// grow doubles the places.
func (t *keyTable) grow() {
	old := t.places
	t.places = make([]keyPlace, max(16, 2*len(old)))
	for _, p := range old {
		if p.hash != 0 {
			*t.place(p.hash, func(*sweptKey) bool { return false }) = p
		}
	}
}

// get returns a key, and reports whether it has added it.
func (t *keyTable) get(db int, key cache.Key) (k *sweptKey, added bool) {
	if 2*t.count == len(t.places) {
		t.grow()
	}
	hash := uint32(key.Hash) | 1
	p := t.place(hash, func(k *sweptKey) bool { return int(k.db) == db && k.name == string(key.Bytes) })
	if p.hash != 0 {
		return t.at(p.number), false
	}
	if t.count%keysPerBlock == 0 {
		t.blocks = append(t.blocks, new([keysPerBlock]sweptKey))
	}
	*p = keyPlace{hash, int32(t.count)}
	t.count++
	k = t.at(p.number)
	*k = sweptKey{name: t.copyName(key.Bytes), number: p.number, db: int32(db)}
	return k, true
}

func (t *keyTable) copyName(name []byte) string {
	if t.names.Len()+len(name) > t.names.Cap() {
		t.names.Reset()
		t.names.Grow(max(nameBlockBytes, len(name)))
	}
	from := t.names.Len()
	t.names.Write(name)
	return t.names.String()[from:]
}

// key returns the key with a name, and adds it if it is new.
func (s *SingleSweep) key(db int, name []byte) *sweptKey {
	k, added := s.keys.get(db, s.call.Layout.Key(name))
	if added {
		k.slot = int16(s.call.Layout.Slot(name))
		s.held += sweptKeyBytes + sweptCopies*int64(len(name))
	}
	return k
}

// charge counts the memory of a key that is read or copied.
func (s *SingleSweep) charge(k *sweptKey) {
	if !k.charged {
		k.charged = true
		s.held += copiedKeyBytes
	}
}

// keyUse has what a trial has done with a key.
type keyUse struct {
	writes  *keyWrite   // the last one; nil: none
	removed questionSet // whose elements the script has removed from a key with a stand-in
	needs   detail
	local   bool // the private keyspace has its state, because it has been copied or deleted
}

// keyWrite is a write of a key, with the earlier ones. It never changes, so keys can share it.
type keyWrite struct {
	cmd     *cache.Command
	rest    string // the arguments behind the keys, in RESP
	earlier *keyWrite
}

// size estimates the bytes of one write in a request.
func (w *keyWrite) size() int {
	const framing = 6
	return framing + len(w.cmd.Name) + len(w.rest)
}

// words returns the command without its key.
func (w *keyWrite) words() [][]byte {
	words := [][]byte{[]byte(w.cmd.Name)}
	rest, _, _ := resp.Decode([]byte(w.rest))
	for _, argument := range rest.List {
		words = append(words, argument.Text)
	}
	return words
}

// equal reports whether two keys have the same writes. Both may be nil.
func (w *keyWrite) equal(other *keyWrite) bool {
	for w != other && w != nil && other != nil && w.cmd == other.cmd && w.rest == other.rest {
		w, other = w.earlier, other.earlier
	}
	return w == other
}

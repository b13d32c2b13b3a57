package script

import (
	"strings"

	"duva/cache"
	"duva/resp"
)

// sweptKey is what a SingleSweep has learned about a key from the key's shard, for use in its trials (dry runs on a
// private keyspace). It is kept small, because a sweep may hold several hundred thousand.
type sweptKey struct {
	name          string
	*keyContent         // nil until the key has been read
	number        int32 // index of the key within the sweep
	db            int32
	slot          int16
	known, wanted detail
	exists        bool
	listed        bool // returned by a scan
	vanished      bool // no longer existed when its writes arrived
	charged       bool // its copiedKeyBytes are included in SingleSweep.held
}

type keyContent struct {
	kind     string // the reply to TYPE
	deadline int64  // the reply to PEXPIRETIME
	content  []byte // the DUMP if the key was read in full, otherwise its answers in RESP; see sweep_questions.go
	bytes    int64  // how much of SingleSweep.held is for content
}

// hasStandIn reports whether the key has been read only in part, so that trials use a dummy string in its place.
func (k *sweptKey) hasStandIn() bool { return k.known >= typeAndTTL && k.known < wholeContent }

// keyTable is a hash table with linear probing. A Go map would use more memory than the keys themselves. Keys and names
// are allocated in blocks, because so many small objects would slow down the garbage collector.
type keyTable struct {
	buckets []keyBucket // the length is a power of two; at most three quarters are in use
	blocks  []*[keysPerBlock]sweptKey
	names   strings.Builder // the block that new names are appended to
	count   int
}

const (
	keysPerBlock   = 100
	nameBlockBytes = 4096
)

type keyBucket struct {
	hash   uint32 // always odd, or 0 if the bucket is empty
	number int32
}

func (t *keyTable) at(number int32) *sweptKey {
	return &t.blocks[number/keysPerBlock][number%keysPerBlock]
}

// probe returns the first bucket in the probe sequence for hash that is empty or holds a matching key.
func (t *keyTable) probe(hash uint32, matches func(*sweptKey) bool) *keyBucket {
	for i := int(hash >> 1); ; i++ {
		p := &t.buckets[i&(len(t.buckets)-1)]
		if p.hash == 0 || p.hash == hash && matches(t.at(p.number)) {
			return p
		}
	}
}

// grow doubles the number of buckets.
func (t *keyTable) grow() {
	old := t.buckets
	t.buckets = make([]keyBucket, max(16, 2*len(old)))
	for _, p := range old {
		if p.hash != 0 {
			*t.probe(p.hash, func(*sweptKey) bool { return false }) = p
		}
	}
}

// get looks up a key, adding it if necessary, and reports whether it was added.
func (t *keyTable) get(db int, key cache.Key) (k *sweptKey, added bool) {
	if 4*t.count == 3*len(t.buckets) {
		t.grow()
	}
	hash := uint32(key.Hash) | 1
	p := t.probe(hash, func(k *sweptKey) bool { return int(k.db) == db && k.name == string(key.Bytes) })
	if p.hash != 0 {
		return t.at(p.number), false
	}
	if t.count%keysPerBlock == 0 {
		t.blocks = append(t.blocks, new([keysPerBlock]sweptKey))
	}
	*p = keyBucket{hash, int32(t.count)}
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

// charge accounts for the memory of a key that is read or copied, once per key.
func (s *SingleSweep) charge(k *sweptKey) {
	if !k.charged {
		k.charged = true
		s.held += copiedKeyBytes
	}
}

// keyUse records what a trial has done with a key.
type keyUse struct {
	writes  *keyWrite   // the latest write, or nil
	removed questionSet // for a stand-in: the removals that the script has made; see sweep_questions.go
	needs   detail
	local   bool // the key was copied or deleted, so the private keyspace is authoritative
}

// keyWrite is a linked list of the writes to a key, newest first. It is immutable, so keys can share it.
type keyWrite struct {
	cmd     *cache.Command
	rest    string // the arguments after the keys, in RESP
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

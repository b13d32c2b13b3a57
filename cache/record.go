package cache

import (
	"slices"
	"strings"

	"duva/persist/rdb"
)

// Recorder receives the new value of each key that clients write, after each call, so that the key's origin can have it later. It
// must not change the Space. Only database 0 has origins.
type Recorder interface {
	// Records reports whether a key has an origin that receives its values.
	Records(key []byte) bool
	// Begins reports that the next writes belong to another command or transaction than those before.
	Begins()
	// Wrote reports the value of a key after a call. same reports whether the key had the same deadline before the call.
	Wrote(c *Call, k *Key, v DraftValue, same bool)
}

// Record sets the Recorder for the following calls of this Space; nil removes it.
func (s *Space) Record(r Recorder) {
	s.record, s.recording.to = nil, r
	if r != nil {
		s.record = &s.recording
	}
}

// record has the keys that the present call changes.
type record struct {
	to     Recorder
	active bool
	keys   []recordedKey
	enc    rdb.Encoder
}

type recordedKey struct {
	Key
	deadline Millis // before the call; -1: the key did not exist
	changed  bool
}

// unrecorded has the commands that write keys, but give them no new values: those of their origins are already there.
const unrecorded = " getex load unload outdate "

// begin notes the deadlines of a call's keys.
func (r *record) begin(s *Space, c *Call) {
	if c.Cmd.Flags&Write != 0 && c.Marks&Joined == 0 {
		r.to.Begins()
	}
	r.active = c.Cmd.demand.writes && c.Marks&Loaded == 0 && !strings.Contains(unrecorded, " "+c.Cmd.Name+" ")
	r.keys = r.keys[:0]
	if !r.active {
		return
	}
	deletes := c.Cmd.Name == "del" || c.Cmd.Name == "unlink"
	for i := range c.Keys {
		k := &c.Keys[i]
		if !c.InZero(i) || !r.to.Records(k.Bytes) || r.find(k) != nil {
			continue
		}
		deadline, exists := s.Deadline(k, c.Now)
		if !exists {
			deadline = -1
		}
		r.keys = append(r.keys, recordedKey{*k, deadline, deletes}) // the origin may have a key that the cache lacks
	}
}

func (r *record) find(k *Key) *recordedKey {
	at := slices.IndexFunc(r.keys, func(of recordedKey) bool { return of.Hash == k.Hash && string(of.Bytes) == string(k.Bytes) })
	if at < 0 {
		return nil
	}
	return &r.keys[at]
}

// add notes that the call has changed a key.
func (r *record) add(k *Key) {
	if !r.active {
		return
	}
	if of := r.find(k); of != nil {
		of.changed = true
	}
}

// end passes the new values to the Recorder.
func (r *record) end(s *Space, c *Call) {
	for i := range r.keys {
		if k := &r.keys[i]; k.changed {
			v := s.copyOf(&k.Key, c.Now, &r.enc)
			r.to.Wrote(c, &k.Key, v, v.Exists && v.Deadline == k.deadline)
		}
	}
	r.keys, r.active = r.keys[:0], false
}

// Expire gives a key a deadline if it has none, because its origin has the value now. Clients may keep their copies.
func (s *Space) Expire(k *Key, now, deadline Millis) {
	it, ok := s.findAt(0, k, now)
	if ok && it.deadline() == 0 {
		it.setDeadline(deadline)
		it.s.meta |= metaLoaded
		it.d.st.reindex(0, k.Bytes)
	}
}

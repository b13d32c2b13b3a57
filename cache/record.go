package cache

import (
	"slices"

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

	retimed DraftValue // the value before a call that only changes its deadline in the origin
}

type recordedKey struct {
	Key
	deadline Millis // before the call; -1: the key did not exist
	changed  bool
	firm     bool // before the call
	form     OriginForm
}

// begin notes the deadlines of a call's keys. It returns the error if the call must not run.
func (r *record) begin(s *Space, c *Call) (fault string) {
	if c.Cmd.Flags&Write != 0 && c.Marks&Joined == 0 {
		r.to.Begins()
	}
	r.active = c.Cmd.demand.writes && c.Marks&Loaded == 0 && !c.Cmd.hasPrivate(unrecorded)
	retimes := c.Retimes() && c.DB == 0 && r.formOf(c, &c.Keys[0])&HoldsDeadlines != 0
	r.keys, r.active = r.keys[:0], r.active || retimes
	if !r.active {
		return ""
	}
	deletes := c.Cmd.Has(Deletes) // the origin may have a key that the cache lacks
	for i := range c.Keys {
		k := &c.Keys[i]
		if !c.InZero(i) || !r.to.Records(k.Bytes) {
			continue
		}
		form := r.formOf(c, k)
		fault = form.Refusal(s, c, i)
		if fault != "" {
			r.keys, r.active = r.keys[:0], false
			return fault
		}
		if r.find(k) != nil {
			continue
		}
		deadline, exists := s.Deadline(k, c.Now)
		if !exists {
			deadline = -1
		}
		r.keys = append(r.keys, recordedKey{*k, deadline, deletes, s.IsFirm(k), form})
	}
	if retimes {
		r.retimed = s.copyOf(&c.Keys[0], c.Now, &r.enc)
		if r.retimed.Exists && !r.retimed.Firm { // the row has no deadline, and a condition such as NX must see that
			s.retime(&c.Keys[0], 0, false)
		}
	}
	return ""
}

// include adds a linked key that the running call may change. It returns false if the key's origin cannot store the
// value. The key's bytes must stay valid until the call ends.
func (r *record) include(s *Space, c *Call, k *Key) bool {
	if !r.active || !r.to.Records(k.Bytes) || r.find(k) != nil {
		return true
	}
	if r.formOf(c, k) != 0 {
		return false
	}
	deadline, exists := s.Deadline(k, c.Now)
	if !exists {
		deadline = -1
	}
	r.keys = append(r.keys, recordedKey{Key: *k, deadline: deadline, firm: s.IsFirm(k)})
	return true
}

// formOf returns the form of a key's origin as far as it counts for a call.
func (r *record) formOf(c *Call, k *Key) OriginForm {
	forms, ok := r.to.(OriginForms)
	if !ok || c.Below(originFormLevel) || c.Cmd.Handler != nil {
		return 0
	}
	return forms.Form(k.Bytes)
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
		switch k := &r.keys[i]; {
		case k.changed:
			v, same := r.result(s, c, k)
			r.to.Wrote(c, &k.Key, v, same)
		case r.retimed.Exists:
			s.retime(&k.Key, k.deadline, k.firm)
		}
	}
	r.keys, r.active, r.retimed = r.keys[:0], false, DraftValue{}
}

// firmWritesLevel is the first level at which a client's deadline is also firm if the origin stores all types.
const firmWritesLevel = 6

// result returns the arguments of Recorder.Wrote for a changed key, and marks a deadline of the client as firm.
func (r *record) result(s *Space, c *Call, k *recordedKey) (v DraftValue, same bool) {
	v = s.copyOf(&k.Key, c.Now, &r.enc)
	same = v.Exists && v.Deadline == k.deadline && !r.retimed.Exists
	switch source := &r.keys[0]; {
	case r.retimed.Exists && !v.Exists: // the row stays, with a past deadline
		v = r.retimed
		v.Deadline = c.Now
		return v, false
	case k.form == 0 && c.Below(firmWritesLevel) || v.Deadline == 0:
		return v, same
	case same:
		v.Firm = k.firm
	case k.form == 0: // the origin stores each deadline
		v.Firm = true
	case source != k && source.deadline == v.Deadline && !source.firm: // RENAME has passed on the lifetime of a copy
		v.Deadline, v.Firm = 0, false
	default:
		v.Firm = true
	}
	s.retime(&k.Key, v.Deadline, v.Firm)
	return v, same
}

// Expire gives a key a deadline if it has none, because its origin has the value now. Clients may keep their copies.
func (s *Space) Expire(k *Key, now, deadline Millis) {
	it, ok := s.findAt(0, k, now)
	if ok && it.deadline() == 0 {
		it.setDeadline(deadline)
		it.s.meta |= metaLoaded
		it.d.st.reindex(0, k.Bytes)
		it.sendDeadline()
	}
}

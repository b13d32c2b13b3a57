package cache

import (
	"bytes"
	"fmt"

	"duva/persist/rdb"
	"duva/resp"
)

// Draft is a keyspace beside the one of a node. Calls whose new values have to be accepted by an origin first run there. It
// has the keys of all calls for which the origin has not answered yet, so later calls see their values.
//
// Its calls use database 0.
type Draft struct {
	space   *Space
	enc     rdb.Encoder
	changed []Key // by the call that runs
	foreign bool  // the call has changed another database
}

// NewDraft returns an empty draft for the keys of a layout.
func NewDraft(l Layout) *Draft {
	l.Owners = 1
	d := &Draft{space: newUnsplit(l).All()}
	d.space.draft = true
	d.space.Watch((*draftWatcher)(d))
	return d
}

// draftWatcher notes which keys a call changes.
type draftWatcher Draft

func (d *draftWatcher) Read(int64, []byte) {}
func (d *draftWatcher) Emptied()           {}
func (d *draftWatcher) Swapped(int, int)   {}
func (d *draftWatcher) Changed(_ int64, db int, key *Key, _ Millis) {
	d.changed = append(d.changed, *key)
	d.foreign = d.foreign || db != 0
}

// Take copies a key from a space, if it exists there. The draft must not have it.
func (d *Draft) Take(from *Space, k *Key, now Millis) { d.takeIn(0, from, k, now) }

func (d *Draft) takeIn(db int, from *Space, k *Key, now Millis) {
	c := &Call{Keys: []Key{*k}, DB: db, Now: now, Marks: Unheard}
	it, ok := from.find(c, k)
	if !ok {
		return
	}
	deadline, firm := it.deadline(), it.firm()
	v, err := d.space.parsePayload(k, it.payload(&d.enc))
	if err != nil {
		panic(fmt.Sprintf("cache: the payload of the key %.100q is damaged: %v", k.Bytes, err))
	}
	d.space.put(c, db, k, v, deadline)
	if db == 0 {
		d.Retime(k, deadline, firm)
	}
	d.space.settle(c.Keys)
}

// Drop removes a key.
func (d *Draft) Drop(k *Key) {
	c := &Call{Keys: []Key{*k}, Marks: Unheard}
	d.space.remove(c, k)
	d.space.settle(c.Keys)
}

// Run runs a call and returns its reply, and the keys that it has changed. It sets Empty. ok is false if it has changed another database. The
// draft must have all keys of the call that exist. from is the space whose events the call causes: see Publish.
func (d *Draft) Run(c *Call, from *Space) (reply []byte, changed []Key, events []Event, ok bool) {
	d.changed, d.foreign = nil, false
	d.space.Notify(from.store(&c.Keys[0]).notify)
	d.space.SetTypeSettings(from.store(&c.Keys[0]).typeSettings)
	r := resp.Reply{Proto: c.Reply.Proto}
	trial := Call{Cmd: c.Cmd, Args: bytesOf(c.Args), Keys: c.Keys, Now: c.Now, Seed: c.Seed, Reply: &r, Client: c.Client, Verdict: Accepted}
	if from.needsLinks(c) {
		r.Error(errDraftLinks)
	} else {
		d.space.Do(&trial)
	}
	c.Empty = trial.Empty
	return r.AppendTo(nil), d.changed, d.space.TakeEvents(nil), !d.foreign
}

// bytesOf returns arguments that the draft may keep. The call may run again with its own ones.
func bytesOf(args [][]byte) [][]byte {
	own := make([][]byte, len(args))
	for i, arg := range args {
		if own[i] = arg; len(arg) >= resp.OwnedBytes {
			own[i] = bytes.Clone(arg)
		}
	}
	return own
}

// DraftValue is a copy of a value in a Draft. It is zero if the key does not exist.
type DraftValue struct {
	Exists   bool
	Text     []byte   // a string
	Fields   [][]byte // a hash: field, value, field, value, ...
	Payload  []byte   // any other value than a string, in the format of DUMP
	Deadline Millis   // 0: none
	Firm     bool     // see Space.IsFirm

	ExpiringFields bool // a field of the hash has a deadline, which only Payload contains
}

// Value returns the value of a key.
func (d *Draft) Value(k *Key, now Millis) DraftValue { return d.space.copyOf(k, now, &d.enc) }

// copyOf returns a copy of the value of a key in database 0.
func (s *Space) copyOf(k *Key, now Millis, enc *rdb.Encoder) (v DraftValue) {
	it, ok := s.findAt(0, k, now)
	if !ok {
		return v
	}
	v.Exists, v.Deadline, v.Firm = true, it.deadline(), it.firm()
	if it.kind() == KindString {
		var digits [32]byte
		v.Text = append([]byte{}, it.bytes(&digits)...)
		return v
	}
	v.Payload = bytes.Clone(it.payloadAt(enc, now))
	if it.kind().named() == KindHash {
		c := it.container()
		it.row().each(&c, 0, it.row().len(&c), func(e *rdb.Element) bool {
			if lives(e.Deadline, now) {
				v.Fields = append(v.Fields, bytes.Clone(e.Text), append([]byte{}, e.Value...))
				v.ExpiringFields = v.ExpiringFields || e.Deadline != 0
			}
			return true
		})
	}
	return v
}

// Deadline returns the deadline of a key, or 0.
func (d *Draft) Deadline(k *Key, now Millis) Millis {
	deadline, _ := d.space.Deadline(k, now)
	return deadline
}

// Has reports whether a key exists.
func (d *Draft) Has(k *Key, now Millis) bool { return d.space.Exists(0, k, now) }

// Put creates a key that the draft does not have. The value may be one that does not exist.
func (d *Draft) Put(k *Key, v *DraftValue) {
	if !v.Exists {
		return
	}
	to := d.space.store(k).text(bytes.Clone(v.Text))
	if v.Payload != nil {
		var err error
		if to, err = d.space.parsePayload(k, v.Payload); err != nil {
			panic(fmt.Sprintf("cache: the payload of the key %.100q is damaged: %v", k.Bytes, err))
		}
	}
	c := &Call{Keys: []Key{*k}, Marks: Unheard}
	d.space.put(c, 0, k, to, v.Deadline)
	d.Retime(k, v.Deadline, v.Firm)
	d.space.settle(c.Keys)
}

// Publish adds events of a Draft to those of a key's owner.
func (s *Space) Publish(k *Key, events []Event) {
	if st := s.store(k); st.notify != 0 {
		st.events = append(st.events, events...)
	}
}

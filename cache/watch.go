package cache

// Watcher is notified when calls read or change keys, in the order of the calls. It serves clients that keep copies
// of values, and those that watch keys for a transaction. Its methods run in the middle of a call, so they must not
// change the Space. They must copy a key to keep it.
type Watcher interface {
	// Read reports that a call marked Remembers has looked up a key. The key need not exist.
	Read(client int64, key []byte)
	// Changed reports that a key was created, changed or deleted in a database at the time now. client is the client of
	// the call. It is 0 for an expiry, an eviction, or a call without a client id.
	Changed(client int64, db int, key *Key, now Millis)
	// Emptied reports that a database or a shard was emptied.
	Emptied()
	// Swapped reports that two databases were swapped.
	Swapped(a, b int)
}

// LinkWatcher is a Watcher that also learns of the linked keys that calls read: see module.Links.
type LinkWatcher interface {
	// ReadVia reports to the watcher of a linked key that a call marked Remembers has looked it up to answer for key.
	ReadVia(client int64, key, linked []byte)
}

// Marks are options that the session sets on a call.
type Marks uint8

const (
	Remembers Marks = 1 << iota // the client keeps copies of the keys that the call reads: notify the Watcher
	NoTouch                     // do not record accesses: CLIENT NO-TOUCH
	Loaded                      // the call stores a value that an origin has returned: see Origins
	Unheard                     // note no events: the change comes from a dump, or another node publishes them
	Joined                      // the call is in a transaction, and not the first one there: see Recorder
	Scripted                    // a script makes the call
	Unlimited                   // the call may use memory although SetRefusing is in force
)

// Watch sets the watcher for all owners of the Space; nil removes it. Without a watcher a call only pays for a
// branch.
func (s *Space) Watch(w Watcher) {
	for _, st := range s.stores {
		st.watcher = w
	}
}

// changed notifies the watcher. It must be called after each change of a key.
func (s *Space) changed(c *Call, k *Key) { s.changedIn(c, c.DB, k) }

// changedIn is changed for a key in another database.
func (s *Space) changedIn(c *Call, db int, k *Key) {
	st := s.store(k)
	s.changedQuietly(st, db, k)
	if st.origins != nil && db == 0 {
		s.overwritten(c, k)
	}
	if st.watcher != nil {
		st.watcher.Changed(c.Client, db, k, c.Now)
	}
}

// changedQuietly is changedIn for a change of which clients that watch the key or keep a copy learn nothing: Redis does not
// count those of groups of consumers.
func (s *Space) changedQuietly(st *store, db int, k *Key) {
	if len(st.jobs) > 0 {
		st.keyChanged(k)
	}
	if st.history != nil {
		st.history.add(k)
	}
	if st.indexes != nil {
		st.indexes.mark(db, k)
	}
	if st.tap != nil {
		st.noteChange(db, k, false)
	}
	if s.record != nil && db == 0 {
		s.record.add(k)
	}
}

// Exists reports whether a database has a key that has not expired at the time now. It changes no counters.
func (s *Space) Exists(db int, k *Key, now Millis) bool {
	_, ok := s.KindOf(db, k, now)
	return ok
}

// remember notifies the watchers of the keys that a call has read.
func (s *Space) remember(c *Call) {
	for i := range c.Keys {
		if w := s.store(&c.Keys[i]).watcher; w != nil {
			w.Read(c.Client, c.Keys[i].Bytes)
		}
	}
}

func (s *Space) emptied() {
	for _, st := range s.stores {
		st.emptied()
		if st.origins != nil {
			st.origins.Emptied()
		}
	}
}

// emptied notifies the watcher that a database or a shard was emptied.
func (st *store) emptied() {
	st.allChanged()
	if st.watcher != nil {
		st.watcher.Emptied()
	}
}

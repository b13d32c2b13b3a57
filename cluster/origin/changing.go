package origin

// changing is a key with changes on their way to its origin. The origin may have the old value or the new one, so the key is not
// loaded. Clients that need it wait for the changes.
type changing struct {
	changes  int
	fault    string // if a change takes too long: the error for clients that need the key
	disputed bool   // others may have changed the key in the origin meanwhile
	closed   bool   // see Close
	waiting  []Waiter
}

// Sent notes that a change of a key is on its way to its origin. The present load of the key is outdated. The clients that wait
// for it wait for the change instead.
func (t *Table) Sent(key []byte) {
	c := t.changing[string(key)]
	if c == nil {
		c = &changing{}
		t.changing[string(key)] = c
	}
	c.changes++
	c.waiting = append(c.waiting, t.Written(key)...)
}

// Late notes that a change of a key takes too long. Clients that need the key get the fault until the change has ended. The
// waiters have to ask again.
func (t *Table) Late(key []byte, fault string) (waiting []Waiter) {
	c := t.changing[string(key)]
	c.fault = fault
	waiting, c.waiting = c.waiting, nil
	return waiting
}

// Stored notes that a change of a key has ended, whether the origin has accepted it or not. After the last change, last is true,
// and the clients that wait for the key have to ask again.
func (t *Table) Stored(key []byte) (last bool, waiting []Waiter) {
	c := t.changing[string(key)]
	c.changes--
	c.fault = ""
	if c.changes > 0 {
		return false, nil
	}
	delete(t.changing, string(key))
	return true, c.waiting
}

// Noticed notes that others have changed a key in its origin. It returns the waiters that have to ask again.
func (t *Table) Noticed(key []byte) (waiting []Waiter) {
	if c := t.changing[string(key)]; c != nil {
		c.disputed = true
	}
	return t.Written(key)
}

// Close notes that the value of a key is known only after the end of its changes, so that no further one can begin with it.
func (t *Table) Close(key []byte) { t.changing[string(key)].closed = true }

// Closed reports whether Close was called for the present changes of a key.
func (t *Table) Closed(key []byte) bool {
	c := t.changing[string(key)]
	return c != nil && c.closed
}

// Changing reports whether a key has changes on their way to its origin.
func (t *Table) Changing(key []byte) bool { return t.changing[string(key)] != nil }

// Disputed reports whether others may have changed a key in its origin after a change was sent that has not ended yet. The cache
// must not keep the new value, because the origin may have theirs.
func (t *Table) Disputed(key []byte) bool {
	c := t.changing[string(key)]
	return c != nil && c.disputed
}

package origin

import (
	"bytes"
	"slices"
)

// Witnesses chooses the keys with which a server finds out whether an origin works. A key may fail by itself, for example because a
// service crashes on its value. So only keys that the origin has answered before can show that it is down, and any key that it is up.
//
// The zero value is ready to use.
type Witnesses struct {
	good   []Key // that the origin has answered, the most trusted one last; mostGood at most
	failed Key   // of the last failure
	wanted Key   // the last one that a client did not get because the origin is down
	tried  bool  // Next has returned wanted
	turn   int
}

const maxGood = 4

// Answered notes that the origin has loaded or stored a key.
func (w *Witnesses) Answered(key Key) {
	if at := w.find(key); at >= 0 {
		w.good = slices.Delete(w.good, at, at+1)
	} else if len(w.good) == maxGood {
		w.good = slices.Delete(w.good, 0, 1)
	}
	w.good = append(w.good, key)
}

// Failed notes that a load or store of a client's key has failed.
func (w *Witnesses) Failed(key Key) {
	w.failed = key
	w.Doubt(key)
}

// Doubt notes that a key has failed which the origin may have answered before. The other good keys come first then.
func (w *Witnesses) Doubt(key Key) {
	if at := w.find(key); at > 0 {
		copy(w.good[1:], w.good[:at])
		w.good[0] = key
	}
}

// Wanted notes that a client has asked for a key while the origin is down.
func (w *Witnesses) Wanted(key Key) { w.wanted, w.tried = key, false }

func (w *Witnesses) find(key Key) int {
	return slices.IndexFunc(w.good, func(k Key) bool { return bytes.Equal(k.Name, key.Name) })
}

// Good returns the most trusted key. ok is false if the origin has answered none.
func (w *Witnesses) Good() (key Key, ok bool) {
	if len(w.good) == 0 {
		return Key{}, false
	}
	return w.good[len(w.good)-1], true
}

// Next returns the key for the next probe of an origin that is down. Good keys take turns with the others, so no bad key can keep the
// origin down. ok is false if there is no key.
func (w *Witnesses) Next() (key Key, ok bool) {
	w.turn++
	good, ok := w.Good()
	switch {
	case ok && w.turn%2 == 1:
		return good, true
	case w.wanted.Name != nil && (!w.tried || w.failed.Name == nil || w.turn%4 == 0):
		w.tried = true
		return w.wanted, true
	case w.failed.Name != nil:
		return w.failed, true
	}
	return good, ok
}

package origin

import (
	"bytes"
	"slices"
)

// Witnesses chooses the keys to probe when checking an origin's health. A single key may fail on its own, for example
// because the service crashes on its value. So only a key that has worked before can show that the origin is down,
// while any key can show that it is up.
//
// The zero value is ready to use.
type Witnesses struct {
	good   []Key // up to maxGood keys that have worked, most trusted last
	failed Key   // the last key whose load or store failed for a client
	wanted Key   // the last key that a client couldn't get because the origin was down
	tried  bool  // Next has returned wanted
	turn   int
}

const maxGood = 4

// Answered records that the origin has loaded or stored key.
func (w *Witnesses) Answered(key Key) {
	if at := w.find(key); at >= 0 {
		w.good = slices.Delete(w.good, at, at+1)
	} else if len(w.good) == maxGood {
		w.good = slices.Delete(w.good, 0, 1)
	}
	w.good = append(w.good, key)
}

// Failed records that a client's load or store of key has failed.
func (w *Witnesses) Failed(key Key) {
	w.failed = key
	w.Doubt(key)
}

// Doubt records that key has failed. If it is a good key, it becomes the least trusted one.
func (w *Witnesses) Doubt(key Key) {
	if at := w.find(key); at > 0 {
		copy(w.good[1:], w.good[:at])
		w.good[0] = key
	}
}

// Wanted records that a client asked for key while the origin was down.
func (w *Witnesses) Wanted(key Key) { w.wanted, w.tried = key, false }

func (w *Witnesses) find(key Key) int {
	return slices.IndexFunc(w.good, func(k Key) bool { return bytes.Equal(k.Name, key.Name) })
}

// Good returns the most trusted key. ok is false if no key has worked yet.
func (w *Witnesses) Good() (key Key, ok bool) {
	if len(w.good) == 0 {
		return Key{}, false
	}
	return w.good[len(w.good)-1], true
}

// Next returns the key for the next probe of an origin that is down. It alternates between good keys and the others, so
// that one bad key can't keep the origin down. ok is false if there is no key.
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

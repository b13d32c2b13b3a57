package estimate

import "duva/cache/vectorset"

// Excerpt rebuilds part of a huge array, time series or vector set with write commands. These types are never
// compressed, so its Value keeps only the size.
type Excerpt struct {
	key      *Key
	engine   *engine
	elements int64
	refused  bool
}

// NewExcerpt returns an empty excerpt of a key's value.
func NewExcerpt(k *Key) *Excerpt { return &Excerpt{key: k, engine: newEngine(k.DB.Number + 1)} }

// Add runs a command that adds one element. args follow the key.
func (x *Excerpt) Add(command string, args ...[]byte) {
	reply := x.engine.do(x.key.DB.Number, command, x.key.Name, args...)
	x.refused = x.refused || reply.Err() != ""
	x.elements++
}

// Whole returns the Value for the given number of elements like those in the excerpt.
func (x *Excerpt) Whole(length int64) *Value { return x.measure(length, (*Value).scaleUp) }

// DenseArray is like Whole, but also checks the result against the server's memory, which may reveal huge elements.
// Other values take too much memory in Redis for that: up to 16 KB for an element of a sparse array.
func (x *Excerpt) DenseArray(length int64) *Value {
	return x.measure(length, func(v *Value, elements, length int64) { v.extend(x.key, elements, length) })
}

// VectorSet is like Whole, and adds the index of a set that VINFO describes with these fields.
func (x *Excerpt) VectorSet(quantType string, dim, size int64) *Value {
	return x.measure(size, func(v *Value, elements, length int64) {
		v.scaleUp(elements, length)
		v.long += float64(vectorset.IndexBytes(quantType, int(dim), int(size)))
	})
}

func (x *Excerpt) measure(length int64, complete func(v *Value, elements, length int64)) *Value {
	if x.refused || x.elements == 0 {
		return Unread(x.key)
	}
	v := &Value{scale: 1, long: x.engine.remove(x.key)}
	complete(v, x.elements, length)
	return v
}

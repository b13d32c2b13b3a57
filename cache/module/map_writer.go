package module

import (
	"math"

	"duva/persist/rdb"
)

// MapWriter receives the fields of a MapType's value. Its methods encode their argument at once, and never pause.
type MapWriter struct {
	Key []byte // the key's name

	// Alone means that the value is saved without the keys that it refers to, as by a client's DUMP. Save must then omit
	// such references.
	Alone bool

	Pause Pause
	Put   func(rdb.ModuleField)
}

// Uint writes a number.
func (w *MapWriter) Uint(n uint64) { w.Put(rdb.ModuleField{Form: rdb.ModuleUint, Number: n}) }

// Double writes a floating point number.
func (w *MapWriter) Double(f float64) {
	w.Put(rdb.ModuleField{Form: rdb.ModuleDouble, Number: math.Float64bits(f)})
}

// Bytes writes a string.
func (w *MapWriter) Bytes(b []byte) { w.Put(rdb.ModuleField{Form: rdb.ModuleString, Bytes: b}) }

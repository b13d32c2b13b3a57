package cache

import (
	"bytes"
	"io"
	"math"
	"sync/atomic"

	"duva/cache/module"
	"duva/cache/types"
	"duva/persist/rdb"
)

// This file converts the values of kindMap to Redis's form.

// export collects the encoded fields of one value.
type export struct {
	t   *module.MapType
	enc *rdb.Encoder
	buf []byte // since the last piece was taken
}

// exportedBytes of a value take one unit of work.
const exportedBytes = 16

// form returns the type of the pieces.
func (x *export) form() rdb.Type {
	if x.t.Number == module.ArrayNumber {
		return rdb.TypeArrayPieces
	}
	return rdb.TypeModulePieces
}

// save encodes m. worked may take buf and leave it empty.
func (x *export) save(m *types.Map, key []byte, alone bool, worked module.Pause) {
	isArray, counted := x.form() == rdb.TypeArrayPieces, 0
	w := module.MapWriter{Key: key, Alone: alone, Pause: func(work int) {
		worked(work + (len(x.buf)-counted)/exportedBytes)
		counted = len(x.buf)
	}}
	if isArray {
		w.Put = func(f rdb.ModuleField) { x.buf = x.enc.AppendArrayField(x.buf, f) }
		x.t.Save(&w, m)
		return
	}
	w.Put = func(f rdb.ModuleField) { x.buf = x.enc.AppendModuleField(x.buf, f) }
	x.buf = rdb.AppendModuleID(x.buf, x.t.Name, x.t.Version)
	x.t.Save(&w, m)
	x.buf = rdb.AppendModuleEnd(x.buf)
}

// encode appends the value's pieces to dst, which ends with the beginning of a container of x.form. rest is called at
// each pause, and may take the bytes so far and return an empty buffer.
func (x *export) encode(dst []byte, m *types.Map, key []byte, alone bool, rest func([]byte, int) []byte) []byte {
	flush := func() {
		if len(x.buf) > 0 {
			dst, x.buf = x.enc.AppendElement(dst, &rdb.Element{Text: x.buf}), x.buf[:0]
		}
	}
	x.save(m, key, alone, func(work int) {
		flush()
		dst = rest(dst, work)
	})
	flush()
	return x.enc.AppendElement(dst, &rdb.Element{})
}

func keepAll(b []byte, _ int) []byte { return b }

// mapPayload returns a value of kindMap as a DUMP payload in Redis's form, with its references to other keys.
func (it item) mapPayload(enc *rdb.Encoder) []byte {
	v := it.container()
	x := export{t: mapTypeOf(v.AsMap()), enc: enc}
	return x.encode(enc.AppendContainerPayload(nil, x.form(), 1), v.AsMap(), it.key(), false, keepAll)
}

// needsGraph reports whether the value is a vector set, whose Redis form costs far more than a copy.
func (it item) needsGraph() bool {
	t := it.mapType()
	return t != nil && t.Number == module.VectorSetNumber
}

// convertsSlowly reports whether the value would take seconds to convert to Redis's form.
func (it item) convertsSlowly() bool {
	t := it.mapType()
	if t == nil || t.SlowSave == nil {
		return false
	}
	v := it.container()
	return t.SlowSave(v.AsMap())
}

const errDumpCanceled = "ERR DUMP was canceled because its connection was closed: " +
	"keep the connection open until the reply arrives"

// dumpMap implements DUMP for a value of kindMap.
func (s *Space) dumpMap(c *Call, k *Key, it item) {
	if c.Divisible && c.Job != nil { // a transaction drops any remainder from before it began
		s.ready(c)
		it, _ = s.find(c, k)
	}
	slow := it.convertsSlowly()
	if slow && !c.Divisible { // the conversion would block the shard, on every replica if the call is logged
		s.dumpSlowly(c, it, false)
		return
	}
	var memory *ExportMemory // nil in a script, whose result must be the same on all replicas
	if c.Divisible {
		memory = it.d.st.exports
	}
	key := bytes.Clone(k.Bytes)
	dump := func(scan *module.Scan) {
		var parts [][]byte
		x := export{t: mapTypeOf(scan.Map), enc: &rdb.Encoder{Compress: true}}
		needed := exportBytes(x.t, scan.Map)
		if !memory.reserve(needed) {
			scan.Reply.Error(errExportMemory)
			return
		}
		defer memory.release(needed)
		first := x.enc.AppendContainerPayload(nil, x.form(), 1)
		last := x.encode(first, scan.Map, key, true, func(p []byte, work int) []byte {
			if len(p) >= partBytes {
				parts, p = append(parts, bytes.Clone(p)), p[:0]
			}
			scan.Pause(work)
			return p
		})
		if parts == nil {
			scan.Reply.Bulk(last)
		} else {
			scan.Reply.Owned(append(parts, last)...)
		}
	}
	if slow || it.large() {
		s.scan(c, k, it, dump)
	} else {
		s.scanInCall(c, it, dump)
	}
	if slow {
		c.Remainder.canceled = errDumpCanceled
	}
}

// AppendRedisItem appends an item of rdb.TypeMap in Redis's form. e is the item that in has just returned.
func AppendRedisItem(dst []byte, enc *rdb.Encoder, in *rdb.Reader, e *rdb.Event) ([]byte, error) {
	m, err := readMap(in)
	if err != nil {
		return nil, err
	}
	x := export{t: mapTypeOf(m), enc: enc}
	return x.encode(enc.AppendContainer(dst, e.Key, x.form(), 1, e.Deadline), m, e.Key, false, keepAll), nil
}

// NeedsExport reports whether Redis can only read a DUMP payload after Export.
func NeedsExport(payload []byte) bool { return len(payload) > 0 && rdb.Type(payload[0]) == rdb.TypeMap }

// Export converts a payload for which NeedsExport is true to Redis's form. That can take minutes, so an actor must not
// call it.
func Export(payload []byte) ([]byte, error) {
	in, err := rdb.NewPayloadReader(payload, maxStringBytes, rdb.Options{Maps: MapLoader})
	if err != nil {
		return nil, err
	}
	if _, err := in.Next(); err != nil {
		return nil, err
	}
	m, err := readMap(in)
	if err != nil {
		return nil, err
	}
	x := export{t: mapTypeOf(m), enc: new(rdb.Encoder)}
	return x.encode(x.enc.AppendContainerPayload(nil, x.form(), 1), m, nil, true, keepAll), nil
}

// readMap builds a map outside any keyspace, from the item of rdb.TypeMap that in has just returned.
func readMap(in *rdb.Reader) (*types.Map, error) {
	v := newStore(&Layout{Owners: 1}, nil).containers.begin(nil)
	for {
		element, err := in.Element()
		if err == io.EOF {
			return v.AsMap(), checkMap(v.AsMap(), func(int) {})
		} else if err != nil {
			return nil, err
		} else if !addToMap(&v, rdb.TypeMap, &element) {
			return nil, errElement
		}
	}
}

// RedisForm converts a module value in an exact encoding to Redis's form. It returns any other value unchanged.
func RedisForm(m *rdb.Module) (*rdb.Module, error) {
	if m.Version != module.ExactVersion {
		return m, nil
	}
	stored, err := restoreModule(m, nil)
	if err != nil {
		return nil, err
	}
	return dumpModule(stored), nil
}

// ForRedis makes the cut emit every value in a form that Redis can load. By default, it uses an exact encoding for the
// types whose Redis form loses something. The converted items are only for an rdb.Encoder, not for Space.Load. The
// caller must still hold the shard actors with which it began the cut.
//
// A value keeps its exact encoding if there is not enough memory to convert it; see ExportMemory.
func (c *Cut) ForRedis() {
	for i := range c.parts {
		c.parts[i].forRedis, c.parts[i].converting = true, &c.converting
	}
}

// KeepSlow exempts the values that would take seconds to convert from ForRedis. See module.MapType.SlowSave.
func (c *Cut) KeepSlow() {
	for i := range c.parts {
		c.parts[i].keepsSlow = true
	}
}

// exportedType returns the item's type if the cut must convert its value to Redis's form, and otherwise nil.
func (p *cutPart) exportedType(it item) *module.MapType {
	if !p.forRedis || p.keepsSlow && it.convertsSlowly() {
		return nil
	}
	return it.mapType()
}

// addPieces adds the bytes that x has collected, as the part of a value that starts at rank. It returns the next rank.
func (l *Items) addPieces(x *export, db int, key []byte, deadline Millis, rank int, last bool) int {
	next, size := rank+int(oneIf(len(x.buf) > 0)+oneIf(last)), math.MaxInt32
	if last {
		size = next
	}
	if next > rank {
		l.AddContainer(db, key, x.form(), rank, size, deadline)
	}
	if len(x.buf) > 0 {
		l.AddElement(&rdb.Element{Text: x.buf})
	}
	if x.buf = x.buf[:0]; last {
		l.AddElement(&rdb.Element{})
	}
	return next
}

// addExported adds a small value of kindMap in Redis's form.
func (l *Items) addExported(it item, db int, t *module.MapType) {
	v, x := it.container(), export{t: t, enc: new(rdb.Encoder)}
	x.save(v.AsMap(), it.key(), false, func(int) {})
	l.Loaded, l.Firm = it.s.meta&metaLoaded != 0, it.firm()
	l.addPieces(&x, db, it.key(), it.deadline(), 0, true)
}

// viewExport converts the view of a large value in a cut.
type viewExport struct {
	export
	sliced slicedRead

	memory     *ExportMemory
	converting *atomic.Int32 // see Cut.converting
	reserved   int64
}

// admit reserves the memory for a conversion that has not begun, or else gives the conversion up. It returns false if
// the value must wait until the cut's other parts have released their memory.
func (v *viewed) admit() bool {
	x := v.export
	if x == nil || x.sliced.resume != nil {
		return true
	}
	switch needed := exportBytes(x.t, v.view.AsMap()); {
	case needed == 0:
	case x.memory.reserve(needed):
		x.reserved = needed
		x.converting.Add(1)
	case x.converting.Load() > 0:
		return false
	default:
		x.memory.Skipped(v.key, needed)
		v.export = nil
	}
	return true
}

// takeExported runs the next slice of the conversion, adds its output, and reports whether the value is complete.
func (v *viewed) takeExported(into *Items) (done bool) {
	x := v.export
	if x.sliced.resume == nil {
		view, key := v.view, v.key // v itself may move
		x.sliced.start(v.from.Store, func() { x.save(view.AsMap(), key, false, x.sliced.pause) })
	}
	done = x.sliced.step()
	v.rank = into.addPieces(&x.export, v.db, v.key, v.deadline, v.rank, done)
	return done
}

// release ends the view, and any conversion that reads it.
func (v *viewed) release() {
	if x := v.export; x != nil && x.sliced.stop != nil {
		x.sliced.stop()
		if x.reserved > 0 {
			x.memory.release(x.reserved)
			x.converting.Add(-1)
		}
	}
	v.from.leave(&v.view)
}

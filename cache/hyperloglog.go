package cache

import (
	"duva/cache/hyperloglog"
)

// Commands for HyperLogLogs, which are strings in the format of package hyperloglog.

const (
	errNoSketch      = "WRONGTYPE Key is not a valid HyperLogLog string value."
	errDamagedSketch = "INVALIDOBJ Corrupted HLL object detected"
)

// Sketches has the settings for HyperLogLogs. They decide which bytes a value has. So all nodes of a cluster, and a server that runs the
// commands of its log again, must use the zero value.
type Sketches struct {
	SparseBytes int  // the length up to which a HyperLogLog stays sparse; 0: hyperloglog.SparseBytes
	Caches      bool // PFCOUNT stores its result in the value, although it is a reading command
}

// SetSketches changes the settings for all following commands.
func (s *Space) SetSketches(to Sketches) {
	for _, st := range s.stores {
		st.sketches = to
	}
}

func (st *store) sparseBytes() int {
	if st.sketches.SparseBytes > 0 {
		return st.sketches.SparseBytes
	}
	return hyperloglog.SparseBytes
}

// sketch returns the HyperLogLog of an item, nil if there is no item. If the value is another one, it appends the error to the reply. The
// bytes are valid until the next change of the Space, and the caller must not write to them.
func (it item) sketch(c *Call) (b []byte, ok bool) {
	if !it.ok() {
		return nil, true
	}
	if b = it.d.st.value(it.s); it.s.meta&metaInt != 0 || !hyperloglog.Valid(b) {
		c.Reply.Error(errNoSketch)
		return nil, false
	}
	return b, true
}

// putSketch replaces the value of a key and keeps its deadline. it is the present item.
func (s *Space) putSketch(c *Call, k *Key, it item, b []byte) {
	s.put(c, c.DB, k, value{b: b, flags: metaRaw}, it.keptDeadline())
}

func runPFAdd(s *Space, c *Call) {
	k, elements := &c.Keys[0], c.Args[2:]
	it, ok := s.findString(c, k)
	if !ok {
		return
	}
	b, ok := it.sketch(c)
	if !ok {
		return
	}
	var changed bool
	if b != nil && hyperloglog.Dense(b) {
		changed = s.addDense(c, k, it, b, elements)
	} else if changed, ok = s.addSparse(c, k, it, b, elements); !ok {
		c.Reply.Error(errDamagedSketch)
		return
	}
	if !changed {
		s.keep(c, k, it)
		c.Reply.Int(0)
		return
	}
	s.event(c, k, EventString, "pfadd")
	c.Reply.Int(1)
}

// addDense adds elements to a dense HyperLogLog in place.
func (s *Space) addDense(c *Call, k *Key, it item, b []byte, elements [][]byte) (changed bool) {
	for _, element := range elements {
		if !hyperloglog.Raises(b, element) {
			continue
		}
		if !changed {
			b, changed = s.edit(c, k, it, 0), true
		}
		hyperloglog.Add(b, element, 0)
	}
	if changed {
		s.changed(c, k)
	}
	return changed
}

// addSparse adds elements to a copy of a sparse HyperLogLog, or to a new one, and stores it. ok is false if it is damaged. As in Redis, it
// has the elements before the one that was refused then.
func (s *Space) addSparse(c *Call, k *Key, it item, b []byte, elements [][]byte) (changed, ok bool) {
	st := s.store(k)
	if b == nil {
		b, changed = hyperloglog.New(st.lend(0)), true
	} else {
		b = append(st.lend(0), b...)
	}
	most := st.sparseBytes()
	var err error
	for _, element := range elements {
		var raised bool
		b, raised, err = hyperloglog.Add(b, element, most)
		changed = changed || raised
		if err != nil {
			break
		}
	}
	if changed {
		hyperloglog.Outdate(b)
		s.putSketch(c, k, it, b)
	}
	st.reuse(b)
	return changed, err == nil
}

func runPFCount(s *Space, c *Call) {
	if len(c.Keys) > 1 {
		var union hyperloglog.Registers
		if _, ok := s.unite(c, &union); ok {
			s.performed(c, tallyWork)
			c.Reply.Int(int64(union.Count()))
		}
		return
	}
	k := &c.Keys[0]
	it, ok := s.readString(c, k)
	if !ok {
		return
	}
	b, ok := it.sketch(c)
	if !ok {
		return
	}
	if b == nil {
		c.Reply.Int(0)
		return
	}
	n, known := hyperloglog.Estimate(b)
	if !known {
		s.performed(c, sketchWork(b)+int(oneIf(hyperloglog.Dense(b)))*tallyWork)
		var err error
		if n, err = hyperloglog.Count(b); err != nil {
			c.Reply.Error(errDamagedSketch)
			return
		}
		if it.d.st.sketches.Caches {
			hyperloglog.SetEstimate(s.edit(c, k, it, 0), n)
			s.changed(c, k)
		}
	}
	c.Reply.Int(int64(n))
}

// unite merges the HyperLogLogs of all keys of a call. dense reports whether one of them is dense. If a value is no valid HyperLogLog,
// unite appends the error to the reply.
func (s *Space) unite(c *Call, union *hyperloglog.Registers) (dense, ok bool) {
	for i := range c.Keys {
		it, ok := s.readString(c, &c.Keys[i])
		if !ok {
			return false, false
		}
		b, ok := it.sketch(c)
		if !ok {
			return false, false
		}
		if b == nil {
			continue
		}
		s.performed(c, sketchWork(b))
		dense = dense || hyperloglog.Dense(b)
		if err := union.Merge(b); err != nil {
			c.Reply.Error(errDamagedSketch)
			return false, false
		}
	}
	return dense, true
}

func runPFMerge(s *Space, c *Call) {
	var union hyperloglog.Registers
	dense, ok := s.unite(c, &union)
	if !ok {
		return
	}
	k := &c.Keys[0]
	it, _ := s.find(c, k)
	b, _ := it.sketch(c)
	st := s.store(k)
	if b == nil {
		b = hyperloglog.New(st.lend(0))
	} else {
		b = append(st.lend(0), b...)
	}
	var err error
	if dense {
		b, err = hyperloglog.ToDense(b)
	}
	if err == nil {
		b, err = union.Store(b, st.sparseBytes())
	}
	s.performed(c, packWork)
	if !dense {
		s.performed(c, min(raiseWork*len(b), 2*registersWork*len(c.Keys)))
	}
	if err != nil {
		c.Reply.Error(errDamagedSketch)
		return
	}
	if !c.lengthens(it, len(b)) {
		return
	}
	s.putSketch(c, k, it, b)
	st.reuse(b)
	s.event(c, k, EventString, "pfadd")
	c.Reply.OK()
}

// runPFDebug returns details of a HyperLogLog. Redis has the command for its own tests.
func runPFDebug(s *Space, c *Call) {
	k := &c.Keys[0]
	it, ok := s.findString(c, k)
	if !ok {
		return
	}
	if !it.ok() {
		c.Reply.Error("ERR The specified key does not exist")
		return
	}
	b, ok := it.sketch(c)
	if !ok {
		return
	}
	dense := hyperloglog.Dense(b)
	switch name := c.Args[1]; {
	case Is(name, "encoding") && dense:
		c.Reply.Simple("dense")
	case Is(name, "encoding"):
		c.Reply.Simple("sparse")
	case Is(name, "decode") && dense:
		c.Reply.Error("ERR HLL encoding is not sparse")
	case Is(name, "decode"):
		c.Reply.BulkString(hyperloglog.Describe(b))
	case Is(name, "todense"), Is(name, "getreg"):
		var all hyperloglog.Registers
		if all.Merge(b) != nil {
			c.Reply.Error(errDamagedSketch)
			return
		}
		if !dense {
			b, _ = hyperloglog.ToDense(b)
			s.putSketch(c, k, it, b)
		}
		if Is(name, "getreg") {
			c.Reply.Array(len(all))
			for _, value := range all {
				c.Reply.Int(int64(value))
			}
		} else {
			c.Reply.Int(oneIf(!dense))
		}
	default:
		c.Reply.Error("ERR Unknown PFDEBUG subcommand '" + string(shown(name, shownBytes)) + "'")
	}
}

func runPFSelfTest(_ *Space, c *Call) {
	if err := hyperloglog.SelfTest(); err != nil {
		c.Reply.Error("TESTFAILED " + err.Error())
		return
	}
	c.Reply.OK()
}

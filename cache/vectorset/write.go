package vectorset

import (
	"duva/cache/module"
)

// addition has the arguments of VADD.
type addition struct {
	vector         vectorArgument
	reduce         int // 0 without REDUCE
	name           []byte
	attributes     []byte
	setsAttributes bool
	quantization   quantization
	hnswM          int
}

// parse returns an error reply, or "".
func (a *addition) parse(args [][]byte) string {
	*a = addition{quantization: eightBits, hnswM: defaultM}
	ok := true
	if module.Is(args[0], "reduce") {
		if a.reduce, ok = parsePositive(args[1]); !ok {
			return errVector
		}
		args = args[2:]
	}
	if a.vector, args, ok = cutVector(args); !ok || a.reduce > a.vector.dim {
		return errVector
	}
	if len(args) == 0 {
		return "ERR wrong number of arguments for 'vadd' command"
	}
	for a.name, args = args[0], args[1:]; len(args) > 0; args = args[1:] {
		switch option, valued := args[0], len(args) > 1; {
		case valued && module.Is(option, "setattr"):
			args = args[1:]
			a.attributes, a.setsAttributes = args[0], true
		case valued && module.Is(option, "ef"):
			args = args[1:]
			if _, ok := parseBetween(args[0], 1, maxEF); !ok {
				return errEF
			}
		case valued && module.Is(option, "m"):
			args = args[1:]
			if a.hnswM, ok = parseBetween(args[0], minM, maxM); !ok {
				return "ERR invalid M"
			}
		case module.Is(option, "noquant"):
			a.quantization = unquantized
		case module.Is(option, "q8"):
			a.quantization = eightBits
		case module.Is(option, "bin"):
			a.quantization = oneBit
		case !module.Is(option, "cas"):
			return "ERR invalid option after element"
		}
	}
	return ""
}

// header returns the header of the empty set that the arguments describe.
func (a *addition) header() header {
	h := header{codec: codec{a.vector.dim, a.quantization}, hnswM: a.hnswM}
	if a.reduce > 0 {
		h.dim, h.inputDim = a.reduce, a.vector.dim
	}
	return h
}

// conflict returns an error reply if the arguments don't suit the set, or else "".
func (a *addition) conflict(h *header) string {
	switch dim := a.vector.dim; {
	case a.quantization != h.quantization:
		return "ERR asked quantization mismatch with existing vector set"
	case a.hnswM != h.hnswM:
		return "ERR asked M value mismatch with existing vector set"
	case h.inputDim == 0 && dim != h.dim, h.inputDim > 0 && a.reduce != h.dim:
		return dimensionError(dim, h.dim)
	case h.inputDim == 0 && a.reduce > 0:
		return "ERR cannot add projection to existing set without projection"
	case h.inputDim > 0 && dim != h.inputDim:
		return inputDimensionError(dim, h.inputDim)
	case h.dim*h.inputDim > maxMatrix:
		return "ERR the dimensions before and after REDUCE multiply to more than 33554432; reduce to fewer dimensions"
	case h.count == maxElements:
		return "ERR the vector set has reached its limit of 1073741824 elements; use several keys"
	}
	return ""
}

// Add implements VADD.
func Add(c *module.MapCall) {
	var a addition
	if text := a.parse(c.Args[2:]); text != "" {
		c.Reply.Error(text)
		return
	}
	buffer := c.Scratch()
	components, ok := a.vector.read(buffer)
	if !ok {
		c.Reply.Error(errVector)
		return
	}
	v, ok := c.Open(0, Type)
	if !ok {
		return
	}
	s := open(v.Map())
	if !v.Exists() {
		s.header = a.header()
	}
	if text := a.conflict(&s.header); text != "" {
		c.Reply.Error(text)
		return
	}
	if s.inputDim > 0 {
		components = s.project(floats(reserve(buffer, 4*s.projectionRoom())), components)
	}
	r := record(reserve(buffer, s.recordBytes()))
	if !s.encode(r, components) {
		c.Reply.Error(errNorm)
		return
	}
	c.Pause(a.vector.work() + s.projectionWork() + s.indexingWork())

	slot, found := s.find(a.name)
	if s.m = v.Write(); !found {
		slot = s.count
		s.add(a.name, a.attributes, r, buffer)
	} else {
		copy(s.editRecord(slot), r)
	}
	if found && a.setsAttributes {
		s.setAttributes(slot, a.attributes, buffer)
	}
	s.storeHeader()
	v.Close()
	if x := indexOf(v, &s.header); x != nil {
		x.stored(v.Map(), slot)
	}
	c.Reply.Bool(!found)
}

// entryBytes is about what an element's two entries take, apart from its name and attributes.
const entryBytes = 40

// AddGrowth returns the bytes that VADD may add beyond its arguments.
func AddGrowth(c *module.MapCall) int {
	var a addition
	if a.parse(c.Args[2:]) != "" {
		return 0
	}
	h := a.header()
	return entryBytes + len(a.name) + max(h.recordBytes()+h.indexBytes()-len(a.vector.blob), 0)
}

// Remove implements VREM.
func Remove(c *module.MapCall) {
	v, ok := c.Open(0, Type)
	if !ok {
		return
	}
	s := open(v.Map())
	slot, found := s.find(c.Args[2])
	switch {
	case !found:
	case s.count == 1:
		v.Delete()
	default:
		c.Pause(s.indexingWork())
		x := indexOf(v, &s.header)
		if x != nil {
			x.removing(s.m, slot)
		}
		s.m = v.Write()
		s.remove(c.Args[2], slot, c.Scratch())
		s.storeHeader()
		if v.Close(); x != nil {
			x = indexOf(v, &s.header)
		}
		if x != nil {
			x.removed(v.Map(), slot)
		}
	}
	c.Reply.Bool(found)
}

// SetAttributes implements VSETATTR.
func SetAttributes(c *module.MapCall) {
	v, ok := c.Open(0, Type)
	if !ok {
		return
	}
	s := open(v.Map())
	slot, found := s.find(c.Args[2])
	if found {
		s.m = v.Write()
		s.setAttributes(slot, c.Args[3], c.Scratch())
		s.storeHeader()
		v.Close()
	}
	c.Reply.Bool(found)
}

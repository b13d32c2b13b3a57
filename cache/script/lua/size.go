package lua

import "unsafe"

// Bytes estimates the compiled script's memory, excluding its source. It doesn't affect any run's budget.
func (s *Script) Bytes() int { return int(unsafe.Sizeof(*s.main)) + s.main.proto.bytes() }

// bytes returns the memory used by a function and its nested functions.
func (p *prototype) bytes() int {
	n := int(unsafe.Sizeof(*p)) + arrayBytes(p.code) + arrayBytes(p.lines) + arrayBytes(p.names) +
		arrayBytes(p.constants) + arrayBytes(p.functions) + arrayBytes(p.outer)
	for _, v := range p.constants {
		if v.n == kindString {
			n += int(unsafe.Sizeof(str{})) + len(v.str().s)
		}
	}
	for _, inner := range p.functions {
		n += inner.bytes()
	}
	return n
}

func arrayBytes[T any](s []T) int { return cap(s) * int(unsafe.Sizeof(s[0])) }

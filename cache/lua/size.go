package lua

import "unsafe"

// Bytes estimates the memory of the script, without its text. No budget of a run depends on it.
func (s *Script) Bytes() int { return int(unsafe.Sizeof(*s.main)) + s.main.proto.bytes() }

// bytes returns the memory of a function and of those within it.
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

package block

import "encoding/binary"

// WellFormed reports whether b has the structure of a block, so that Open and Decode cannot fail on it. It does not
// check the samples.
func WellFormed(b []byte) bool {
	c := checker{rest: b}
	samples := c.varint()
	c.varint()
	nans := c.varint()
	c.skip(3 * 8)
	scale := c.byte()
	if c.bad || samples == 0 || samples > MaxSamples || nans > samples {
		return false
	}
	if scale == chunkScale {
		return len(c.rest) >= 8
	}
	n := int(samples)
	if scale == rawScale {
		return len(c.rest) == n*rawBytes
	}
	if n > 1 {
		c.packed(n - 1)
	}
	if nans > 0 {
		c.column(n)
	}
	if c.column(n); scale != bitsScale {
		c.column(n)
	}
	return !c.bad && len(c.rest) == 0 && (scale == bitsScale || int(scale) < len(powers))
}

// checker steps over the parts of a block.
type checker struct {
	rest []byte
	bad  bool
}

func (c *checker) skip(n int) {
	c.bad = c.bad || n > len(c.rest)
	c.rest = c.rest[min(n, len(c.rest)):]
}

func (c *checker) byte() (b byte) {
	if len(c.rest) > 0 {
		b = c.rest[0]
	}
	c.skip(1)
	return b
}

func (c *checker) varint() uint64 {
	x, n := binary.Uvarint(c.rest)
	c.bad = c.bad || n <= 0
	c.skip(max(n, 0))
	return x
}

func (c *checker) column(n int) {
	if c.byte() != plainForm {
		c.varint()
		n--
	}
	c.packed(n)
}

func (c *checker) packed(n int) {
	c.varint()
	if step := c.varint(); step == 0 {
		return
	}
	for ; n > 0; n -= groupSize {
		c.varint()
		width := int(c.byte())
		c.bad = c.bad || width > 64
		c.skip((min(n, groupSize)*width + 7) / 8)
	}
}

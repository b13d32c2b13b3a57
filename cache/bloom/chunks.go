package bloom

import (
	"errors"
	"fmt"

	"duva/cache/module"
)

// BF.SCANDUMP and BF.LOADCHUNK copy a filter in chunks. The first chunk, which we call the outline, describes the
// filter and has iterator 1:
//
//	+-----------+------------+-------------+---------------+------------+
//	| items (8) | layers (4) | options (4) | expansion (4) | layer (53) | ...
//	+-----------+------------+-------------+---------------+------------+
//
// Each later chunk contains bits from a single layer. Its iterator is 1 plus the offset of its end within the
// concatenated bits of all layers.

const (
	outlineBytes = 12 + headerBytes
	chunkBytes   = 1 << 20 // each chunk becomes one log entry
)

var (
	errIterator = errors.New("the iterator is not one that BF.SCANDUMP has returned for this filter")
	errOutline  = errors.New("received bad data: this is not the first chunk of BF.SCANDUMP")
	errChunk    = errors.New("received bad data: the chunk and its iterator do not fit a layer of this filter")
)

// ScanDump runs BF.SCANDUMP.
func ScanDump(c *module.Call) {
	f, ok := openExisting(c)
	if !ok {
		return
	}
	iterator, ok := c.Integer(c.Args[2])
	switch {
	case !ok:
		return
	case iterator < 0:
		failed(c, errIterator)
		return
	}
	c.Reply.Array(2)
	if iterator == 0 {
		outline := c.Scratch()
		*outline = f.appendOutline(*outline)
		c.Reply.Int(1)
		c.Reply.Bulk(*outline)
	} else if at, left := f.locate(iterator - 1); left > 0 {
		n := min(left, chunkBytes)
		c.Reply.Int(iterator + int64(n))
		f.Reply(at, at+n)
	} else {
		c.Reply.Int(0)
		c.Reply.BulkString("")
	}
}

// LoadChunk runs BF.LOADCHUNK.
func LoadChunk(c *module.Call) {
	iterator, ok := c.Integer(c.Args[2])
	if !ok {
		return
	}
	if f, ok := open(c); ok && !failed(c, f.loadChunk(iterator, c.Args[3])) {
		c.Event(0, "bloom.loadchunk")
		c.Reply.OK()
	}
}

func (f filter) loadChunk(iterator int64, chunk []byte) error {
	switch {
	case iterator == 1 && f.Exists():
		return errExists
	case iterator == 1:
		h, layers, err := parseOutline(chunk)
		if err == nil {
			f.create(h, layers...)
		}
		return err
	case !f.Exists():
		return errNotFound
	case len(chunk) == 0 || iterator <= int64(len(chunk)):
		return errChunk
	}
	at, left := f.locate(iterator - 1 - int64(len(chunk)))
	if len(chunk) > left {
		return errChunk
	}
	module.WriteAt(f.Value, chunk, at)
	return nil
}

// locate converts a position in the concatenated bits of all layers to an offset in the value. left is the number of
// bytes from there to the end of the layer. Past the last layer, both are 0.
func (f filter) locate(position int64) (at, left int) {
	for l := range f.layers() {
		if position < int64(l.bytes) {
			return l.start() + int(position), int(int64(l.bytes) - position)
		}
		position -= int64(l.bytes)
	}
	return 0, 0
}

func (f filter) appendOutline(b []byte) []byte {
	s := f.summary()
	b = f.header().appendTo(le.AppendUint32(le.AppendUint64(b, s.items), uint32(s.layers)))
	for l := range f.layers() {
		b = l.appendTo(b)
	}
	return b
}

// parseOutline parses and validates the output of appendOutline.
func parseOutline(b []byte) (header, []layer, error) {
	if len(b) < outlineBytes {
		return header{}, nil, errOutline
	}
	count := int64(le.Uint32(b[8:]))
	if count > maxLayers || int64(len(b)) != outlineBytes+count*layerBytes {
		return header{}, nil, errOutline
	}
	h, layers := decodeHeader(b[12:]), make([]layer, count)
	for i := range layers {
		layers[i] = decodeLayer(b[outlineBytes+i*layerBytes:], 0)
	}
	if err := layOut(h, layers, le.Uint64(b)); err != nil {
		return header{}, nil, fmt.Errorf("received bad data: %w", err)
	}
	return h, layers, nil
}

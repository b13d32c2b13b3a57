package assess

import (
	"encoding/binary"
	"iter"
	"math"
	"slices"
	"strconv"

	"duva/cluster/cli/assess/estimate"
	"duva/resp"
)

// excerptSteps is the number of commands for a value whose memory in Redis says little about the length of the replies.
const excerptSteps = 32

// array reads evenly spaced ranges of a dense array. Of a sparse one, it reads the first elements, because ranges of
// equal width would overrepresent its emptiest regions.
func (p *parts) array() (*estimate.Value, error) {
	const lastIndex = math.MaxUint64 - 1
	width, err := p.conn.do("ARLEN", p.key.Name)
	if err != nil {
		return nil, err
	}
	dense := width.Int > 0 && width.Int <= 2*p.length // a width above 2^63 arrives as text
	if !dense {
		p.steps = max(p.steps, excerptSteps)
	}
	x, next := estimate.NewExcerpt(p.key), uint64(0)
	for step := int64(0); step < p.steps && p.bytesLeft > 0 && next <= lastIndex; step++ {
		if dense {
			next = max(next, uint64(step*width.Int/p.steps))
		}
		reply, err := p.conn.do("ARSCAN", p.key.Name, strconv.FormatUint(next, 10), strconv.FormatUint(lastIndex, 10),
			"LIMIT", decimal(p.count))
		if err != nil {
			return nil, err
		}
		var bytes int64
		for index, value := range pairs(reply) {
			x.Add("ARSET", strconv.AppendUint(nil, index, 10), value)
			next, bytes = index+1, bytes+int64(len(value))
		}
		if !dense && int64(len(reply.List)) < p.count {
			break
		}
		if p.bytesLeft -= bytes; !dense && bytes < pipelineBytes/4 { // the mean was mostly Redis's directory
			p.count = min(2*p.count, partElements)
		}
	}
	if dense {
		return x.DenseArray(p.length), nil
	}
	return x.Whole(p.length), nil
}

// series reads the oldest samples, because a time series cannot be read by rank, and compresses best without gaps.
func (p *parts) series() (*estimate.Value, error) {
	encoding := []byte("COMPRESSED")
	if string(field(p.info, "chunkType").Text) == "uncompressed" {
		encoding = []byte("UNCOMPRESSED")
	}
	x, next := estimate.NewExcerpt(p.key), uint64(0)
	for step, more := 0, true; step < excerptSteps && more && next <= math.MaxInt64; step++ {
		reply, err := p.conn.do("TS.RANGE", p.key.Name, strconv.FormatUint(next, 10), "+", "COUNT", decimal(partElements))
		if err != nil {
			return nil, err
		}
		for at, value := range pairs(reply) {
			x.Add("TS.ADD", strconv.AppendUint(nil, at, 10), value, []byte("ENCODING"), encoding)
			next = at + 1
		}
		more = len(reply.List) == partElements
	}
	return x.Whole(p.length), nil
}

// pairs iterates over a reply that lists indexes or timestamps, each with its value.
func pairs(reply resp.Value) iter.Seq2[uint64, []byte] {
	return func(yield func(uint64, []byte) bool) {
		for _, pair := range reply.List {
			if len(pair.List) != 2 {
				continue
			}
			n, err := strconv.ParseUint(string(pair.List[0].Text), 10, 64) // an index above 2^63 arrives as text
			if err != nil {
				n = uint64(pair.List[0].Int)
			}
			if !yield(n, pair.List[1].Text) {
				return
			}
		}
	}
}

// quantizations maps the quant-type of VINFO to the option of VADD.
var quantizations = map[string]string{"f32": "NOQUANT", "int8": "Q8", "bin": "BIN"}

// vectorSet fetches only names and attributes. All vectors of a set have the same size, so a filler stands in for them.
func (p *parts) vectorSet() (*estimate.Value, error) {
	const maxDim, batch = 1 << 16, 25 // a small batch, in case the attributes are long
	quantType, dim := string(field(p.info, "quant-type").Text), field(p.info, "vector-dim").Int
	if dim < 1 || dim > maxDim {
		return estimate.Unread(p.key), nil
	}
	filler := binary.LittleEndian.AppendUint32(make([]byte, 4*(dim-1)), math.Float32bits(1))
	x := estimate.NewExcerpt(p.key)
	for step := 0; step < excerptSteps && p.bytesLeft > 0; step++ {
		reply, err := p.conn.do("VRANDMEMBER", p.key.Name, decimal(-min(p.count, batch)))
		if err != nil {
			return nil, err
		}
		names := slices.DeleteFunc(reply.List, func(name resp.Value) bool { return !p.isNew(name.Text) })
		for _, name := range names {
			p.conn.queue("VGETATTR", p.key.Name, string(name.Text))
		}
		attributes, err := p.conn.flush()
		if err != nil {
			return nil, err
		}
		for i, name := range names {
			args := [][]byte{[]byte("FP32"), filler, name.Text, []byte(quantizations[quantType])}
			if text := attributes[i].Text; len(text) > 0 {
				args = append(args, []byte("SETATTR"), text)
			}
			x.Add("VADD", args...)
			p.bytesLeft -= int64(len(name.Text)+len(attributes[i].Text)) + dim
		}
	}
	return x.VectorSet(quantType, dim, p.length), nil
}

package resp

import (
	"fmt"
	"slices"
	"sync"
)

const (
	blockBytes = 32 << 10 // size of an input buffer from the shared pool
	slackBytes = 8        // unused bytes at the end of a buffer, so that the hot loop can read a header without checking for the end
	readBytes  = 4 << 10  // minimum room for a read, unless a block has less left

	// ownedStep is the first allocation for a large argument, however long its announced length is. The buffer then
	// doubles as bytes arrive. If a client has already sent a large argument, the next ones get as much memory at
	// once, up to trustMax, because doubling produces as much garbage as the argument is long.
	ownedStep = 64 << 10
	trustMax  = 16 << 20

	// keptPins is the largest capacity of input.pinned that a waiting connection keeps for its next rounds.
	keptPins = 4

	// smallBytes is the longest incomplete command that is copied to a small buffer while its client waits.
	// Otherwise clients that send a few bytes and then nothing would occupy a block each. It exceeds everything
	// that a client may send before AUTH. Compact moves complete commands of this length, too.
	smallBytes = 2 << 10

	// extendedArgs is the number of arguments from which Extend reads no more for a round.
	extendedArgs = 12 << 10

	// pooledArgs limits the tables of arguments that are returned to the pool: 576 KiB, enough for extendedArgs and a
	// block of the shortest usual commands.
	pooledArgs = 2 * extendedArgs
)

// block is an input buffer, and small one for few bytes.
type (
	block [blockBytes]byte
	small [smallBytes + slackBytes]byte
)

// table has the arguments of a round. There is one table for a round, even if the round takes several blocks.
type table struct {
	args  [][]byte
	loans []loan
}

// blocks, smalls and tables are pools of unused buffers. The garbage collector empties them.
var (
	blocks = sync.Pool{New: func() any { return new(block) }}
	smalls = sync.Pool{New: func() any { return new(small) }}
	tables = sync.Pool{New: func() any { return new(table) }}
)

// input has the received bytes. Its memory comes from the pool in blocks. If a block is full and has arguments of
// an incomplete command, it is pinned, and only the unparsed bytes move to a new block. So arguments never move.
type input struct {
	buf      []byte // the data of block, or a larger buffer for a long line
	pos, end int    // buf[pos:end] is received but not parsed; end+slackBytes <= len(buf)

	block  *block   // nil if there is no buffer, or another one
	small  *small   // its buffer, if Compact has replaced the block
	pinned []*block // earlier blocks with arguments of this round;
	free   int      // pinned[:free] belong to complete commands and are freed by the next Buffer
}

// Buffer returns the memory for the next read, which is at least one byte: free room in the input buffer, or in the
// buffer of a large argument. It ends the round: all arguments that Next has returned become invalid, except those
// of OwnedBytes or more.
//
// If the input buffer is full, the unparsed bytes move to its front or to a new block. The buffer only grows for a
// line that is longer than a block. It then doubles, up to little more than the limit for lines.
func (p *Parser) Buffer() []byte {
	if p.fastBulk == 0 {
		p.SetLimits(p.limits)
	}
	p.in.recycle()
	p.resetArgs()
	if p.err != nil { // the error is final: drop all further input
		p.in.pos, p.in.end = 0, 0
	}
	return p.room()
}

// Extend is Buffer for a round that continues, so all its arguments stay valid. Call it when Next needs more input.
// It returns nil if the round has many arguments, or if the next read could take more than most bytes.
func (p *Parser) Extend(most int) []byte {
	if most < blockBytes || p.state == inOwned && most < p.bulk || len(p.args) >= extendedArgs {
		return nil
	}
	return p.room()
}

// room returns the memory for the next read, and moves no argument that is in the table.
func (p *Parser) room() []byte {
	if p.state == inOwned {
		p.growOwned()
		// Read the trailer as well if the allocation has room for it.
		return p.own[len(p.own):min(cap(p.own), p.bulk+2)]
	}
	if p.in.buf == nil {
		p.in.take()
	}
	if p.table == nil && len(p.args) == 0 {
		p.table = tables.Get().(*table)
		p.args = p.table.args
	}
	room := p.in.room(len(p.args) > 0)
	p.foreign = p.foreign || p.in.block == nil || len(p.in.pinned) > 0
	return room
}

// Filled adds the n bytes that the caller has read into the memory from the last Buffer.
func (p *Parser) Filled(n int) {
	if p.state == inOwned {
		if n < 0 || n > min(cap(p.own), p.bulk+2)-len(p.own) {
			panic(fmt.Sprintf("resp: filled %d bytes, room is %d", n, cap(p.own)-len(p.own)))
		}
		p.own = p.own[:len(p.own)+n]
		p.past += n
		p.finishOwned()
		return
	}
	if n < 0 || n > p.in.vacant() {
		panic(fmt.Sprintf("resp: filled %d bytes, room is %d", n, p.in.vacant()))
	}
	p.in.end += n
}

// Compact moves the bytes that Filled has added to a small buffer if they fit, and frees the large one. The caller uses it
// before Next if the commands may take long: each waiting client then occupies 2 KB instead of 32.
func (p *Parser) Compact() {
	in := &p.in
	n := in.end - in.pos
	if in.block == nil || n > smallBytes || p.state != inHeader || len(p.args) > 0 || len(in.pinned) > 0 {
		return
	}
	in.small = smalls.Get().(*small)
	copy(in.small[:], in.buf[in.pos:in.end])
	blocks.Put(in.block)
	in.block, in.buf = nil, in.small[:]
	in.pos, in.end = 0, n
	p.foreign = true
}

// growOwned allocates more memory for the large argument, unless its buffer has room.
func (p *Parser) growOwned() {
	switch {
	case p.own == nil:
		here := p.in.buf[p.in.pos:min(p.in.end, p.in.pos+p.bulk)]
		p.moveOwned(here)
		p.in.pos += len(here)
		p.past += len(here)
	case len(p.own) == cap(p.own):
		p.moveOwned(p.own)
	}
}

// nextOwned returns the size of the next allocation by growOwned.
func (p *Parser) nextOwned() int {
	if p.own == nil {
		return min(p.bulk, max(ownedStep, p.trust))
	}
	return min(p.bulk, 2*len(p.own))
}

// Release returns the buffers to the pool if the parser holds nothing, or an incomplete command of up to
// smallBytes. Such a command moves to a buffer of its size. Otherwise it frees only the blocks of complete commands.
// It ends the round like Buffer. An idle connection then occupies only the memory of the Parser itself.
func (p *Parser) Release() {
	if p.in.buf == nil {
		return
	}
	var half []byte
	if !p.Idle() && p.err == nil {
		if p.in.block == nil && p.in.small == nil || p.state > inBulk || p.Buffered() > smallBytes {
			p.in.recycle()
			return
		}
		half = p.half()
	}
	p.in.free = len(p.in.pinned)
	p.in.recycle()
	p.first = len(p.args)
	p.resetArgs()
	if p.in.block != nil {
		blocks.Put(p.in.block)
	}
	if p.in.small != nil {
		smalls.Put(p.in.small)
	}
	if p.table != nil {
		if len(p.table.loans) > 0 { // those of a command with a protocol error
			p.endLoans()
		}
		if cap(p.args) <= pooledArgs {
			p.table.args = p.args
		}
		tables.Put(p.table)
	}
	p.table, p.args, p.first, p.left, p.own = nil, nil, 0, 0, nil
	p.in = input{pinned: p.in.pinned}
	if cap(p.in.pinned) > keptPins {
		p.in.pinned = nil
	}
	if half != nil {
		p.state, p.past, p.scanned = inHeader, 0, 0
		p.in.buf, p.in.end = half, len(half)-slackBytes
	}
}

// half returns the received part of the incomplete command, encoded again, followed by slackBytes.
func (p *Parser) half() []byte {
	b := make([]byte, 0, p.Buffered()+slackBytes)
	if p.left > 0 {
		args := p.args[p.first:]
		b = AppendArray(b, len(args)+p.left)
		for _, a := range args {
			b = AppendBulk(b, a)
		}
		if p.state == inBulk {
			b = appendNumber(b, '$', int64(p.bulk))
		}
	}
	b = append(b, p.in.buf[p.in.pos:p.in.end]...)
	return b[:len(b)+slackBytes]
}

// resetArgs removes the arguments of complete commands from the table.
func (p *Parser) resetArgs() {
	if p.first == 0 {
		return
	}
	n := copy(p.args, p.args[p.first:])
	if p.foreign {
		clear(p.args[n:])
		if p.HasLoans() {
			p.endLoans()
		}
		p.foreign = n > 0
	}
	p.args = p.args[:n]
	p.first = 0
}

// growArgs makes room for n more arguments. The table doubles, but not beyond the number of arguments that the command
// lacks. Commands that Next has returned keep the old table.
func (p *Parser) growArgs(n int) { p.args = slices.Grow(p.args, max(n, min(p.left, len(p.args)))) }

// Go allocates more than largeObject in multiples of pageBytes.
const largeObject, pageBytes = 32 << 10, 8 << 10

// newOwned returns a buffer with a copy of b and room for n bytes, but at most most. Its capacity is the size that
// the allocator uses for this length.
func newOwned(n, most int, b []byte) []byte {
	if len(b) == n {
		return append([]byte(nil), b...)
	}
	size := max(min(n, most), len(b))
	if size > stepBytes {
		return longCopy(b, size)
	}
	if size > largeObject { // unlike Grow, make leaves new pages untouched, so the unused end need not become resident
		return append(make([]byte, 0, (size+pageBytes-1)/pageBytes*pageBytes), b...)
	}
	own := slices.Grow([]byte(nil), size)
	return append(own, b...)
}

// take gets a block from the pool.
func (in *input) take() {
	in.block = blocks.Get().(*block)
	in.buf = in.block[:]
	in.pos, in.end = 0, 0
}

// recycle returns the pinned blocks of complete commands to the pool.
func (in *input) recycle() {
	if in.free == 0 {
		return
	}
	for _, b := range in.pinned[:in.free] {
		blocks.Put(b)
	}
	n := copy(in.pinned, in.pinned[in.free:])
	clear(in.pinned[n:])
	in.pinned = in.pinned[:n]
	in.free = 0
}

// vacant returns the number of free bytes at the end of the buffer.
func (in *input) vacant() int { return len(in.buf) - slackBytes - in.end }

// room returns the free part of the buffer and makes room if necessary. If live is set, the buffer has arguments of
// the incomplete command, which must not move.
func (in *input) room(live bool) []byte {
	if in.pos == in.end && !live && in.block != nil {
		in.pos, in.end = 0, 0
	}
	if in.vacant() < readBytes || in.block == nil && !live {
		in.makeRoom(live)
	}
	n := len(in.buf) - slackBytes
	return in.buf[in.end:n:n]
}

// makeRoom moves the unparsed bytes to the front of the buffer, or to a new one, so that there is room behind them.
func (in *input) makeRoom(live bool) {
	rest := in.buf[in.pos:in.end]
	old, few := in.block, in.small
	switch fits := len(rest)+readBytes+slackBytes <= blockBytes; {
	case fits && old != nil && !live:
		in.end = copy(in.buf, rest)
		in.pos = 0
		return
	case fits:
		in.take()
	case old == nil && !live && in.vacant() >= readBytes:
		return // the larger buffer is still needed and has room
	default:
		in.block = nil
		in.buf = make([]byte, 2*len(rest)+readBytes)
	}
	in.end = copy(in.buf, rest)
	in.pos, in.small = 0, nil
	switch {
	case few != nil && !live:
		smalls.Put(few)
	case old == nil: // leave the old buffer to the garbage collector
	case live:
		in.pinned = append(in.pinned, old)
	default:
		blocks.Put(old)
	}
}

func (in *input) memory() int {
	return len(in.buf) + len(in.pinned)*blockBytes
}

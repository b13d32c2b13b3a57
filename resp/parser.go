package resp

import "bytes"

// Parser converts the input of one client to commands. It owns the input buffer, and the caller reads into the
// slice that Buffer returns. The zero value is ready to use. A Parser is not safe for concurrent use.
//
// In each round the caller calls Buffer, reads, calls Filled, and then calls Next until it returns nothing. The
// parser keeps an incomplete command and continues where it stopped. It examines each byte once, however the input
// is divided; only after Release it parses up to smallBytes again. Next allocates memory only for arguments of
// OwnedBytes or more, and while its tables grow to the size of the largest round.
type Parser struct {
	Recycler Recycler // provides the buffers of large arguments: see Return. It may be nil

	in input // bytes received

	table *table   // the pooled table that args belongs to
	args  [][]byte // arguments of this round; args[first:] belong to the incomplete command
	first int      // index of the first argument of the incomplete command
	left  int      // number of arguments that it still lacks; 0: no incomplete command

	state   argState
	bulk    int    // inBulk, inOwned: announced length of the argument
	own     []byte // inOwned: the received part of the argument
	trust   int    // length of the longest large argument so far, up to trustMax; the next one gets as much memory at once
	skip    int    // inTrailer: number of bytes after the argument that are still to be skipped
	scanned int    // number of bytes from in.pos on that contain no line end
	past    int    // number of parsed bytes of the incomplete command, those in own included

	limits Limits
	// The fast path takes arguments that are shorter than fastBulk, which is derived from limits. It is 0 until the first Buffer.
	fastBulk uint
	foreign  bool // args may refer to memory outside the pooled blocks: clear them after use, so that it can be freed
	err      *ProtocolError
}

// argState says which part of the incomplete command comes next.
type argState uint8

const (
	inHeader  argState = iota // `$3\r\n`
	inBulk                    // the argument and the two bytes after it, in the input buffer
	inOwned                   // a large argument, which is read directly into own
	inTrailer                 // the two bytes after a large argument
)

// SetLimits sets the limits for the next line and all later ones. It may be called between any two calls of Next.
// So AUTH can lift the limits for the commands that follow it in a pipeline.
func (p *Parser) SetLimits(l Limits) {
	p.limits = l.withDefaults()
	p.fastBulk = uint(min(OwnedBytes-1, p.limits.MaxBulk)) + 1
	if l.Unauthenticated {
		p.fastBulk = 1 // the slow path checks the total length of the command; only empty arguments cannot exceed it
	}
}

// Next returns the next complete command. If it returns no arguments and no error, the parser needs more input.
// Commands without arguments (`*0`, `*-1`, empty lines) are skipped.
//
// The arguments alias the input buffer. All arguments of a round are valid until the next Buffer or Release. An
// argument of OwnedBytes or more may be kept for good. The caller may change the bytes of an argument, but must not
// append to it.
//
// An error is always a *ProtocolError. It is final: every later call returns it again.
func (p *Parser) Next() ([][]byte, error) {
	if p.left == 0 {
		// The fast path of begin: `*3\r\n`.
		b, i := p.in.buf, p.in.pos
		if i+4 <= p.in.end && b[i] == '*' && b[i+2] == '\r' && uint(b[i+1]-'1') < 9 && p.err == nil {
			p.left = int(b[i+1] - '0')
			p.in.pos = i + 4
			p.past, p.scanned = 4, 0
		} else if !p.begin() {
			return nil, p.failure()
		}
	}
	if !p.collect() {
		return nil, p.failure()
	}
	args := p.args[p.first:len(p.args):len(p.args)]
	p.first = len(p.args)
	p.past = 0
	p.in.free = len(p.in.pinned)
	return args, nil
}

// failure returns err as an interface, which is nil if there was no error.
func (p *Parser) failure() error {
	if p.err == nil {
		return nil
	}
	return p.err
}

// begin reads the header of the next command, or a complete inline command. It returns false if it needs more
// input, or after an error.
func (p *Parser) begin() bool {
	for p.err == nil && p.in.pos < p.in.end {
		if p.in.buf[p.in.pos] != '*' {
			if !p.inline() {
				return false
			}
			if len(p.args) > p.first {
				return true
			}
			continue
		}
		line, ok := p.number(errMultibulkLineTooBig)
		if !ok {
			return false
		}
		n, ok := ParseInt(line[1:])
		if !ok {
			return p.fail(errMultibulkLength)
		}
		if err := p.limits.multibulk(n); err != nil {
			return p.fail(err)
		}
		if n > 0 {
			p.left = int(n)
			p.past = len(line) + 2
			return true
		}
	}
	return false
}

// collectStep limits how much the table of arguments grows at a time. So its size follows the received bytes, not
// the announced number of arguments.
const collectStep = 64

// collect parses arguments until the command is complete. It has the hot loop, which takes about 5 ns for an
// argument that is completely in the buffer, and allocates nothing.
func (p *Parser) collect() bool {
	if p.state != inHeader && !p.argument() {
		return false
	}
	for p.left > 0 {
		k := len(p.args)
		room := min(p.left, collectStep)
		if cap(p.args)-k < room {
			p.growArgs(room)
		}
		args := p.args[:k+room]
		b, i, j := p.in.buf, p.in.pos, k
		for ; j < len(args); j++ {
			// Match `$`, one to five digits and `\r`. There are slackBytes behind end, so these reads stay within
			// the buffer. If they go beyond end, the check of the argument's end fails.
			if i < 0 || i >= len(b)-slackBytes { // in this form, it spares the compiler's checks
				break
			}
			n := uint(b[i+1]) - '0'
			if b[i] != '$' || n > 9 {
				break
			}
			s := i + 2
			if c := b[s]; c != '\r' {
				if n == 0 { // a leading zero
					break
				}
				d := uint(c) - '0'
				for s++; d <= 9 && s < i+6 && b[s] != '\r'; s++ {
					n = n*10 + d
					d = uint(b[s]) - '0'
				}
				if d > 9 || b[s] != '\r' {
					break
				}
				n = n*10 + d
			}
			s += 2
			if n >= p.fastBulk || s+int(n)+2 > p.in.end {
				break
			}
			e := s + int(n)
			args[j] = b[s:e:e]
			i = e + 2
		}
		p.args = p.args[:j]
		p.left -= j - k
		p.past += i - p.in.pos
		p.in.pos = i
		if j > k {
			p.scanned = 0
		}
		if j < len(args) && !p.argument() {
			return false
		}
	}
	return true
}

// argument parses one argument step by step, with all checks. It returns false if it needs more input, or after an
// error.
func (p *Parser) argument() bool {
	if p.state == inHeader && !p.header() {
		return false
	}
	in := &p.in
	switch p.state {
	case inBulk:
		if in.end-in.pos < p.bulk+2 {
			return false
		}
		e := in.pos + p.bulk
		p.args = append(p.args, in.buf[in.pos:e:e])
		in.pos = e + 2
		p.past += p.bulk + 2
	case inOwned:
		return false
	case inTrailer:
		n := min(p.skip, in.end-in.pos)
		in.pos += n
		p.skip -= n
		p.past += n
		if p.skip > 0 {
			return false
		}
	}
	p.state = inHeader
	p.left--
	return true
}

// header reads the line `$3\r\n` and decides where the argument is stored.
func (p *Parser) header() bool {
	line, ok := p.number(errBulkLineTooBig)
	if !ok {
		return false
	}
	if line[0] != '$' {
		return p.fail(errExpectedBulk(line[0]))
	}
	n, ok := ParseInt(line[1:])
	if !ok {
		return p.fail(errBulkLength)
	}
	if err := p.limits.bulk(n, p.past); err != nil {
		return p.fail(err)
	}
	p.past += len(line) + 2
	p.bulk = int(n)
	if p.bulk < OwnedBytes {
		p.state = inBulk
		return true
	}
	p.state = inOwned
	if p.in.end-p.in.pos >= p.bulk { // the argument is complete; otherwise Buffer allocates its memory
		p.growOwned()
		p.finishOwned()
	}
	return true
}

// finishOwned adds a complete large argument to the table. Bytes that were read after it belong to its trailer.
func (p *Parser) finishOwned() {
	if len(p.own) < p.bulk {
		return
	}
	p.skip = 2 - (len(p.own) - p.bulk)
	p.args = append(p.args, p.own[:p.bulk:p.bulk])
	p.own = nil
	p.trust = max(p.trust, min(p.bulk, trustMax))
	p.state = inTrailer
	p.foreign = true
}

// number returns the line at in.pos without its end, and moves in.pos past it. The line has a number. It ends with
// a carriage return and one more byte, which is not checked. tooLong is the error if the line exceeds the limit.
func (p *Parser) number(tooLong *ProtocolError) ([]byte, bool) {
	in := &p.in
	most := p.limits.maxNumber()
	stop := min(in.end, in.pos+most+1)
	p.scanned = min(p.scanned, stop-in.pos) // the limit may be lower than when they were scanned
	n := bytes.IndexByte(in.buf[in.pos+p.scanned:stop], '\r')
	if n < 0 {
		p.scanned = stop - in.pos
		if p.scanned > most {
			p.fail(tooLong)
		}
		return nil, false
	}
	n += p.scanned
	p.scanned = n
	if in.pos+n+2 > in.end {
		return nil, false
	}
	line := in.buf[in.pos : in.pos+n]
	in.pos += n + 2
	p.scanned = 0
	if n == 0 { // an empty line instead of a `$`: return the carriage return for the error text
		line = in.buf[in.pos-2 : in.pos-1]
	}
	return line, true
}

// fail stores the final error and drops the incomplete command.
func (p *Parser) fail(err *ProtocolError) bool {
	p.err = err
	p.left, p.past = 0, 0
	p.state = inHeader
	p.args = p.args[:p.first]
	return false
}

// Idle reports whether the parser holds no input: no unparsed bytes and no incomplete command.
func (p *Parser) Idle() bool {
	return p.left == 0 && p.in.pos == p.in.end
}

// Buffered returns the number of input bytes that the parser holds: unparsed bytes and the received part of an
// incomplete command. CLIENT LIST shows it as qbuf.
func (p *Parser) Buffered() int {
	return p.past + p.in.end - p.in.pos
}

// Free returns the number of free bytes in the input buffers.
func (p *Parser) Free() int { return max(0, p.in.memory()+cap(p.own)-p.Buffered()) }

// sliceBytes is the memory of an argument in the table.
const sliceBytes = 24

// Table returns the memory of the received arguments of an incomplete command in the table. Empty arguments take four
// times as much memory there as in the input.
func (p *Parser) Table() int { return (len(p.args) - p.first) * sliceBytes }

// Memory returns the memory of all buffers for input, used or free.
func (p *Parser) Memory() int {
	return p.in.memory() + cap(p.own) + cap(p.args)*sliceBytes + p.ownedBytes()
}

// Reserved returns the memory that is reserved for the rest of a large argument, or that the next Buffer will
// allocate for it. Buffered does not include it.
func (p *Parser) Reserved() int {
	if p.state != inOwned || len(p.own) < cap(p.own) {
		return cap(p.own) - len(p.own)
	}
	return p.nextOwned()
}

// ownedBytes returns the total length of the large arguments of the incomplete command.
func (p *Parser) ownedBytes() int {
	if p.left == 0 || !p.foreign {
		return 0
	}
	n := 0
	for _, a := range p.args[p.first:] {
		if len(a) >= OwnedBytes {
			n += len(a)
		}
	}
	return n
}

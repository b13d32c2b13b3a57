package resp

// ShelvedBytes is the maximum amount of buffered input for which Shelve frees the buffers.
const ShelvedBytes = smallBytes

const (
	// optionArgs is how many remaining arguments Expected may ignore, because they are probably short options, as in
	// SET.
	optionArgs = 6

	// maxGuessedBytes caps the part of Expected's result that is extrapolated instead of read from a length header.
	maxGuessedBytes = 1 << 20
)

// Expected estimates the total length of the incomplete command, after Next has asked for more input. If many arguments
// are still to come, it assumes that they are similar in size to the earlier ones.
func (p *Parser) Expected() int {
	known := p.Buffered()
	if p.state == inBulk || p.state == inOwned {
		known = p.past - len(p.own) + p.bulk
	}
	if later := p.left - 1; later > optionArgs {
		average := known / (len(p.args) - p.first + 1)
		known += int(min(int64(average)*int64(later), maxGuessedBytes))
	}
	return known
}

// Shelve is like Release, but for a caller that will not read for a while. With up to ShelvedBytes of input, it frees
// the buffers even if that input ends with the start of a large argument.
func (p *Parser) Shelve() {
	if p.state == inOwned && p.own == nil && p.in.block != nil && p.Buffered() <= ShelvedBytes {
		p.state = inBulk // the bytes are still in the block, and Release makes the parser read the header again
	}
	p.Release()
}

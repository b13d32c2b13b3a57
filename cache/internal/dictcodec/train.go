package dictcodec

import (
	"cmp"
	"maps"
	"math/bits"
	"slices"
)

// Train returns a dictionary for values like the samples. Its text has at most size bytes, for which the samples should
// have 16 times as many. Train calls pause after about every 0.2 ms of work; it may be nil.
func Train(samples [][]byte, size int, pause func()) *Dictionary {
	t := trainer{pause: pause}
	forText, forCodes := divide(samples)
	return t.complete(t.selectPieces(forText, min(size, MaxText-2*mostPhrases)-byteSymbols), forCodes)
}

// Shortened returns a dictionary with the first size bytes of the text, which are the most useful ones. It needs the
// samples that Train has had.
func (d *Dictionary) Shortened(samples [][]byte, size int, pause func()) *Dictionary {
	t := trainer{pause: pause}
	_, forCodes := divide(samples)
	return t.complete(d.searched[byteSymbols:min(size, len(d.searched))], forCodes)
}

// divide sets samples aside for the codes, because one that is in the text matches far better than later values will.
func divide(samples [][]byte) (forText, forCodes [][]byte) {
	return samples[:len(samples)*3/4], samples[len(samples)*3/4:]
}

// complete returns the dictionary for the pieces of a text.
func (t *trainer) complete(pieces []byte, forCodes [][]byte) *Dictionary {
	d := newDictionary(pieces)
	t.choosePhrases(d, forCodes)
	t.counts = make([]int, len(d.symbols))
	for _, sample := range forCodes {
		t.encode(d, sample, 2*len(sample))
		t.did(len(sample))
	}
	d.assignCodes(t.codeLengths())
	return d
}

type trainer struct {
	Encoder
	pause func()
	work  int // bytes since the last pause
}

const pauseWork = 24 << 10

func (t *trainer) did(work int) {
	if t.work += work; t.work >= pauseWork && t.pause != nil {
		t.pause()
		t.work = 0
	}
}

const (
	pieceBytes = 256
	gramBits   = 18 // of the hash by which 8 bytes of the samples are counted
)

// grams rates each 8 bytes of the samples by the number of further samples that contain them.
type grams struct {
	all    []byte   // the samples, and 8 bytes
	worth  []uint16 // by slot
	inside []uint16 // by slot: how often the piece that is being rated has the gram
}

func (g *grams) slot(at int) uint64 { return hash(load(g.all, at)) >> (64 - gramBits) }

// selectPieces follows Liao, Petri, Moffat and Wirth, "Effective Construction of Relative Lempel-Ziv Dictionaries", WWW
// 2016. It takes the best piece of each stretch of the samples, and the grams of that piece then count no more.
func (t *trainer) selectPieces(samples [][]byte, size int) (pieces []byte) {
	g := t.countGrams(samples)
	end := len(g.all) - 8
	stretch := max(2*end/max(size/pieceBytes, 1), 2*pieceBytes) // two passes fill the text
	for from := 0; len(pieces)+pieceBytes <= min(size, end); from = (from + stretch) % end {
		at := g.bestPiece(from, min(from+stretch, end))
		for i := at; i <= at+pieceBytes-8; i++ {
			g.worth[g.slot(i)] = 0
		}
		pieces = append(pieces, g.all[at:at+pieceBytes]...)
		t.did(stretch)
	}
	return pieces
}

func (t *trainer) countGrams(samples [][]byte) *grams {
	g := &grams{all: slices.Concat(append(slices.Clip(samples), make([]byte, 8))...)}
	g.worth, g.inside = make([]uint16, 1<<gramBits), make([]uint16, 1<<gramBits)
	lastIn, at := g.inside, 0 // the number of the last sample with the gram, from 1
	for i, sample := range samples {
		for range sample {
			if slot := g.slot(at); lastIn[slot] != uint16(i+1) {
				g.worth[slot] += min(lastIn[slot], 1)
				lastIn[slot] = uint16(i + 1)
			}
			at++
		}
		t.did(len(sample))
	}
	clear(g.inside)
	return g
}

// bestPiece returns the position of the piece in a stretch whose different grams are worth most.
func (g *grams) bestPiece(from, to int) (at int) {
	best, sum := -1, 0
	for i := from; i < to+pieceBytes; i++ { // it goes on until the piece is empty, so that inside is zero again
		if leaving := i - pieceBytes; leaving >= from {
			slot := g.slot(leaving)
			if g.inside[slot]--; g.inside[slot] == 0 {
				sum -= int(g.worth[slot])
			}
		}
		if i >= to {
			continue
		}
		slot := g.slot(i)
		if g.inside[slot]++; g.inside[slot] == 1 {
			sum += int(g.worth[slot])
		}
		if sum > best {
			best, at = sum, max(i+1-pieceBytes, 0)
		}
	}
	return at
}

// A symbol of its own saves a match about three times as many bits as a pair.
const (
	pairGain  = 1
	matchGain = 3
	leastGain = 2 * matchGain
)

// choosePhrases gives symbols to the most frequent matches and pairs of bytes.
func (t *trainer) choosePhrases(d *Dictionary, samples [][]byte) {
	gains := map[phrase]int{}
	for _, sample := range samples {
		for at := 0; at < len(sample); {
			m := t.find(d, sample, at)
			for ; at+1 < m.at; at += 2 {
				gains[pairOf(sample[at:])] += pairGain
			}
			if at = m.at + m.length; m.length > 0 && m.mayBePhrase() {
				gains[phraseOf(m.from, m.length)] += matchGain
			}
		}
		t.did(2 * len(sample))
	}
	maps.DeleteFunc(gains, func(_ phrase, gain int) bool { return gain < leastGain })
	byGain := func(a, b phrase) int {
		t.did(8)
		return cmp.Or(gains[b]-gains[a], cmp.Compare(a, b))
	}
	for _, p := range slices.SortedFunc(maps.Keys(gains), byGain) {
		if slot := &d.phrases[p.slot()]; *slot == 0 && len(d.symbols) < firstPhrase+mostPhrases {
			*slot, d.symbols = uint16(len(d.symbols)), append(d.symbols, symbol{phrase: p})
		}
	}
}

// codeLengths returns the bits for each symbol. A code takes a share of the decoder's table, which doubles with each
// bit that it loses. All begin with one entry, and the one that gains most for its share doubles until none is free.
func (t *trainer) codeLengths() (lengths []uint8) {
	// The 1 spreads the table evenly over symbols that no sample has.
	gain := func(s int) uint64 { return 8*uint64(t.counts[s]) + 1 }
	// A doubling halves the gain. So among the gains of one magnitude, the symbols always have the same order.
	digits := func(s int) uint64 { return gain(s) << bits.LeadingZeros64(gain(s)) }
	order := make([]int, len(t.counts))
	for s := range order {
		order[s] = s
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Or(cmp.Compare(digits(b), digits(a)), a-b) })
	lengths = slices.Repeat([]uint8{codeBits}, len(order))
	free := 1<<codeBits - len(order)
	for magnitude := 64; free > 0; magnitude-- { // the smallest share divides all others, so it always fits
		for _, s := range order {
			if share := 1 << (codeBits - lengths[s]); bits.Len64(gain(s)) >= magnitude && share <= free {
				free -= share
				lengths[s]--
			}
		}
	}
	t.did(pauseWork)
	return lengths
}

// assignCodes completes the dictionary. The shortest codes come first, so that each share of the table is aligned.
func (d *Dictionary) assignCodes(lengths []uint8) {
	at := 0
	for length := uint8(1); length <= codeBits; length++ {
		share := 1 << (codeBits - length)
		for s := range lengths {
			if lengths[s] == length {
				d.symbols[s].code, d.symbols[s].bits = uint16(at/share), length
				at += copy(d.steps[at:], slices.Repeat([]step{d.addStep(s)}, share))
			}
		}
	}
	d.text = append(d.text, make([]byte, Slack)...)
}

// addStep returns the step for a symbol. It appends the bytes of a pair to the text.
func (d *Dictionary) addStep(number int) step {
	s := d.symbols[number]
	position, length, width, flag := s.phrase.position(), s.phrase.length(), uint8(0), uint8(0)
	switch {
	case number < byteSymbols:
		position, length = number, 1
	case number < firstPhrase:
		source := (number - byteSymbols) / lengthSymbols
		length, width = (number-byteSymbols)%lengthSymbols+shortestMatch, d.widths[source]
		if length > shortMatch {
			length += longLength - (shortMatch + 2)
		}
		if source > 0 {
			flag = repeats
		}
	case length == 2:
		position, d.text = len(d.text), append(d.text, byte(position>>8), byte(position))
	}
	return step{bits: flag | (s.bits + width), length: uint8(length), offset: uint16(position - int(s.code)<<width)}
}

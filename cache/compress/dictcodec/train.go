package dictcodec

import (
	"cmp"
	"maps"
	"math/bits"
	"slices"
)

// Train returns a dictionary for values like the samples. Its text (the content that matches copy from) is at most size
// bytes long, plus about 2 KB for byte pairs and padding. The samples should total 16 times size. Train calls pause,
// which may be nil, after about every 0.2 ms of work.
func Train(samples [][]byte, size int, pause func()) *Dictionary {
	t := trainer{pause: pause}
	forText, forCodes := divide(samples)
	return t.complete(t.selectPieces(forText, min(size, MaxText-2*maxPhrases)-byteSymbols), forCodes)
}

// Shortened returns a dictionary that uses only the first size bytes of d's text, which are the most useful. samples
// must be the ones that were passed to Train.
func (d *Dictionary) Shortened(samples [][]byte, size int, pause func()) *Dictionary {
	t := trainer{pause: pause}
	_, forCodes := divide(samples)
	return t.complete(d.searched[byteSymbols:min(size, len(d.searched))], forCodes)
}

// divide holds back a quarter of the samples for choosing the codes, because a sample that is in the text matches far
// better than future values will.
func divide(samples [][]byte) (forText, forCodes [][]byte) {
	return samples[:len(samples)*3/4], samples[len(samples)*3/4:]
}

// complete builds a dictionary whose text consists of pieces.
func (t *trainer) complete(pieces []byte, forCodes [][]byte) *Dictionary {
	d := newDictionary(pieces)
	t.choosePhrases(d, forCodes)
	t.counts = make([]int, len(d.symbols))
	for _, sample := range forCodes {
		t.encode(d, sample, 2*len(sample))
		t.addWork(len(sample))
	}
	d.assignCodes(t.codeLengths())
	return d
}

type trainer struct {
	Encoder
	pause func()
	work  int // work since the last pause, roughly in bytes processed
}

const pauseWork = 24 << 10

func (t *trainer) addWork(work int) {
	if t.work += work; t.work >= pauseWork && t.pause != nil {
		t.pause()
		t.work = 0
	}
}

const (
	pieceBytes = 256
	gramBits   = 18 // width of the hash used to count 8-byte substrings
)

// grams scores each 8-byte substring (gram) of the samples by the number of other samples that contain it.
type grams struct {
	all      []byte   // the concatenated samples, plus 8 bytes of padding
	scores   []uint16 // each gram's score, by hash slot
	inWindow []uint16 // each gram's occurrences in the piece being scored, by hash slot
}

func (g *grams) slot(at int) uint64 { return hash(load(g.all, at)) >> (64 - gramBits) }

// selectPieces takes the best piece from each stretch of the samples, and then zeroes the scores of that piece's grams.
// It follows Liao, Petri, Moffat and Wirth, "Effective Construction of Relative Lempel-Ziv Dictionaries", WWW 2016.
func (t *trainer) selectPieces(samples [][]byte, size int) (pieces []byte) {
	g := t.countGrams(samples)
	end := len(g.all) - 8
	// A stretch is sized so that two passes over the samples fill the text.
	stretch := max(2*end/max(size/pieceBytes, 1), 2*pieceBytes)
	for from := 0; len(pieces)+pieceBytes <= min(size, end); from = (from + stretch) % end {
		at := g.bestPiece(from, min(from+stretch, end))
		for i := at; i <= at+pieceBytes-8; i++ {
			g.scores[g.slot(i)] = 0
		}
		pieces = append(pieces, g.all[at:at+pieceBytes]...)
		t.addWork(stretch)
	}
	return pieces
}

func (t *trainer) countGrams(samples [][]byte) *grams {
	g := &grams{all: slices.Concat(append(slices.Clip(samples), make([]byte, 8))...)}
	g.scores, g.inWindow = make([]uint16, 1<<gramBits), make([]uint16, 1<<gramBits)
	lastIn, at := g.inWindow, 0 // the last sample that contained each gram, numbered from 1
	for i, sample := range samples {
		for range sample {
			if slot := g.slot(at); lastIn[slot] != uint16(i+1) {
				g.scores[slot] += min(lastIn[slot], 1)
				lastIn[slot] = uint16(i + 1)
			}
			at++
		}
		t.addWork(len(sample))
	}
	clear(g.inWindow)
	return g
}

// bestPiece returns the position of the piece in a stretch whose distinct grams have the highest total score.
func (g *grams) bestPiece(from, to int) (at int) {
	best, sum := -1, 0
	// Slide until the window is empty, which resets g.inWindow to zero.
	for i := from; i < to+pieceBytes; i++ {
		if leaving := i - pieceBytes; leaving >= from {
			slot := g.slot(leaving)
			if g.inWindow[slot]--; g.inWindow[slot] == 0 {
				sum -= int(g.scores[slot])
			}
		}
		if i >= to {
			continue
		}
		slot := g.slot(i)
		if g.inWindow[slot]++; g.inWindow[slot] == 1 {
			sum += int(g.scores[slot])
		}
		if sum > best {
			best, at = sum, max(i+1-pieceBytes, 0)
		}
	}
	return at
}

// Giving a match its own symbol saves about three times as many bits as doing so for a pair of bytes.
const (
	pairGain  = 1
	matchGain = 3
	minGain   = 2 * matchGain
)

// choosePhrases assigns symbols to the most frequent matches and byte pairs.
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
		t.addWork(2 * len(sample))
	}
	maps.DeleteFunc(gains, func(_ phrase, gain int) bool { return gain < minGain })
	byGain := func(a, b phrase) int {
		t.addWork(8)
		return cmp.Or(gains[b]-gains[a], cmp.Compare(a, b))
	}
	for _, p := range slices.SortedFunc(maps.Keys(gains), byGain) {
		if slot := &d.phrases[p.slot()]; *slot == 0 && len(d.symbols) < firstPhrase+maxPhrases {
			*slot, d.symbols = uint16(len(d.symbols)), append(d.symbols, symbol{phrase: p})
		}
	}
}

// codeLengths returns the code length for each symbol. A code occupies a share of the decoding table, and shortening it
// by one bit doubles that share. Every code starts with one table entry. The code with the most gain per entry is then
// shortened, repeatedly, until no entry is free.
func (t *trainer) codeLengths() (lengths []uint8) {
	// Adding 1 spreads the table evenly over the symbols that no sample contains.
	gain := func(s int) uint64 { return 8*uint64(t.counts[s]) + 1 }
	// Shortening a code halves its gain per entry, which doesn't change the digits after the leading zeros. A single
	// sort by those digits therefore gives the right order at every magnitude in the loop below.
	digits := func(s int) uint64 { return gain(s) << bits.LeadingZeros64(gain(s)) }
	order := make([]int, len(t.counts))
	for s := range order {
		order[s] = s
	}
	slices.SortFunc(order, func(a, b int) int { return cmp.Or(cmp.Compare(digits(b), digits(a)), a-b) })
	lengths = slices.Repeat([]uint8{codeBits}, len(order))
	free := 1<<codeBits - len(order)
	// The loop ends because free is always a multiple of the smallest share, so that share can always double.
	for magnitude := 64; free > 0; magnitude-- {
		for _, s := range order {
			if share := 1 << (codeBits - lengths[s]); bits.Len64(gain(s)) >= magnitude && share <= free {
				free -= share
				lengths[s]--
			}
		}
	}
	t.addWork(pauseWork)
	return lengths
}

// assignCodes finishes the dictionary. It assigns the shortest codes first, so that each code's share of the table is
// aligned.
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

// addStep returns the decoding step for a symbol. For a byte pair, it also appends the bytes to the text.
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

package entry

import (
	"bytes"
	"crypto/sha256"
	"slices"

	"duva/cache"
	"duva/cache/script"
	"duva/resp"
)

const (
	// If either limit is exceeded, Texts evicts the least recently used scripts. It always keeps the newest one. These
	// two limits determine which entries every replica skips (see Texts.Apply), so changing them requires a new feature
	// level.
	maxTexts          = 512
	maxTotalTextBytes = 4 << 20

	maxListedTexts = 64              // per entry; further scripts are inlined in their calls
	minListedBytes = 2 * sha256.Size // shorter scripts are inlined, so a script can't be mistaken for a digest
	maxListedBytes = script.MaxLibraryBytes
)

// listedMark starts the first argument of a call whose script is in the TEXTS record. No other first argument can start
// with this byte.
//
//	+---+-------------------------+=====================+
//	| 1 | index in the record (1) | script.LoggedWithoutSource |
//	+---+-------------------------+=====================+
const listedMark = 1

// Texts is a log's LRU cache of script and library sources, which its entries may refer to by digest. It is replicated
// state: only entries change it, and snapshots include it. The zero value is empty.
type Texts struct {
	all   []*script.Source // least recently used first
	bytes int
}

// All returns the sources in LRU order, so that calling Add on each restores the cache. The slice is valid until the
// next change.
func (t *Texts) All() []*script.Source { return t.all }

// Clone returns a copy.
func (t *Texts) Clone() Texts { return Texts{slices.Clone(t.all), t.bytes} }

// Add inserts s if necessary, and marks it as the most recently used.
func (t *Texts) Add(s *script.Source) {
	if i := t.find(s.Sum); i >= 0 {
		t.all = append(slices.Delete(t.all, i, i+1), s)
		return
	}
	t.all, t.bytes = append(t.all, s), t.bytes+len(s.Text())
	for len(t.all) > maxTexts || t.bytes > maxTotalTextBytes && len(t.all) > 1 {
		t.bytes -= len(t.all[0].Text())
		t.all = slices.Delete(t.all, 0, 1)
	}
}

// find returns the index of the source with the given digest, or -1.
func (t *Texts) find(sum [sha256.Size]byte) int {
	i := len(t.all) - 1
	for i >= 0 && t.all[i].Sum != sum {
		i--
	}
	return i
}

// Apply updates the cache from an entry's TEXTS record, and returns the record's sources for Reader.Listed, reusing
// buf. If the record refers to a source that is not cached, the entry is void: the cache is unchanged, and none of the
// entry's commands may run.
func (t *Texts) Apply(data []byte, buf []*script.Source) (listed []*script.Source, void bool) {
	_, commands := cutHeader(data[PrefixBytes:])
	_, commands = cutTiming(commands)
	if !beginsWithTexts(commands) {
		return buf[:0], false
	}
	var words [1 + maxListedTexts][]byte
	args, _, _ := resp.CutCommand(words[:0], commands) // the Reader reports damage
	listed = buf[:0]
	for _, arg := range args[min(1, len(args)):] {
		if len(arg) != sha256.Size {
			listed = append(listed, script.NewSource(arg))
			continue
		}
		i := t.find([sha256.Size]byte(arg))
		if i < 0 {
			return listed, true
		}
		listed = append(listed, t.all[i])
	}
	for _, s := range listed {
		t.Add(s)
	}
	return listed, false
}

func beginsWithTexts(commands []byte) bool {
	return bytes.HasPrefix(commands[bytes.IndexByte(commands, '$')+1:], []byte("5\r\ntexts\r\n"))
}

// listing is the part of a Writer that builds the TEXTS record.
type listing struct {
	measured []*script.Source
	listed   []*script.Source // the measured scripts that the entry uses
	firsts   []byte           // buffer for the first arguments of calls
}

// measureText makes c's script a candidate for the TEXTS record if possible, and returns the most bytes that this adds
// to the entry.
func (w *Writer) measureText(c *cache.Call) int {
	const framing = 32 // RESP overhead for the argument and the record
	s := script.SourceOf(c)
	if s == nil || w.Known == nil || len(w.measured) == maxListedTexts || slices.Contains(w.measured, s) {
		return 0
	}
	length := len(s.Text())
	if length < minListedBytes || length > maxListedBytes {
		return 0
	}
	w.measured = append(w.measured, s)
	if w.Known.find(s.Sum) >= 0 {
		length = sha256.Size
	}
	return framing + length
}

// List declares that the next entry will contain c. Call it after Measure and before Start. It reports whether it added
// a script that is referenced only by digest, in which case the entry could turn out to be void.
func (w *Writer) List(c *cache.Call) (byDigest bool) {
	s := script.SourceOf(c)
	if !slices.Contains(w.measured, s) || slices.Contains(w.listed, s) {
		return false
	}
	w.listed = append(w.listed, s)
	return w.Known.find(s.Sum) >= 0
}

var textsName = []byte(textsRow.Name)

// appendTexts appends the TEXTS record, if the entry needs one.
func (w *Writer) appendTexts(data []byte) []byte {
	if len(w.listed) == 0 {
		return data
	}
	w.args = append(w.args[:0], textsName)
	for _, s := range w.listed {
		if w.Known.find(s.Sum) >= 0 {
			w.args = append(w.args, s.Sum[:])
		} else {
			w.args = append(w.args, []byte(s.Text()))
		}
	}
	return resp.AppendCommand(data, w.args...)
}

// firstOf returns the first argument for the script call c, in an entry whose TEXTS record holds texts. The result is
// valid until reset.
func (l *listing) firstOf(c *cache.Call, texts []*script.Source) []byte {
	place := slices.Index(texts, script.SourceOf(c))
	if place < 0 {
		return script.Logged(c)
	}
	from := len(l.firsts)
	l.firsts = append(append(l.firsts, listedMark, byte(place)), script.LoggedWithoutSource(c)...)
	return l.firsts[from:]
}

func (l *listing) reset() {
	const keptBytes = 16 << 10
	clear(l.measured)
	clear(l.listed)
	l.measured, l.listed, l.firsts = l.measured[:0], l.listed[:0], l.firsts[:0]
	if cap(l.firsts) > keptBytes {
		l.firsts = nil
	}
}

// bind points a script call at its source, if that is in the TEXTS record. It reports whether the call is valid.
func (r *Reader) bind(c *cache.Call) bool {
	first := c.Args[1]
	if len(first) < 2 || first[0] != listedMark {
		return true
	}
	if int(first[1]) >= len(r.Listed) {
		return false
	}
	c.Cmd, c.Args[1] = r.Listed[first[1]].Row(c.Cmd), first[2:]
	return true
}

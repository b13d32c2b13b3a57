package entry

import (
	"bytes"
	"crypto/sha256"
	"slices"

	"duva/cache"
	"duva/cache/script"
	"duva/resp"
)

// These limits decide which entries are void, so a change needs a new level.
const (
	// Beyond one of these, Texts forgets those that were used least recently. It always keeps the last one.
	keptTexts     = 512
	keptTextBytes = 4 << 20

	listedTexts  = 64              // in one entry; further ones are in their calls
	shortestText = 2 * sha256.Size // shorter ones are in their calls, so no text has the length of a digest
	longestText  = script.MaxLibraryBytes
)

// listedMark begins the first argument of a call whose text is in the record TEXTS. No other one can begin with it.
//
//	+---+-------------------------+=====================+
//	| 1 | place in the record (1) | script.LoggedBeside |
//	+---+-------------------------+=====================+
const listedMark = 1

// Texts are the scripts and libraries that the entries of a log may name by digest. They are replicated state: only
// entries change them, and snapshots contain them. The zero value is empty.
type Texts struct {
	all   []*script.Source // in the order of their last use
	bytes int
}

// All returns the texts in the order in which Add restores them. It is valid until the next change.
func (t *Texts) All() []*script.Source { return t.all }

// Clone returns a copy.
func (t *Texts) Clone() Texts { return Texts{slices.Clone(t.all), t.bytes} }

// Add makes a text the one that was used last.
func (t *Texts) Add(s *script.Source) {
	if i := t.find(s.Sum); i >= 0 {
		t.all = append(slices.Delete(t.all, i, i+1), s)
		return
	}
	t.all, t.bytes = append(t.all, s), t.bytes+len(s.Text())
	for len(t.all) > keptTexts || t.bytes > keptTextBytes && len(t.all) > 1 {
		t.bytes -= len(t.all[0].Text())
		t.all = slices.Delete(t.all, 0, 1)
	}
}

// find returns the place of a text, or -1.
func (t *Texts) find(sum [sha256.Size]byte) int {
	i := len(t.all) - 1
	for i >= 0 && t.all[i].Sum != sum {
		i--
	}
	return i
}

// Apply applies the record TEXTS of an entry, and returns its texts for Reader.Listed in the memory of room. If one is
// missing, the entry is void: nothing has changed, and none of its commands may run.
func (t *Texts) Apply(data []byte, room []*script.Source) (listed []*script.Source, void bool) {
	_, commands := cutTerms(data[HeaderBytes:])
	_, commands = cutTiming(commands)
	if !beginsWithTexts(commands) {
		return room[:0], false
	}
	var words [1 + listedTexts][]byte
	args, _, _ := resp.CutCommand(words[:0], commands) // the Reader reports damage
	listed = room[:0]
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

// listing is the part of a Writer that builds the record TEXTS.
type listing struct {
	measured []*script.Source
	listed   []*script.Source // those of them that the entry needs
	firsts   []byte           // memory for the first arguments of calls
}

// measureText lets the entry list the text of a call if it can, and returns the most that this adds to its length.
func (w *Writer) measureText(c *cache.Call) int {
	const framing = 32 // of the argument, and of the record
	s := script.SourceOf(c)
	if s == nil || w.Known == nil || len(w.measured) == listedTexts || slices.Contains(w.measured, s) {
		return 0
	}
	length := len(s.Text())
	if length < shortestText || length > longestText {
		return 0
	}
	w.measured = append(w.measured, s)
	if w.Known.find(s.Sum) >= 0 {
		length = sha256.Size
	}
	return framing + length
}

// List notes, before Start, that the entry will have a measured call. It reports whether the entry may be void because
// of this call.
func (w *Writer) List(c *cache.Call) (byDigest bool) {
	s := script.SourceOf(c)
	if !slices.Contains(w.measured, s) || slices.Contains(w.listed, s) {
		return false
	}
	w.listed = append(w.listed, s)
	return w.Known.find(s.Sum) >= 0
}

var textsName = []byte(textsRow.Name)

// appendTexts appends the record, if the entry needs one.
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

// firstOf returns the first argument of a script in an entry that lists some texts. It is valid until reset.
func (l *listing) firstOf(c *cache.Call, texts []*script.Source) []byte {
	place := slices.Index(texts, script.SourceOf(c))
	if place < 0 {
		return script.Logged(c)
	}
	from := len(l.firsts)
	l.firsts = append(append(l.firsts, listedMark, byte(place)), script.LoggedBeside(c)...)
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

// bind connects the call of a script with its text, if that is a listed one. It reports whether the call is valid.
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

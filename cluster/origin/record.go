package origin

import (
	"encoding/binary"

	"duva/persist/binreader"
)

// A Backlog is a sequence of records in a snapshot. The first one has its own numbers:
//
//	| number of the last write that the origin has | number of the newest write | leader | name | number before its first write | name | ...
//
// After a split, former names may follow: | name | closed + number before its first write | number of its last write |
//
// Each other record has a write, the refused ones last:
//
//	| flags (1) | number | time | deadline | reason | key | dump | changed | value | or | number of fields | field | value | field | ...
//
// Numbers are varints. Before each text stands its length. changed is a number and so many fields. Only partial writes have it, and they
// exist from level 4 of a cluster on.

const (
	flagDelete = 1 << iota
	flagFields
	flagKeep
	flagJoined
	flagRefused
	flagDump
	flagPartial
	flagOvertaken // Owed.outdated or Owed.retried. Releases that do not know it ignore it
)

// Records returns the number of records from which Restore makes the same Backlog.
func (b *Backlog) Records() int { return 1 + len(b.unsent) + len(b.refused) }

// AppendRecord appends the i-th record.
func (b *Backlog) AppendRecord(out []byte, i int) []byte {
	if i == 0 {
		out = binary.AppendUvarint(binary.AppendUvarint(binary.AppendUvarint(out, b.Stored), b.Last), b.leader)
		for _, n := range b.names {
			out = binary.AppendUvarint(binary.AppendUvarint(out, n.Name), n.After)
		}
		for _, n := range b.former {
			for _, number := range [...]uint64{n.Name.Name, closed + n.After, n.last} {
				out = binary.AppendUvarint(out, number)
			}
		}
		return out
	}
	i--
	if i < len(b.unsent) {
		return b.unsent[i].append(out, 0)
	}
	return b.refused[i-len(b.unsent)].append(out, flagRefused)
}

func (u *Owed) append(out []byte, flags byte) []byte {
	flags |= bit(u.Delete, flagDelete) | bit(u.Fields != nil, flagFields) | bit(u.Keep, flagKeep) | bit(u.Joined, flagJoined) | bit(u.Dump != nil, flagDump)
	out = append(out, flags|bit(u.Partial, flagPartial)|bit(u.outdated || u.retried, flagOvertaken))
	out = binary.AppendUvarint(out, u.Number)
	out = binary.AppendUvarint(out, uint64(u.At))
	out = binary.AppendUvarint(out, uint64(u.Deadline))
	out = appendText(appendText(out, []byte(u.Reason)), u.Name)
	if u.Dump != nil {
		out = appendText(out, u.Dump)
	}
	if u.Partial {
		out = appendTexts(out, u.Changed)
	}
	if u.Fields == nil {
		return appendText(out, u.Value)
	}
	return appendTexts(out, u.Fields)
}

func appendTexts(out []byte, texts [][]byte) []byte {
	out = binary.AppendUvarint(out, uint64(len(texts)))
	for _, text := range texts {
		out = appendText(out, text)
	}
	return out
}

func bit(set bool, flag byte) byte {
	if set {
		return flag
	}
	return 0
}

func appendText(out, text []byte) []byte {
	return append(binary.AppendUvarint(out, uint64(len(text))), text...)
}

// Restore adds a record to a new Backlog. It returns false if the record is damaged. The record must not change later.
func (b *Backlog) Restore(record []byte, pattern Pattern) (ok bool) {
	r := recordReader{binreader.At(record)}
	if b.names == nil {
		b.Stored, b.Last, b.leader = r.Uvarint(), r.Uvarint(), r.Uvarint()
		for len(r.Rest) > 0 {
			n := Name{r.Uvarint(), r.Uvarint()}
			if n.After < closed {
				b.names = append(b.names, n)
			} else {
				b.former = append(b.former, formerName{Name{n.Name, n.After - closed}, r.Uvarint()})
			}
		}
		return !r.Bad && b.names != nil
	}
	if len(record) == 0 {
		return false
	}
	flags := record[0]
	r.Rest = record[1:]
	u := &Owed{Number: r.Uvarint(), At: int64(r.Uvarint()), Effect: Effect{Deadline: int64(r.Uvarint())},
		Joined: flags&flagJoined != 0}
	u.Reason = string(r.Prefixed())
	u.Delete, u.Keep = flags&flagDelete != 0, flags&flagKeep != 0
	u.Name = r.Prefixed()
	if flags&flagDump != 0 {
		u.Dump = r.Prefixed()
	}
	if u.Partial = flags&flagPartial != 0; u.Partial {
		u.Changed = r.texts()
	}
	if flags&flagFields == 0 {
		if u.Value = r.Prefixed(); len(u.Value) == 0 && (u.Delete || u.Dump != nil) {
			u.Value = nil
		}
	} else {
		u.Fields = r.texts()
	}
	var fits bool
	if u.Stars, fits = pattern.Match(nil, u.Name); !fits || !r.Done() {
		return false
	}
	if flags&flagRefused != 0 {
		u.outdated = flags&flagOvertaken != 0
		b.setAside(u)
		return true
	}
	u.retried = flags&flagOvertaken != 0
	if u.Number > b.Last || len(b.unsent) > 0 && b.unsent[len(b.unsent)-1].Number >= u.Number {
		return false
	}
	b.append(u)
	return true
}

// recordReader reads a record.
type recordReader struct{ binreader.Cursor }

func (r *recordReader) texts() [][]byte {
	n := r.Uvarint()
	if n > uint64(len(r.Rest)) {
		r.Fail()
		return nil
	}
	all := make([][]byte, n)
	for i := range all {
		all[i] = r.Prefixed()
	}
	return all
}

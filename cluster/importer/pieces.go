package importer

import (
	"bytes"
	"fmt"
	"io"
	"strconv"

	"duva/persist/rdb"
)

// elementBytes is the approximate size of an rdb.Element.
const elementBytes = 80

// Staging lets a Dump create large containers atomically, by building them in pieces under a temporary name.
type Staging struct {
	File *io.SectionReader // the Dump's file, from which these containers are read again
	// A container is only built in pieces if its decoded elements take more than this many bytes of memory.
	Above   int
	Longest int                     // the longest element that a command can add; longer ones need RESTORE
	Name    func(key []byte) []byte // returns the temporary name

	// Create is called by Dump.Next to create a large container. Unless it declines, Next returns no command for that
	// key. It may decline only before calling Pieces.Send.
	Create func(*Pieces) (declined bool, err error)

	elements, groups *rdb.Reader // extra readers that trail the Dump's own; nil until needed
}

// Stage makes the Dump use s, and returns the Dump.
func (d *Dump) Stage(s Staging) *Dump {
	d.staging = &s
	return d
}

// seek advances a reader to the item at offset. If in is nil, it opens a new reader.
func (s *Staging) seek(in *rdb.Reader, offset int64) (*rdb.Reader, error) {
	if in == nil {
		in = NewReader(io.NewSectionReader(s.File, 0, s.File.Size()), s.File.Size())
	}
	for {
		if e, err := in.Next(); err != nil || e.Kind == rdb.KindItem && e.Offset == offset {
			return in, err
		}
	}
}

// Pieces is a large container that is to be created piece by piece.
type Pieces struct {
	Item    rdb.Event
	Name    []byte // the temporary name
	Replace bool   // replace the key if it exists
	Length  int64  // the expected reply to Count once all pieces are in place
	Bytes   int64  // total length of its strings, except those short enough to be stored as numbers

	staging *Staging
	longest int // length of the longest element

	// The following fields are used only for streams.
	head     []byte // the Value of its rdb.StreamHead
	nodes    int
	parts    int
	extended bool
}

// Indexes of the numbers in an rdb.StreamHead's Value. An ID takes two numbers.
const (
	headLength  = 0
	headLast    = 1
	headDeleted = 5
	headAdded   = 7
	headGroups  = 8
)

// mayStage reports whether the current container may be created in pieces. A hash with expiring fields may not, because
// its length could not prove that it is complete.
func (d *Dump) mayStage() bool {
	e := &d.item
	return d.staging != nil && e.Type != rdb.TypeExpiringHash && d.origins.Of(e.DB, e.Key) == nil
}

// inPieces is the counterpart of Dump.whole for a large container, whose first elements have already been read.
func (d *Dump) inPieces(first []rdb.Element) (args [][]byte, err error) {
	s := d.staging
	p := &Pieces{Item: d.item, Name: s.Name(d.item.Key), Replace: d.replace, staging: s}
	for i := range first {
		p.note(&first[i])
	}
	err = eachElement(d.in, func(e *rdb.Element) error {
		p.note(e)
		return nil
	})
	if err != nil {
		return nil, err
	}
	if p.suitsCommands() && d.origins.Of(d.item.DB, p.Name) == nil {
		if declined, err := s.Create(p); !declined {
			return nil, err
		}
	}
	if s.elements, err = s.seek(s.elements, d.item.Offset); err != nil {
		return nil, err
	}
	return d.whole(s.elements, false)
}

func eachElement(in *rdb.Reader, visit func(*rdb.Element) error) (err error) {
	for e := new(rdb.Element); err == nil; {
		if *e, err = in.Element(); err == io.EOF {
			return nil
		}
		if err == nil {
			err = visit(e)
		}
	}
	return err
}

func (p *Pieces) isStream() bool { return p.Item.Type.Shape() == rdb.Stream }

// note adds an element to the container's totals.
func (p *Pieces) note(e *rdb.Element) {
	p.longest = max(p.longest, len(e.Text)+len(e.Value))
	for _, text := range [...][]byte{e.Text, e.Value} {
		if len(text) > len("-9223372036854775808") {
			p.Bytes += int64(len(text))
		}
	}
	if !p.isStream() {
		p.Length++
		return
	}
	p.parts++
	switch part := e.Text[0]; {
	case part == rdb.StreamNode:
		p.nodes++
	case part == rdb.StreamHead:
		p.head, p.Length = bytes.Clone(e.Value), int64(rdb.Number(e.Value, headLength))
	case part >= rdb.StreamReleased:
		p.extended = true
	}
}

// suitsCommands reports whether ordinary commands can create the container. If not, it needs RESTORE: either an element
// is too long, or it is a stream from an old version of Redis with counters that XSETID rejects.
func (p *Pieces) suitsCommands() bool {
	if p.isStream() {
		n := func(i int) uint64 { return rdb.Number(p.head, i) }
		deletedLater := n(headDeleted) > n(headLast) ||
			n(headDeleted) == n(headLast) && n(headDeleted+1) > n(headLast+1)
		if deletedLater || n(headAdded) < n(headLength) {
			return false
		}
	}
	return p.longest <= p.staging.Longest
}

var countCommands = [...]string{
	rdb.List: "LLEN", rdb.Set: "SCARD", rdb.Hash: "HLEN", rdb.SortedSet: "ZCARD", rdb.Stream: "XLEN",
}

// Count returns the command that counts the elements under the temporary name.
func (p *Pieces) Count() [][]byte { return command(countCommands[p.Item.Type.Shape()], p.Name) }

// Send calls put with each command needed to create the container under its temporary name, without its deadline.
func (p *Pieces) Send(put func(args [][]byte) error) (err error) {
	s := p.staging
	if s.elements, err = s.seek(s.elements, p.Item.Offset); err != nil {
		return err
	}
	if p.isStream() {
		return p.sendStream(put)
	}
	d := Dump{in: s.elements, item: rdb.Event{Type: p.Item.Type, Key: p.Name}, elements: true}
	for d.elements && err == nil {
		var args [][]byte
		if args, err = d.chunk(); args != nil {
			err = put(args)
		}
	}
	return err
}

// sendStream restores the stream without its entries, and then adds them. It needs RESTORE because XGROUP and XCLAIM
// cannot recreate the consumers' timestamps, or a pending entry that has been deleted.
func (p *Pieces) sendStream(put func(args [][]byte) error) error {
	payload, err := p.withoutEntries()
	if err != nil {
		return err
	}
	if err := put(command("RESTORE", p.Name, []byte("0"), payload)); err != nil {
		return err
	}
	add := command("XADD", p.Name, []byte("NOMKSTREAM"))
	err = eachElement(p.staging.elements, func(e *rdb.Element) error {
		if e.Text[0] != rdb.StreamNode {
			return nil
		}
		for entry := range rdb.StreamEntries(e) {
			add = append(add[:3], entry...)
			if err := put(add); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	id := func(i int) []byte { return fmt.Appendf(nil, "%d-%d", rdb.Number(p.head, i), rdb.Number(p.head, i+1)) }
	added := strconv.AppendUint(nil, rdb.Number(p.head, headAdded), 10)
	return put(command("XSETID", p.Name, id(headLast), []byte("ENTRIESADDED"), added,
		[]byte("MAXDELETEDID"), id(headDeleted)))
}

// withoutEntries returns the DUMP payload of an empty stream with this stream's groups and producers.
func (p *Pieces) withoutEntries() (payload []byte, err error) {
	s, typ, enc := p.staging, rdb.TypeStream, rdb.Encoder{ActiveTimes: true}
	if p.extended {
		typ = rdb.TypeStreamExtended
	}
	if s.groups, err = s.seek(s.groups, p.Item.Offset); err != nil {
		return nil, err
	}
	payload = enc.AppendContainerPayload(nil, typ, p.parts-p.nodes)
	err = eachElement(s.groups, func(e *rdb.Element) error {
		switch e.Text[0] {
		case rdb.StreamNode:
			return nil
		case rdb.StreamStart:
			e.Value = rdb.AppendNumbers(nil, 0)
		case rdb.StreamHead:
			empty := []uint64{headAdded: rdb.Number(p.head, headAdded), headGroups: rdb.Number(p.head, headGroups)}
			e.Value = rdb.AppendNumbers(nil, empty...)
		}
		payload = enc.AppendElement(payload, e)
		return nil
	})
	return payload, err
}

package cache

import (
	"bytes"
	"errors"
	"fmt"
	"sync/atomic"

	"duva/cache/internal/dictcodec"
	"duva/cache/internal/dictsnapshot"
	"duva/cache/types"
	"duva/persist/rdb"
)

var (
	errStoredParts = errors.New("the parts of a container do not follow each other")
	errStoredLeaf  = errors.New("its elements are malformed")
)

func damagedValue(cause error) error { return fmt.Errorf("cannot load a compressed value: %w", cause) }

// StoredReader reads the compressed values of one snapshot after the other. Its zero value is ready.
type StoredReader struct {
	heads dictsnapshot.Reader

	// The container whose next part must follow.
	incomplete bool
	db         int
	key        []byte
}

// Sibling returns a reader for a snapshot that takes turns with others. They share equal dictionaries.
func (r *StoredReader) Sibling() StoredReader { return StoredReader{heads: r.heads.Sibling()} }

// Add adds an item whose type is Stored. Space.Load checks its pieces.
func (r *StoredReader) Add(to *Items, e *rdb.Event) error {
	dictionaries, b, err := r.heads.Head(to.dictionaries, e.Value)
	if err != nil {
		return damagedValue(err)
	}
	pieces := dictionaries[len(to.dictionaries):]
	body, err := dictsnapshot.OpenBody(b, pieces)
	if err != nil {
		return damagedValue(err)
	}
	begins := !r.incomplete && body.Rank == 0
	continues := r.incomplete && body.Rank > 0 && e.DB == r.db && bytes.Equal(e.Key, r.key)
	if !begins && !continues {
		return damagedValue(errStoredParts)
	}
	r.incomplete = e.Type == rdb.TypeStoredPart
	if r.incomplete {
		r.db, r.key = e.DB, append(r.key[:0], e.Key...)
	}
	to.beginStored(e.DB, e.Key, e.Deadline)
	to.buf, to.dictionaries = append(to.buf, b...), dictionaries
	to.endStored(e.Type, body.Rank, len(pieces))
	to.rawBytes += body.RawBytes()
	return nil
}

// Skip notes that an item is left out, because it is damaged or Add has refused it. From then on, Add refuses the other
// parts of its container, and the values that need a dictionary in that item.
func (r *StoredReader) Skip() {
	r.incomplete = false
	r.heads.Skip()
}

// EndFile must follow each snapshot, even after an error. It returns an error if a container lacks its last part.
func (r *StoredReader) EndFile() error {
	r.heads.EndFile()
	if !r.incomplete {
		return nil
	}
	r.incomplete = false
	return fmt.Errorf("key %q: %w", shown(r.key, shownKey), damagedValue(errStoredParts))
}

// AcceptCompressed must precede the first Load of compressed values. They stay compressed even with CompressNone. The
// caller holds all owners of the keyspace, because values pass between them.
func (s *Space) AcceptCompressed() {
	warmBytes := new(atomic.Int64)
	for _, st := range s.stores {
		if st.compression == nil {
			st.compression = &compression{warm: warmValues{total: warmBytes}}
		}
	}
}

// AdoptDictionaries asks for a round of training, after which new values use the dictionaries of the loaded ones. The
// Space must have a single owner, and accept compressed values.
func (s *Space) AdoptDictionaries() {
	l := &s.stores[0].compression.learning
	l.noteLoad()
	l.due = true
}

// loadedSlots is the number of slots that loaded dictionaries can fill. Values with further ones are decoded, and the
// other slots let the node compress them with dictionaries of its own.
const loadedSlots = dictionarySlots - 32

// takes reports whether loaded cells can keep a dictionary.
func (c *compressedCells) takes(d *dictcodec.Dictionary) bool {
	return c.takesUse(slotUse{dictionary: d})
}

func slotUseOf(p *dictsnapshot.Piece) slotUse { return slotUse{p.Dictionary, p.Edited} }

func (c *compressedCells) takesUse(use slotUse) bool {
	if len(c.slots) < loadedSlots {
		return true
	}
	used := 0
	for _, slot := range c.slots {
		if slot.slotUse == use {
			return true
		}
		if slot.dictionary != nil {
			used++
		}
	}
	return used < loadedSlots
}

// loadStored is the part of Load for an item whose type is Stored.
func (s *Space) loadStored(c *Call, k *Key, i *Cursor) error {
	body, err := dictsnapshot.OpenBody(i.stored, i.pieces)
	if err != nil {
		return err
	}
	return s.loadBody(c, k, &body, i.Deadline)
}

// loadBody creates a key from the body of an item, or adds the next part to its container.
func (s *Space) loadBody(c *Call, k *Key, body *dictsnapshot.Body, deadline Millis) (err error) {
	st := s.store(k)
	z := st.compression
	z.learning.noteLoad()
	z.warm.blind = true
	if body.Form.HasLeaves() {
		err = s.loadLeaves(c, k, body, deadline)
	} else {
		err = s.loadRecord(c, k, body, deadline)
	}
	z.warm.blind = false
	st.endDecoding()
	return err
}

// rawPiece returns the raw bytes of a piece. They are valid until the next call.
func (z *compression) rawPiece(p *dictsnapshot.Piece) []byte {
	if !p.Compressed {
		return p.Bytes
	}
	z.loadBuffer = p.Codec().Unpack(z.loadBuffer[:0], p.Bytes, p.RawLength)
	return z.loadBuffer
}

// loadRecord creates a key whose value is one piece.
func (s *Space) loadRecord(c *Call, k *Key, body *dictsnapshot.Body, deadline Millis) error {
	p, err := body.Next()
	if err != nil {
		return err
	}
	st := s.store(k)
	z := st.compression
	flags, err := st.checkRecord(body.Form, &p)
	if err != nil {
		return err
	}
	fits := z.takes(p.Dictionary) && len(k.Bytes) <= bigKey
	if p.Compressed && fits && z.takesUse(slotUseOf(&p)) {
		z.arriving = p
		s.put(c, c.DB, k, value{b: p.Bytes, flags: flags}, deadline)
		z.arriving = dictsnapshot.Piece{}
		return nil
	}
	s.put(c, c.DB, k, value{b: z.rawPiece(&p), flags: flags}, deadline)
	if fits {
		s.inherit(c.DB, k, p.Dictionary)
	}
	return nil
}

// checkRecord checks the structure of a value, and returns its flags for meta.
func (st *store) checkRecord(form dictsnapshot.Form, p *dictsnapshot.Piece) (flags uint32, err error) {
	switch form {
	case dictsnapshot.Document:
		return uint32(kindModule), checkDocument(st.compression.rawPiece(p))
	case dictsnapshot.SmallHash:
		fields, ok := st.containers.CheckSmallHash(st.compression.rawPiece(p))
		if !ok {
			return 0, errStoredLeaf
		}
		if hashGrown(&st.encodings, fields) {
			flags = metaRaw
		}
		return flags | uint32(KindHash), nil
	}
	return uint32(KindString), nil
}

func checkDocument(b []byte) error {
	if b[0] != 0 { // the index in moduleTypes
		return errors.New("it is no JSON document")
	}
	compact, err := restoreModule(dumpModule(b), nil)
	if err == nil && !bytes.Equal(compact, b) {
		return errors.New("its JSON is not compact")
	}
	return err
}

// loadLeaves adds the leaves of a part to their container, which the first part creates.
func (s *Space) loadLeaves(c *Call, k *Key, body *dictsnapshot.Body, deadline Millis) (err error) {
	st, kind := s.store(k), KindList
	if body.Form == dictsnapshot.LargeHash {
		kind = KindHash
	}
	it := s.locate(c.DB, k)
	old := it.beginPart()
	v := st.containers.begin(nil)
	if it.ok() && it.kind() == kind && it.large() {
		v = st.containers.begin(old.b)
	}
	if v.Len() != body.Rank {
		return errStoredParts
	}
	for body.More() && err == nil {
		var grown bool
		if grown, err = st.loadLeaf(kind, &v, body); grown {
			old.flags = metaRaw
		}
	}
	if v.Len() > 0 { // after an error too, so that the blocks are freed with the key
		s.endPart(c, k, it, value{b: st.containers.end(&v), flags: uint32(kind) | old.flags}, deadline)
	}
	return err
}

// loadLeaf appends the next piece to a container. For grown see kindRow.
func (st *store) loadLeaf(kind Kind, v *types.Container, body *dictsnapshot.Body) (grown bool, err error) {
	p, err := body.Next()
	if err != nil {
		return false, err
	}
	var leaf types.Leaf
	var ok bool
	raw := st.compression.rawPiece(&p)
	if kind == KindList {
		leaf, ok = v.AsList().AppendLeaf(raw)
	} else {
		fields := v.Len()
		leaf, ok = v.AsHash().AppendLeaf(raw, func(field, value []byte) {
			fields++
			grown = grown || hashGrown(&st.encodings, fields, field, value)
		})
	}
	if !ok {
		return false, errStoredLeaf
	}
	m := blocksOf(leaf.Memory)
	switch {
	case !m.leaves.takes(p.Dictionary):
	case !p.Compressed:
		compressLeaf(kind, leaf, p.Dictionary)
	default:
		replaceLeaf(kind, leaf, p.Dictionary, p.Bytes, raw, len(m.At(leaf.Block)))
	}
	return grown, nil
}

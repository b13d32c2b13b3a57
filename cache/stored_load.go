package cache

import (
	"bytes"
	"errors"
	"fmt"
	"sync/atomic"

	"duva/cache/compress/dictcodec"
	"duva/cache/compress/dictsnapshot"
	"duva/cache/types"
	"duva/persist/rdb"
)

var (
	errStoredParts = errors.New("the parts of a container do not follow each other")
	errStoredLeaf  = errors.New("its elements are malformed")
)

func damagedValue(cause error) error { return fmt.Errorf("cannot load a compressed value: %w", cause) }

// StoredReader reads the compressed values from a sequence of snapshots. The zero value is ready to use.
type StoredReader struct {
	heads dictsnapshot.Reader

	// The container whose next part is expected, if any.
	incomplete bool
	db         int
	key        []byte

	model []byte // see Model
}

// Sibling returns a reader for a snapshot that is read interleaved with others. Siblings share identical dictionaries.
func (r *StoredReader) Sibling() StoredReader { return StoredReader{heads: r.heads.Sibling()} }

// Add adds an item with a Stored type. Its pieces are validated later, by Space.Load.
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

// Skip records that an item is being skipped because it is corrupt or Add rejected it. Add then rejects the remaining
// parts of that container, and any values that need a dictionary from that item.
func (r *StoredReader) Skip() {
	r.incomplete = false
	r.heads.Skip()
}

// EndFile must be called after each snapshot, even after an error. It returns an error if a container's last part is
// missing.
func (r *StoredReader) EndFile() error {
	r.heads.EndFile()
	if !r.incomplete {
		return nil
	}
	r.incomplete = false
	return fmt.Errorf("key %q: %w", shown(r.key, shownKey), damagedValue(errStoredParts))
}

// AcceptCompressed must be called before the first Load of compressed values. They stay compressed even with
// CompressNone. The caller must hold all of the keyspace's owners (shard actors), because values move between owners.
func (s *Space) AcceptCompressed() {
	warmBytes := new(atomic.Int64)
	for _, st := range s.stores {
		if st.compression == nil {
			st.compression = &compression{warm: warmValues{total: warmBytes}}
		}
	}
}

// AdoptDictionaries requests a training round, after which new values use the dictionaries of the loaded values. The
// Space must have a single owner, and must accept compressed values.
func (s *Space) AdoptDictionaries() {
	l := &s.stores[0].compression.learning
	l.noteLoad()
	l.due = true
}

// loadedSlots is how many of a store's dictionary slots may be filled by dictionaries from snapshots. Values that need
// any further dictionaries are decoded. The remaining slots let the node recompress those values with its own
// dictionaries.
const loadedSlots = dictionarySlots - 32

// hasSlotFor reports whether a slot is available for the loaded dictionary d.
func (c *compressedCells) hasSlotFor(d *dictcodec.Dictionary) bool {
	return c.hasSlotForUse(slotUse{dictionary: d})
}

func slotUseOf(p *dictsnapshot.Piece) slotUse { return slotUse{p.Dictionary, p.Edited} }

func (c *compressedCells) hasSlotForUse(use slotUse) bool {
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

// loadStored implements Load for an item with a Stored type.
func (s *Space) loadStored(c *Call, k *Key, i *Cursor) error {
	body, err := dictsnapshot.OpenBody(i.stored, i.pieces)
	if err != nil {
		return err
	}
	return s.loadBody(c, k, &body, i.Deadline)
}

// loadBody creates a key from an item's body, or adds the next part to the key's container.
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

// rawPiece returns a piece's raw bytes, which are valid until the next call.
func (z *compression) rawPiece(p *dictsnapshot.Piece) []byte {
	if !p.Compressed {
		return p.Bytes
	}
	z.loadBuffer = p.Codec().Unpack(z.loadBuffer[:0], p.Bytes, p.RawLength)
	return z.loadBuffer
}

// loadRecord creates a key whose value is a single piece.
func (s *Space) loadRecord(c *Call, k *Key, body *dictsnapshot.Body, deadline Millis) error {
	p, err := body.Next()
	if err != nil {
		return err
	}
	return s.loadPiece(c, k, body.Form, p, deadline)
}

// loadPiece creates a key from a piece that decodes.
func (s *Space) loadPiece(c *Call, k *Key, form dictsnapshot.Form, p dictsnapshot.Piece, deadline Millis) error {
	flags, err := s.store(k).checkRecord(form, &p)
	if err == nil {
		s.putPiece(c, k, &p, flags, deadline)
	}
	return err
}

// putPiece creates a key from a valid piece.
func (s *Space) putPiece(c *Call, k *Key, p *dictsnapshot.Piece, flags uint32, deadline Millis) {
	z := s.store(k).compression
	fits := z.hasSlotFor(p.Dictionary) && len(k.Bytes) <= bigKey
	if p.Compressed && fits && z.hasSlotForUse(slotUseOf(p)) {
		z.arriving = *p
		s.put(c, c.DB, k, value{b: p.Bytes, flags: flags}, deadline)
		z.arriving = dictsnapshot.Piece{}
		return
	}
	s.put(c, c.DB, k, value{b: z.rawPiece(p), flags: flags}, deadline)
	if fits {
		s.inherit(c.DB, k, p.Dictionary)
	}
}

// checkRecord validates a value's structure, and returns its meta flags.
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
	if b[0] != 0 { // JSON's index in moduleTypes
		return errors.New("it is no JSON document")
	}
	compact, err := restoreModule(dumpModule(b), nil)
	if err == nil && !bytes.Equal(compact, b) {
		return errors.New("its JSON is not compact")
	}
	return err
}

// loadLeaves adds a part's leaves to their container. The first part creates the container.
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
	if v.Len() > 0 { // even after an error, so that the blocks are freed with the key
		s.endPart(c, k, it, value{b: st.containers.end(&v), flags: uint32(kind) | old.flags}, deadline)
	}
	return err
}

// loadLeaf appends the next piece to a container. grown is true if OBJECT ENCODING should now report the encoding for a
// large hash.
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
	case !m.leaves.hasSlotFor(p.Dictionary):
	case !p.Compressed:
		compressLeaf(kind, leaf, p.Dictionary)
	default:
		replaceLeaf(kind, leaf, p.Dictionary, p.Bytes, raw, len(m.At(leaf.Block)))
	}
	return grown, nil
}

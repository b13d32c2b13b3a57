package cache

import (
	"io"
	"slices"

	"duva/cache/compress/dictsnapshot"
	"duva/persist/rdb"
)

// StoredDecoder decompresses the values of one RDB file for readers that need them in the standard format. Its zero
// value is ready to use.
//
// It loads each item into a scratch keyspace and dumps it from there, so it applies the same checks as a real load.
type StoredDecoder struct {
	reader  StoredReader
	item    Items
	scratch *Space // nil until the first item
	enc     rdb.Encoder

	records dictsnapshot.RecordReader // of the current block
	value   []byte                    // is reused for short strings
}

// Decode implements rdb.Decoder.
func (d *StoredDecoder) Decode(e *rdb.Event) (payload []byte, err error) {
	d.item.Reset()
	if err := d.reader.Add(&d.item, e); err != nil {
		return nil, err
	}
	cursor := d.item.Cursor()
	cursor.Next()
	body, err := dictsnapshot.OpenBody(cursor.stored, cursor.pieces)
	if err != nil {
		return nil, damagedValue(err)
	}
	body.Rank = 0 // each part becomes a container of its own
	return d.payload(func(s *Space, c *Call, k *Key) error { return s.loadBody(c, k, &body, 0) })
}

// OpenBlock implements rdb.Decoder.
func (d *StoredDecoder) OpenBlock(e *rdb.Event) error {
	b, err := d.reader.heads.Block(e.Value)
	if err != nil {
		return damagedBlock(err)
	}
	d.records = b.Records()
	return nil
}

// NextInBlock implements rdb.Decoder.
func (d *StoredDecoder) NextInBlock(e *rdb.Event) (payload []byte, err error) {
	var r dictsnapshot.Record
	if !d.records.Next(&r) {
		if err := d.records.Err(); err != nil {
			return nil, damagedBlock(err)
		}
		return nil, io.EOF
	}
	e.Key, e.Deadline, e.Use = r.Key, r.Deadline, r.Use
	if r.Compressed {
		if err := r.Check(); err != nil {
			return nil, damagedValue(err)
		}
	}
	if r.Form != dictsnapshot.String {
		return d.payload(func(s *Space, c *Call, k *Key) error { return s.loadPiece(c, k, r.Form, r.Piece, 0) })
	}
	if r.Compressed {
		d.value = r.Dictionary.Unpack(d.value[:0], r.Bytes, r.RawLength)
	} else {
		d.value = append(d.value[:0], r.Bytes...)
	}
	if e.Value = slices.Clip(d.value); len(e.Value) >= rdb.OwnedBytes {
		d.value = nil // it belongs to the caller
	}
	return nil, nil
}

// payload lets load create a key in the scratch keyspace, and returns its DUMP payload.
func (d *StoredDecoder) payload(load func(*Space, *Call, *Key) error) (payload []byte, err error) {
	if d.scratch == nil {
		d.scratch = NewKeyspace(Layout{Shards: 1, Owners: 1, Databases: 1}).All()
		d.scratch.AcceptCompressed()
	}
	s, call := d.scratch, Call{Marks: Unheard}
	key := s.layout.Key(nil)
	if err := load(s, &call, &key); err != nil {
		return nil, damagedValue(err)
	}
	payload = s.locate(0, &key).payload(&d.enc)
	s.stores[0].endDecoding()
	s.drop(&call, &key, s.locate(0, &key))
	for s.Free() {
	}
	return payload, nil
}

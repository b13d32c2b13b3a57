package cache

import (
	"duva/cache/internal/dictsnapshot"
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
}

// Decode implements rdb.Options.Decode.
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

	if d.scratch == nil {
		d.scratch = NewKeyspace(Layout{Shards: 1, Owners: 1, Databases: 1}).All()
		d.scratch.AcceptCompressed()
	}
	s, call := d.scratch, Call{Marks: Unheard}
	key := s.layout.Key(nil)
	if err := s.loadBody(&call, &key, &body, 0); err != nil {
		return nil, damagedValue(err)
	}
	payload = s.locate(0, &key).payload(&d.enc)
	s.stores[0].endDecoding()
	s.drop(&call, &key, s.locate(0, &key))
	for s.Free() {
	}
	return payload, nil
}

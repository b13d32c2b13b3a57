package sketchtest

import (
	"bytes"
	"encoding/binary"
	"testing"

	"duva/cache/module"
	"duva/persist/rdb"
)

// FuzzLoad fuzzes a type's loader, starting from the fields of the values in seeds. If the type has a Check function,
// that gets arbitrary values too. Whatever either accepts is stored as the key "k", must survive use, and must then
// load again.
func FuzzLoad(f *testing.F, seeds *Keyspace, use func(t *testing.T, k *Keyspace)) {
	typ := seeds.typ
	for _, value := range seeds.Values {
		f.Add(encodeFields(typ.Dump(value).Fields), uint8(typ.Version))
		f.Add(value, uint8(0))
	}
	f.Fuzz(func(t *testing.T, input []byte, version uint8) {
		value, err := typ.Restore(nil, &rdb.Module{Version: int(version), Fields: decodeFields(input)}, nil)
		if err != nil && typ.Check != nil {
			value, err = bytes.Clone(input), typ.Check(input)
		}
		if err != nil {
			return
		}
		if len(value) > 2*len(input)+128 {
			t.Fatalf("%d bytes became a value of %d", len(input), len(value))
		}
		k := New(t, typ)
		k.Values["k"], k.Piece = value, 61
		use(t, k)
		if k.Reload("k", "copy"); typ.Check != nil && typ.Check(k.Values["k"]) != nil {
			t.Fatal("the value became invalid:", typ.Check(k.Values["k"]))
		}
	})
}

// encodeFields writes each field as its form, a number or length of 8 bytes, and the bytes of a string.
func encodeFields(fields []rdb.ModuleField) (b []byte) {
	for _, f := range fields {
		b = binary.LittleEndian.AppendUint64(append(b, byte(f.Form)), f.Number+uint64(len(f.Bytes)))
		b = append(b, f.Bytes...)
	}
	return b
}

func decodeFields(b []byte) (fields []rdb.ModuleField) {
	for len(b) >= 9 {
		f := rdb.ModuleField{Form: rdb.ModuleForm(b[0]), Number: binary.LittleEndian.Uint64(b[1:])}
		if b = b[9:]; f.Form == rdb.ModuleString {
			n := min(f.Number, uint64(len(b)))
			f.Number, f.Bytes, b = 0, b[:n], b[n:]
		}
		fields = append(fields, f)
	}
	return fields
}

// Refuses reports whether a type's loader refuses a value's fields once change has modified them.
func Refuses(typ *module.Type, value []byte, change func(fields []rdb.ModuleField)) bool {
	m := typ.Dump(value)
	change(m.Fields)
	_, err := typ.Restore(nil, m, nil)
	return err != nil
}

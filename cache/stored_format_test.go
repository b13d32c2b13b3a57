package cache

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache/compress/dictcodec"
	"duva/cache/compress/dictsnapshot"
	"duva/persist/rdb"
)

// withEachForm returns a client with the values of the files in testdata/stored. They must never change.
func withEachForm(t testing.TB) compressing {
	c := newCompressing(t)
	c.all.SetCompression(CompressAll)
	var text string
	for i := range 200 {
		text += fmt.Sprintf(`{"field":"value","element":%d}`, i*i*i)
	}
	c.do("SET", "string", text+strings.Repeat("ab", 3000)+text, "PXAT", "9000000000000")
	c.do("JSON.SET", "document", "$", `{"field":["value",1.5,null]}`)
	c.do("HSET", "hash", "field", "value", "12", "-70000", text[:70], "5", "long", text[:300], "", "")
	c.do("HSET", "page", "absexp", "-1", text[:200], "7", "data", strings.Repeat(text[:99], 200))
	for i := range 12 {
		c.do("RPUSH", "list", text[i:][:30*i], "99", fmt.Sprint(-1000*i), "\x90\x01", strings.Repeat("x", 100*i))
	}
	return c
}

// With -rewrite, the test adds the file of a new version.
func TestSnapshotsOfEachVersionLoadWhole(t *testing.T) {
	want := withEachForm(t)
	for version := 1; version <= dictsnapshot.Version; version++ {
		name := fmt.Sprintf("testdata/stored/version-%d.rdb", version)
		if _, err := os.Stat(name); err != nil && *rewrite {
			require.NoError(t, os.WriteFile(name, want.file(), 0o644))
		}
		file, err := os.ReadFile(name)
		require.NoError(t, err)
		got := newCompressing(t)
		require.NoError(t, got.install(new(StoredReader), file))
		assert.Equal(t, want.state(), got.state())
		for _, key := range []string{"string", "document", "hash", "page", "list"} {
			assert.NotZero(t, got.item(key).savedBytes(), key)
		}
	}
}

// storedValue returns the value of an item with one piece.
func storedValue(form dictsnapshot.Form, rank int, p dictsnapshot.Piece) []byte {
	head := new(dictsnapshot.Writer).Head([]*dictcodec.Dictionary{p.Dictionary})
	return p.Append(dictsnapshot.AppendBody(head, form, rank))
}

func rawValue(form dictsnapshot.Form, rank int, b []byte) []byte {
	return storedValue(form, rank, dictsnapshot.Piece{Bytes: b, RawLength: len(b)})
}

// storedItem returns an item for the key k, with the right checksum.
func storedItem(t rdb.Type, value []byte) []byte {
	return new(rdb.Encoder).AppendStored(nil, []byte("k"), t, nil, value, 0)
}

// pieceOfEachForm returns the raw bytes of a piece, by its form.
func pieceOfEachForm(t testing.TB) (all [][]byte) {
	c := withEachForm(t)
	c.do("SET", "string", "text")
	c.do("HDEL", "page", "data")
	for _, key := range []string{"string", "document", "hash", "list", "page"} {
		it := c.item(key)
		b := it.d.st.value(it.s)
		if it.large() {
			v := it.container()
			b = v.LeafAt(0).Bytes()
		}
		all = append(all, bytes.Clone(b))
	}
	return all
}

func compressedPiece(raw []byte) dictsnapshot.Piece {
	d := testPlan().For(0, nil)
	compressed, _ := new(dictcodec.Encoder).Encode(d, raw, 2*len(raw))
	return dictsnapshot.Piece{Dictionary: d, Bytes: compressed, RawLength: len(raw), Compressed: true}
}

func TestDamagedCompressedValuesFailTheLoad(t *testing.T) {
	raw := pieceOfEachForm(t)
	whole := func(value []byte) []byte { return storedItem(rdb.TypeStored, value) }
	first := func(form dictsnapshot.Form) []byte {
		return storedItem(rdb.TypeStoredPart, rawValue(form, 0, raw[form]))
	}
	flipped := func(b []byte, at int) []byte { return slices.Concat(b[:at], []byte{b[at] ^ 1}, b[at+1:]) }
	text, longer, fields := rawValue(dictsnapshot.String, 0, raw[0]), compressedPiece(raw[0]), raw[dictsnapshot.LargeHash]
	longer.RawLength += 1000
	for i, tt := range []struct {
		items []byte
		want  string
	}{
		{flipped(whole(text), 12), "checksum mismatch in a compressed value"},
		{whole(flipped(text, 0)), "version 0"},
		{whole([]byte{dictsnapshot.Version, 1, 2}), "dictionary is not in the file"},
		{whole(text[:len(text)-1]), "length"},
		{whole(rawValue(9, 0, raw[0])), "form"},
		{whole(storedValue(dictsnapshot.String, 0, longer)), "do not suit their dictionary"},
		{whole(rawValue(dictsnapshot.Document, 0, []byte("\x00[1, 2]"))), "not compact"},
		{whole(storedValue(dictsnapshot.SmallHash, 0, compressedPiece(flipped(raw[dictsnapshot.SmallHash], 6)))), "malformed"},
		{whole(rawValue(dictsnapshot.List, 0, flipped(raw[dictsnapshot.List], 6))), "malformed"},
		{first(dictsnapshot.List), "do not follow"},
		{whole(rawValue(dictsnapshot.List, 1, raw[dictsnapshot.List])), "do not follow"},
		{append(first(dictsnapshot.List), whole(rawValue(dictsnapshot.List, 999, raw[dictsnapshot.List]))...), "do not follow"},
		{append(first(dictsnapshot.LargeHash), whole(rawValue(dictsnapshot.LargeHash, int(fields[0]), fields))...), "malformed"},
	} {
		assert.ErrorContains(t, newCompressing(t).install(new(StoredReader), fileOfItems(tt.items)), tt.want, i)
	}
}

// A value that has been loaded behaves like a copy that RESTORE has built from its elements.
func FuzzStoredValues(f *testing.F) {
	for form, raw := range pieceOfEachForm(f) {
		f.Add(rawValue(dictsnapshot.Form(form), 0, raw))
		f.Add(storedValue(dictsnapshot.Form(form), 0, compressedPiece(raw)))
	}
	f.Fuzz(func(t *testing.T, value []byte) {
		c := newCompressing(t)
		if c.install(new(StoredReader), fileOfItems(storedItem(rdb.TypeStored, value))) != nil {
			return
		}
		_, payload, _ := strings.Cut(strings.TrimSuffix(c.do("DUMP", "k"), "\r\n"), "\r\n")
		require.Equal(t, "+OK\r\n", c.do("RESTORE", "copy", "0", payload))
		for _, line := range []string{"GET", "JSON.GET", "HSET field 1", "HDEL 12 absexp", "HGET long", "HLEN",
			"LPUSH a", "LREM 0 99", "RPOP", "LRANGE 0 -1", "DEL"} {
			on := func(key string) string { return c.do(slices.Insert(strings.Fields(line), 1, key)...) }
			require.Equal(t, on("copy"), on("k"), line)
		}
	})
}

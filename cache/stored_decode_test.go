package cache

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache/compress/dictsnapshot"
	"duva/persist/rdb"
)

// loadDecoded loads a file through a StoredDecoder, and so as ordinary items.
func (c compressing) loadDecoded(file []byte) error {
	options := rdb.Options{Containers: true, Modules: LoadsModule, Decoder: new(StoredDecoder)}
	in := rdb.NewReader(bytes.NewReader(file), options)
	var items Items
	for {
		e, err := in.Next()
		switch {
		case err == io.EOF:
			return c.all.Load(&items, c.now)
		case err != nil:
		case e.Kind != rdb.KindItem:
		case e.Module != nil:
			err = items.AddModule(e.DB, e.Key, e.Module, e.Deadline)
		case e.Type == rdb.TypeString:
			items.Add(e.DB, e.Key, e.Value, e.Deadline)
		default:
			items.AddContainer(e.DB, e.Key, e.Type, 0, 0, e.Deadline)
			var element rdb.Element
			for element, err = in.Element(); err == nil; element, err = in.Element() {
				items.AddElement(&element)
			}
		}
		if err != nil && err != io.EOF {
			return err
		}
	}
}

func TestDecodedValuesEqualTheOriginals(t *testing.T) {
	want := withEachForm(t)
	for version := 1; version <= dictsnapshot.Version; version++ {
		file, err := os.ReadFile(fmt.Sprintf("testdata/stored/version-%d.rdb", version))
		require.NoError(t, err)
		got := newCompressing(t)
		require.NoError(t, got.loadDecoded(file))
		assert.Equal(t, want.state(), got.state())
	}
}

func TestDecodingRefusesAContainerWithoutItsLastPart(t *testing.T) {
	leaf := pieceOfEachForm(t)[dictsnapshot.List]
	first := storedItem(rdb.TypeStoredPart, rawValue(dictsnapshot.List, 0, leaf))
	for _, items := range [][]byte{first, new(rdb.Encoder).AppendString(first, []byte("other"), []byte("v"), 0)} {
		assert.ErrorContains(t, newCompressing(t).loadDecoded(fileOfItems(items)), "missing its last part")
	}
}

// A value that is decoded equals the one that a server would load.
func FuzzDecodedValues(f *testing.F) {
	for form, raw := range pieceOfEachForm(f) {
		f.Add(rawValue(dictsnapshot.Form(form), 0, raw))
		f.Add(storedValue(dictsnapshot.Form(form), 0, compressedPiece(raw)))
	}
	f.Fuzz(func(t *testing.T, value []byte) {
		file := fileOfItems(storedItem(rdb.TypeStored, value))
		loaded, decoded := newCompressing(t), newCompressing(t)
		loadErr, decodeErr := loaded.install(new(StoredReader), file), decoded.loadDecoded(file)
		require.Equal(t, loadErr == nil, decodeErr == nil, "load: %v; decode: %v", loadErr, decodeErr)
		for _, read := range [][]string{{"GET", "k"}, {"JSON.GET", "k"}, {"HLEN", "k"}, {"LRANGE", "k", "0", "-1"}} {
			if loadErr == nil {
				require.Equal(t, loaded.do(read...), decoded.do(read...))
			}
		}
	})
}

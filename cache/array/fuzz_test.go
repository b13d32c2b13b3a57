package array

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"duva/cache/module"
	"duva/cache/module/moduletest"
	"duva/persist/rdb"
)

func sample() *moduletest.Keyspace {
	s := moduletest.New()
	do(s, "arinsert", 1, -300, 70_000)
	do(s, "arset", 62, "a", "", strings.Repeat("long", 20), 1.5)
	return s
}

// exercise runs commands on a value that has passed validation.
func exercise(t *testing.T, s *moduletest.Keyspace) {
	do(s, "arscan", 0, uint64(maxIndex))
	do(s, "arop", uint64(maxIndex), 0, "SUM")
	do(s, "arlastitems", 100)
	do(s, "arset", 64, 5)
	do(s, "ardelrange", 1, 62)
	do(s, "arring", 3, "x")
	v, _ := s.Named("a", Type)
	require.NoError(t, v.Check())
}

// FuzzLoad reads the body of a DUMP payload.
func FuzzLoad(f *testing.F) {
	v, _ := sample().Named("a", Type)
	var enc rdb.Encoder
	var body []byte
	for _, field := range v.Dump(true).Fields {
		body = enc.AppendArrayField(body, field)
	}
	f.Add(body)
	f.Add([]byte("\x02\x00\x00\x01\x07\x00\x00\x00\x00\x00\x00\x00\x01\x02\x00\x00\x00\x00\x00\x00\xf0\x3f"))
	f.Add([]byte("\x81\xff\xff\xff\xff\xff\xff\xff\xff\x00"))
	f.Fuzz(func(t *testing.T, body []byte) {
		var enc rdb.Encoder
		payload := enc.AppendElement(enc.AppendContainerPayload(nil, rdb.TypeArrayPieces, 1), &rdb.Element{Text: body})
		if len(body) > 0 {
			payload = enc.AppendElement(payload, &rdb.Element{})
		}
		r, err := rdb.NewPayloadReader(payload, 1<<20, rdb.Options{Maps: func(string) rdb.MapLoader { return Type.Convert }})
		require.NoError(t, err)
		_, err = r.Next()
		require.NoError(t, err)
		s := moduletest.New()
		v, _ := s.Named("a", Type)
		for {
			e, err := r.Element()
			if err != nil {
				return
			}
			k, name := e.MapKey()
			require.True(t, v.Map().Set(k, name, e.Value))
			if k == module.HeadKey {
				require.NoError(t, v.Check())
				exercise(t, s)
				return
			}
		}
	})
}

// FuzzCheck replaces one entry of an exact encoding.
func FuzzCheck(f *testing.F) {
	v, _ := sample().Named("a", Type)
	v.Map().Each(0, v.Map().Len(), false, func(k uint64, name, value []byte) bool {
		f.Add(k, string(name), string(value))
		f.Add(k, string(name), string(value[:len(value)-1]))
		f.Add(k^1, string(name), string(value))
		return true
	})
	f.Fuzz(func(t *testing.T, k uint64, name, value string) {
		s := sample()
		v, _ := s.Named("a", Type)
		if k == module.HeadKey {
			module.SetHead(v.Map(), []byte(value))
		} else {
			v.Map().Set(k, []byte(name), []byte(value))
		}
		if v.Check() == nil {
			exercise(t, s)
		}
	})
}

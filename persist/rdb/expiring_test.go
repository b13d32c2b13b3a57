package rdb

import (
	"encoding/hex"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The first two payloads are from Redis 8.8.0, and the last one from Valkey 9.1.0.
func TestDeadlinesOfFieldsAreRead(t *testing.T) {
	for _, text := range []string{
		"1800d8c32cbb03000002000162c002010161c3094046017878e039000178780e00b928836720705a29",
		"1900d8c32cbb0300001d1d00000006008161020101f400d8c32cbb0300000981620202010001ff0e00fc8995e33a83163c",
		"16020161c00100d8c32cbb0300000162c002ffffffffffffffff50005f5f2bc0a7e3b8d3",
	} {
		p, err := hex.DecodeString(text)
		require.NoError(t, err)
		item, all, err := readPayload(p)
		require.NoError(t, err, "type %d", p[0])
		assert.Equal(t, TypeExpiringHash, item.Type)
		deadlines := map[string]int64{}
		for _, e := range all {
			deadlines[string(e.Text)] = e.Deadline
		}
		assert.Equal(t, map[string]int64{"a": 4102444800000, "b": 0}, deadlines, "type %d", p[0])
	}
}

func TestDeadlinesOfFieldsAreWrittenForBothFamilies(t *testing.T) {
	fields := []Element{{Text: []byte("a"), Value: []byte("1"), Deadline: 1}, {Text: []byte("b"), Value: []byte("x")}, {Text: []byte("c"), Value: []byte("y"), Deadline: 1 << 45}}
	for _, tt := range []struct {
		valkey       bool
		typ, version int
		magic        string
	}{{false, 24, 12, "REDIS0012"}, {true, 22, 80, "VALKEY080"}} {
		enc := Encoder{Valkey: tt.valkey}
		p := enc.AppendContainerPayload(nil, TypeExpiringHash, len(fields))
		for i := range fields {
			p = enc.AppendElement(p, &fields[i])
		}
		assert.EqualValues(t, tt.typ, p[0])
		assert.Equal(t, tt.version, PayloadVersion(p))
		_, all, err := readPayload(p)
		require.NoError(t, err)
		assert.Equal(t, fields, all)

		file := AppendHeader(nil, Header{})
		SetVersion(file, tt.version)
		assert.Equal(t, tt.magic, string(file[:magicBytes]))
	}
}

package rdb

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestValuesOfModulesAreReadAsWritten(t *testing.T) {
	m := &Module{Name: "ReJSON-RL", Version: 3, Fields: []ModuleField{{Form: ModuleUint, Number: 1 << 40}, {Form: moduleInt, Number: 7},
		{Form: ModuleDouble, Number: 1 << 62}, {Form: moduleFloat, Number: 1 << 30}}}
	for i := range 40 { // more than the buffer of the Reader holds
		m.Fields = append(m.Fields, ModuleField{Form: ModuleString, Bytes: []byte(strings.Repeat(string(rune('0'+i)), 1+i*i*20))})
	}
	for _, enc := range []Encoder{{}, {Compress: true}} {
		var file bytes.Buffer
		w := NewWriter(&file, true)
		_, err := w.Write(enc.AppendModule(AppendSelect([]byte("REDIS0010"), 0), []byte("key"), m, 5))
		require.NoError(t, err)
		require.NoError(t, w.Finish())

		read := func(wanted string) (Event, error) {
			r := NewReader(bytes.NewReader(file.Bytes()), Options{Modules: func(name string) bool { return name == wanted }})
			_, err := r.Next()
			require.NoError(t, err)
			return r.Next()
		}
		e, err := read("ReJSON-RL")
		require.NoError(t, err)
		assert.Equal(t, Event{Kind: KindItem, Type: TypeModule, Offset: 20, Key: []byte("key"), Module: m, Deadline: 5}, e)
		_, err = read("MBbloom--")
		assert.EqualError(t, err, `rdb: offset 20: key "key": a module value: not supported`)
	}
}

func TestTheIDOfAModuleIsThatOfRedis(t *testing.T) {
	p := new(Encoder).AppendModulePayload(nil, &Module{Name: "vectorset"})
	assert.Equal(t, "\x07\x81\xbd\xe7\x2d\xa2\xbb\x1e\xb4\x00\x00", string(p[:len(p)-footerBytes])) // from Redis 8.8
}

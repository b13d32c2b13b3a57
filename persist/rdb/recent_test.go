package rdb

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// recentItems returns the items of a file in testdata/dumps/recent by their database and key.
func recentItems(t *testing.T, name string) (map[string]string, error) {
	file, err := os.ReadFile("../../testdata/dumps/recent/" + name + ".rdb")
	require.NoError(t, err)
	items := map[string]string{}
	for r := NewReader(bytes.NewReader(file), Options{Size: int64(len(file)), Containers: true}); ; {
		e, err := r.Next()
		if err != nil {
			return nil, err
		}
		switch e.Kind {
		case KindEnd:
			assert.True(t, e.Checked, name)
			return items, nil
		case KindItem:
			key, text := fmt.Sprintf("%d %s", e.DB, e.Key), string(e.Value)
			all, err := elements(r)
			if err != nil {
				return nil, err
			}
			for _, el := range all {
				if e.Type.Shape() == Stream {
					text += fmt.Sprint(el.Text[0])
				} else if el.Deadline != 0 {
					text += fmt.Sprintf("%s=%s@%d,", el.Text, el.Value, el.Deadline)
				} else {
					text += fmt.Sprintf("%s=%s,", el.Text, el.Value)
				}
			}
			items[key] = text
		}
	}
}

func TestDumpsOfRedis8AndValkey9AreRead(t *testing.T) {
	for _, server := range []string{"redis-8.8", "valkey-9.1"} {
		items, err := recentItems(t, server+"-stream")
		require.NoError(t, err, server)
		assert.Len(t, items, 17, server)
		assert.Equal(t, "hello", items["0 str"], server)
		assert.Equal(t, "db", items["3 other"], server)
		assert.Equal(t, "f=v,n=1,", items["0 hash"], server)
		assert.Equal(t, "012344566", items["0 stream"], "%s: a node, and a group with a consumer of two entries", server)

		items, err = recentItems(t, server+"-fieldttl")
		require.NoError(t, err, server)
		assert.ElementsMatch(t, []string{"a=1@4102444800000", "b=2", ""}, strings.Split(items["0 fieldttl"], ","), server)
		assert.Contains(t, items["0 bigfieldttl"], "x@4102444800000,", server)
	}
}

func TestRecentHashesWithoutDeadlinesAreRead(t *testing.T) {
	stale, none := "\x01\x02\x03\x04\x05\x00\x00\x00", strings.Repeat("\xff", 8)
	for _, tt := range []struct {
		body    string
		version uint16
	}{
		{"\x16\x01\x01f\x01v" + none, 80},
		{"\x18" + stale + "\x01\x00\x01f\x01v", 12},
		{"\x19" + stale + "\x0f\x0f\x00\x00\x00\x03\x00\x81f\x02\x81v\x02\x00\x01\xff", 12},
	} {
		item, all, err := readPayload(payload(tt.body, tt.version))
		require.NoError(t, err, "type %d", tt.body[0])
		assert.Equal(t, TypeExpiringHash, item.Type)
		assert.EqualValues(t, 1, item.Items)
		assert.Equal(t, []Element{{Text: []byte("f"), Value: []byte("v")}}, all)
	}
	_, _, err := readPayload(payload("\x16\x01\x01f\x01v"+none, 12))
	assert.ErrorIs(t, err, ErrType, "in Redis the type 22 has another form")
}

// The payloads are from Redis 8.8.0.
func TestStateThatWouldBeLostIsRefused(t *testing.T) {
	for _, tt := range []struct{ want, payload string }{
		{"an array", "1c030000030568656c6c6f0101010000000000000002020000000000000c400e003fd05988df966db0"},
		{"a module value", "0781bde72da2bb1eb4000202020102500102000502653105027f000209020102800100000102000220020002000210020002813f8000003f800000000e000e9cd7bc5e89512a"},
	} {
		p, err := hex.DecodeString(tt.payload)
		require.NoError(t, err)
		_, _, err = readPayload(p)
		assert.ErrorIs(t, err, ErrType, tt.want)
		assert.ErrorContains(t, err, tt.want+": not supported")
	}
}

func TestPreambleEndsWhereTheCommandsBegin(t *testing.T) {
	dump := ended(9, "\x00\x01k\x01v")
	r := NewReader(strings.NewReader(dump+"*1\r\n$4\r\nPING\r\n"), Options{Preamble: true})
	var err error
	for err == nil {
		_, err = r.Next()
	}
	assert.Equal(t, io.EOF, err)
	assert.EqualValues(t, len(dump), r.Offset())
}

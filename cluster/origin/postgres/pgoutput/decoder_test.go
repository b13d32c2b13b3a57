package pgoutput

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin/driver/changes"
)

func number(size, n int) string {
	return string(binary.BigEndian.AppendUint64(nil, uint64(n))[8-size:])
}

// The table 7 has the columns id and k. Line 0 makes its keys from id, and line 1 from k.
var (
	table  = number(4, 7)
	tables = &Tables{Version: 1, Watches: map[uint64][]Watch{7: {
		{Origin: 0, Columns: []Column{{Name: "id"}}}, {Origin: 1, Columns: []Column{{Name: "k"}}},
	}}}

	begin  = "B" + number(8, 0) + number(8, 0) + number(4, 42)
	commit = "C\x00" + number(8, 0) + number(8, 99) + number(8, 0)
	keyed  = relation("\x01id", "\x00k")
	full   = relation("\x01id", "\x01k")
	token  = "M\x01" + number(8, 0) + "duva\x00" + number(4, 2) + "ok"
)

func relation(columns ...string) string {
	text := "R" + table + "public\x00t\x00d" + number(2, len(columns))
	for _, c := range columns {
		text += c + "\x00" + number(8, 0)
	}
	return text
}

// row returns a row in which the cells n and u are NULL and unchanged.
func row(tag string, cells ...string) string {
	text := tag + number(2, len(cells))
	for _, c := range cells {
		if c != "n" && c != "u" {
			text += "t" + number(4, len(c))
		}
		text += c
	}
	return text
}

func stream(messages ...string) (in []byte) {
	for _, m := range messages {
		in = appendMessage(in, kindCopyData, slices.Concat([]byte("w"), make([]byte, 24), []byte(m)))
	}
	return in
}

var examples = []struct {
	layout, message string
	changes         string
	all             changes.OriginSet
}{
	{keyed, "I" + table + row("N", "1", "a"), "0[1] 1[a]", 0},
	{keyed, "U" + table + row("N", "1", "a"), "0[1]", 0b10},
	{keyed, "U" + table + row("K", "1", "n") + row("N", "2", "a"), "0[1] 0[2]", 0b10},
	{keyed, "U" + table + row("N", "u", "a"), "", 0b11},
	{keyed, "D" + table + row("K", "1", "n"), "0[1]", 0b10},
	{full, "U" + table + row("O", "1", "a") + row("N", "u", "b"), "0[1] 1[a] 1[b]", 0},
	{full, "U" + table + row("O", "1", "n") + row("N", "1", ""), "0[1] 1[] 1[]", 0},
	{relation("\x00k", "\x01renamed"), "I" + table + row("N", "a", "1"), "1[a]", 0b01},
	{keyed, "T" + number(4, 2) + "\x00" + number(4, 8) + table, "", 0b11},
	{keyed, "T" + number(4, 1) + "\x00" + number(4, 8), "", 0},
}

func TestRowsBecomeChanges(t *testing.T) {
	for _, tt := range examples {
		commits, _, err := new(Decoder).Decode(stream(begin, tt.layout, tt.message, commit), tables)
		require.NoError(t, err)
		require.Len(t, commits, 1)
		c := commits[0]
		var got []string
		for _, change := range c.Changes {
			got = append(got, fmt.Sprintf("%d%s", change.Origin, change.Values))
		}
		assert.Equal(t, tt.changes, strings.Join(got, " "), "%q", tt.message)
		assert.Equal(t, tt.all, c.All, "%q", tt.message)
		assert.Equal(t, []uint64{42, 99, 1}, []uint64{c.ID, c.End, c.Version})
		assert.True(t, c.Doubt)
	}
}

func TestAKeepaliveCountsOnlyBetweenTransactions(t *testing.T) {
	keepalive := appendMessage(nil, kindCopyData, []byte("k"+number(8, 100)+number(8, 0)+"\x00"))
	foreign := strings.NewReplacer("duva", "else", "ok", "no").Replace(token)
	in := slices.Concat(stream(begin), keepalive, stream(token, foreign, commit), keepalive)
	commits, _, err := new(Decoder).Decode(in, tables)
	require.NoError(t, err)
	assert.Equal(t, []changes.Commit{{End: 99, Token: "ok"}, {End: 100}}, commits)
}

func TestMalformedStreamsAreErrors(t *testing.T) {
	all := [][]string{
		{commit}, {begin, begin}, {begin, "?"}, {begin, examples[0].message},
		{begin, keyed, "I" + table + row("N", "1")}, {begin, relation(strings.Repeat("x", maxNameBytes+2))},
	}
	for _, tt := range examples {
		whole := []string{begin, tt.layout, tt.message, token, commit}
		for i, message := range whole {
			for n := range len(message) {
				all = append(all, append(whole[:i:i], message[:n]))
			}
		}
	}
	for _, messages := range all {
		_, _, err := new(Decoder).Decode(stream(messages...), tables)
		assert.ErrorContains(t, err, "malformed", "%q", messages)
	}
}

func TestDescriptionsOfTablesAreBounded(t *testing.T) {
	d := Decoder{columns: maxColumns - 3}
	_, _, err := d.Decode(stream(begin, keyed, full), tables)
	require.NoError(t, err, "a description replaces that of the same table")
	_, _, err = d.Decode(stream(relation("\x00a", "\x00b", "\x00c")), tables)
	assert.ErrorContains(t, err, "more than")
}

func TestSnapshotsWorkWhileIDsWrapAround(t *testing.T) {
	s, err := ParseSnapshot("4294967290:4294967301:4294967290,4294967299")
	require.NoError(t, err)
	for id, want := range map[uint64]bool{4294967289: true, 4294967290: false, 3: false, 4: true, 5: false, 6: false} {
		assert.Equal(t, want, s.Sees(id), id)
	}
	for _, text := range []string{"", "1", "1:x:"} {
		_, err := ParseSnapshot(text)
		assert.Error(t, err, text)
	}
}

// The result must not depend on how the input is divided, nor on input that was used.
func FuzzDecoder(f *testing.F) {
	for i, tt := range examples {
		f.Add(stream(begin, tt.layout, tt.message, token, commit), uint(30*i))
	}
	f.Fuzz(func(t *testing.T, in []byte, cut uint) {
		want, _, wantErr := new(Decoder).Decode(in, tables)
		var d Decoder
		first := slices.Clone(in[:cut%uint(len(in)+1)])
		commits, used, err := d.Decode(first, tables)
		got := slices.Clone(commits)
		clear(first)
		if err == nil {
			commits, _, err = d.Decode(in[used:], tables)
			got = append(got, commits...)
		}
		require.Equal(t, wantErr, err)
		require.Equal(t, want, got)
	})
}

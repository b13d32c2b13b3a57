package binlog

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var shop = &Tables{Version: 7, Watches: map[Name][]Watch{{"shop", "t"}: {{Columns: []Column{{At: 1}}}}}}

// Events as their kinds and bodies. The table has a VARCHAR and a TINYINT.
const (
	fifth    = "\x21\x00AAAAAAAAAAAAAAAA\x05\x00\x00\x00\x00\x00\x00\x00"
	sql      = "\x02--------\x04--\x00\x00shop\x00"
	mapped   = "\x13id-one--\x04shop\x00\x01t\x00\x02\x0f\x01\x02\x10\x00\x00"
	inserted = "\x1eid-one--\x02\x00\x02\x03\x00\x02hi\xff\x01\x09"
	updated  = "\x18id-one--\x02\x03\x03\x01\x01\x01\x02"
	opening  = fifth + "|" + sql + "BEGIN|" + mapped + "|"
	commit   = "|\x10--------"
	branch   = opening + updated + "|" + sql + "XA END x|\x26\x00|" + fifth + "|" + sql
)

// The same table with a JSON column in place of the VARCHAR, and a partial update up to the options of its first row.
const (
	mappedJSON = "\x13id-one--\x04shop\x00\x01t\x00\x02\xf5\x01\x01\x04\x00"
	partial    = fifth + "|" + sql + "BEGIN|" + mappedJSON + "|\x27id-one--\x02\x00\x02\x03\x03" + jsonRow + "\x01"
	jsonRow    = "\x00\x02\x00\x00\x00{}" // without its key
	jsonDiff   = "\x01\x01\x00\x04\x00\x00\x00diff"
)

var logs = []struct{ name, events, want string }{
	{"insertion", opening + inserted + commit, "[-1][9]"},
	{"new key", opening + updated + commit, "[1][2]"},
	{"partial update", partial + jsonDiff + "\x01" + commit, "[1]"},
	{"partial update without a diff", partial + "\x00" + jsonRow + "\x02" + commit, "[1][2]"},
	{"two partial rows", partial + jsonDiff + "\x01" + jsonRow + "\x03" + jsonDiff + "\x04" + commit, "[1][3][4]"},
	{"partial update with unknown options", partial + "\x02" + jsonRow + "\x01" + commit, "all"},
	{"cut partial update", partial + jsonDiff + commit, "all"},
	{"open transaction", opening + updated, ""},
	{"cut row", opening + updated[:len(updated)-1] + commit, "all"},
	{"image without the key", opening + "\x19id-one--\x02\x01\x01" + commit, "all"},
	{"image without columns", opening + "\x19id-one--\x02\x00\x01" + commit, "all"},
	{"unknown event", opening + "\x7f" + commit, "all"},
	{"compressed", fifth + "|\x28", "all"},
	{"migration", fifth + "|" + sql + "truncate `T`", "all"},
	{"other migration", fifth + "|" + sql + "TRUNCATE t2", ""},
	{"statement", opening + "\x05|" + sql + "DELETE FROM u" + commit, "{shop DELETE FROM u}"},
	{"statement without an end", opening + sql + "DELETE FROM u|" + opening + commit, "all"},
	{"statement in XA", strings.Replace(branch, updated, sql+"DELETE FROM u", 1) + "XA COMMIT x", "all"},
	{"XA commit", branch + "XA COMMIT x", "[1][2]"},
	{"XA rollback", branch + "XA ROLLBACK x", ""},
	{"earlier XA branch", branch + "XA COMMIT y", "all"},
}

// decode decodes events that are separated by bars.
func decode(events string) ([]Transaction, error) { return decodeWith(NewDecoder(1<<32), events, shop) }

func decodeWith(d *Decoder, events string, tables *Tables) (all []Transaction, err error) {
	for _, text := range strings.FieldsFunc(events, func(r rune) bool { return r == '|' }) {
		event := append(make([]byte, headerBytes), text[1:]...)
		event[4] = text[0]
		binary.LittleEndian.PutUint32(event[9:], uint32(len(event)))
		binary.LittleEndian.PutUint32(event[13:], uint32(d.position+1))
		t, err := d.Decode(event, tables)
		if err != nil {
			return all, err
		}
		if t.End != 0 {
			all = append(all, t)
		}
	}
	return all, nil
}

func TestEventsBecomeChanges(t *testing.T) {
	for _, log := range logs {
		all, err := decode(log.events)
		require.NoError(t, err, log.name)
		got := ""
		for _, commit := range all {
			if commit.All.Has(0) {
				got += "all"
			}
			for _, statement := range commit.Statements {
				got += fmt.Sprint(statement)
			}
			for _, change := range commit.Changes {
				got += fmt.Sprintf("%s", change.Values)
			}
		}
		assert.Equal(t, log.want, got, log.name)
	}
}

func TestACommitIsVisibleWithItsGTID(t *testing.T) {
	all, err := decode(opening + inserted + commit)
	require.NoError(t, err)
	const uuid = "41414141-4141-4141-4141-414141414141"
	for text, want := range map[string]bool{
		"": false, uuid + ":1-4:6": false, uuid + ":1:tag:5": false, "42:5": false,
		uuid + ":5": true, "42:tag:1,\n" + uuid + ":1:3-9": true,
	} {
		set, err := ParseExecuted(text)
		require.NoError(t, err)
		assert.Equal(t, want, set.Has(all[0].ID), text)
	}
}

func TestADamagedEventIsAnError(t *testing.T) {
	for events, want := range map[string]string{
		fifth[:9]: "damaged", fifth + "|" + mapped[:12]: "damaged", "\x22": "gtid_mode",
	} {
		_, err := decode(events)
		assert.ErrorContains(t, err, want)
	}
}

func FuzzDecoder(f *testing.F) {
	for _, log := range logs {
		f.Add(log.events)
	}
	f.Fuzz(func(t *testing.T, events string) {
		all, _ := decode(events)
		for i, commit := range all {
			assert.GreaterOrEqual(t, commit.End, all[max(i-1, 0)].End)
			assert.LessOrEqual(t, len(commit.Changes), len(events))
		}
		d := NewDecoder(0)
		for event := range bytes.SplitSeq([]byte(events), []byte("|")) {
			_, _ = d.Decode(event, shop)
		}
		_, _ = ParseExecuted(events)
	})
}

func TestABranchThatWasDecodedForOtherTablesOutdatesAllKeys(t *testing.T) {
	d := NewDecoder(1 << 32)
	_, err := decodeWith(d, opening+updated+"|"+sql+"XA END x|\x26\x00", new(Tables))
	require.NoError(t, err)
	all, err := decodeWith(d, fifth+"|"+sql+"XA COMMIT x", shop)
	require.NoError(t, err)
	assert.True(t, all[0].All.Has(0))
}

func TestAStatementNamesATableWithOrWithoutItsSchema(t *testing.T) {
	tables := &Tables{Watches: map[Name][]Watch{{"shop", "t"}: {{}}}}
	assert.True(t, tables.namedIn("shop", "TRUNCATE t").Has(0))
	assert.True(t, tables.namedIn("other", "TRUNCATE `shop`.`T`").Has(0))
	assert.Zero(t, tables.namedIn("other", "TRUNCATE t"))
}

func TestTheCatalogDecidesTheSignOfAKey(t *testing.T) {
	for want, c := range map[string]Column{"-1": {}, "65535": {Unsigned: true}} {
		assert.Equal(t, want, string(c.keyText(storage{kind: typeShort}, []byte{0xff, 0xff})))
	}
}

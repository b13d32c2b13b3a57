package rdb

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func textsIn(all ...string) (packed string) {
	for _, s := range all {
		packed += packedString(s)
	}
	return packed
}

func memberTTL(member, at string) string {
	return "\xfa" + textsIn("keydb-subexpire-key", member) + "\xfa" + textsIn("keydb-subexpire-when", at)
}

// described returns the items and losses of an input.
func described(r *Reader) (string, error) {
	var lines []string
	for {
		e, err := r.Next()
		switch {
		case err != nil, e.Kind == KindEnd:
			return strings.Join(lines, "; "), err
		case e.Kind == KindLoss:
			lines = append(lines, e.Loss.Key+" lost: "+e.Loss.What)
		case e.Module != nil:
			lines = append(lines, fmt.Sprintf("%s %s", e.Key, e.Module.Name))
			for _, f := range e.Module.Fields {
				lines = append(lines, string(f.Bytes))
			}
		case e.Kind == KindItem:
			line := fmt.Sprintf("%s(%d)%s@%d", e.Key, e.Type, e.Value, e.Deadline)
			all, _ := elements(r) // Next repeats the error
			for _, el := range all {
				line += fmt.Sprintf(" %s=%s@%d", el.Text, el.Value, el.Deadline)
			}
			lines = append(lines, strings.ReplaceAll(line, "@0", ""))
		}
	}
}

func readWithLosses(in io.Reader) (string, error) {
	isJSON := func(name string) bool { return name == jsonModule }
	return described(NewReader(in, Options{Containers: true, Losses: true, Modules: isJSON}))
}

const eight = "\x09\x00\x00\x00\x00\x00\x00\x00" // bytes of the number 9

var templateOfTwo = "\xf2\x07\x02" + textsIn("a", "bb")

// The array is from Redis 8.8. The other parts follow the sources of the servers, or descriptions of them.
var dialectParts = []struct {
	version     int
	parts, want string
}{
	{15, templateOfTwo + "\xfc" + eight + "\x20\x01k\x07\x01x\xc0\x05", "k(4)@9 a=x bb=5"},
	{15, templateOfTwo + "\x1e\x01k" + listpackOf("7", "1", "y"), "k(4) a=1 bb=y"},
	{15, "\x1d\x01k\x00" + listpackOf("1", "22") + listpackOf("0", "3", "y"), "k(4) 1=3 22=y"},
	{15, "\x1f\x01k\x01\x02" + textsIn("a", "bb", "x", "y"), "k(4) a=x bb=y"},
	{9, "\x1e" + textsIn("k", `{"a":1}`), `k ReJSON-RL; {"a":1}`},
	{9, "\x1f\x01k\x02\xc0\x01\xc0\x02\xc0\x03\x01b\x01y\xc0\xff", "k(24) 1=2@1675209603000 b=y"},
	{9, "\x16\x01k\x01\x01a\x01x" + eight, "k(24) a=x@9"},
	{9, "\xfc" + eight + "\xdc\x01\x00\x00\x00\x00\x01k\x01v", "k(0)v@9"},
	{9, "\xdc\x03\x00\x00\x00flag\x00\x01k\x01v", "k(0)v"},
	{9, "\x04\x01k\x02" + textsIn("a", "x", "b", "y") + memberTTL("b", "77") + memberTTL("c", "1"), "k(24) a=x b=y@77"},
	{9, "\x10\x01k" + listpackOf("a", "1") + memberTTL("a", "77"), "k(24) a=1@77"},
	{9, "\x04\x01k\x01" + textsIn("a", "x") + "\xfa" + textsIn("mvcc-tstamp", "1"), "k(4) a=x"},
	{9, "\x02\x01k\x01\x01a" + memberTTL("a", "77"), "k(2) a=; k lost: the TTLs that KeyDB has given 1 of its members"},
	{9, "\xfc" + eight + "\x20\x01k\x01\x01a\xc0\x05", "k lost: a set of Dragonfly whose members have TTLs"},
	{9, "\x21\x01k\x00" + eight + eight + "\x00\x01\x09\x01\x07\x04bits", "k lost: a Bloom filter of Dragonfly"},
	{9, "\x40\x01k\x03lua" + eight + eight + "\x01\x01a\x00", "k lost: a cron job of KeyDB"},
	{14, "\x1c\x01k\x03\x00\x00\x03\x05hello\x01\x01\x01\x00\x00\x00\x00\x00\x00\x00" +
		"\x02\x02\x00\x00\x00\x00\x00\x00\x0c\x40", "k lost: an array"},
	{14, "\x07\x01k\x81\xbd\xe7\x2d\xa2\xbb\x1e\xb4\x00\x02\x02\x05\x01a\x00",
		"k lost: a module value of the type vectorset"},
}

func TestDialectsAreReadAndLossesNamed(t *testing.T) {
	for _, tt := range dialectParts {
		file := ended(tt.version, tt.parts+"\x00\x04next\x01v")
		got, err := readWithLosses(iotest.OneByteReader(strings.NewReader(file)))
		require.NoError(t, err, tt.want)
		assert.Equal(t, tt.want+"; next(0)v", got)
		for n := range len(file) {
			_, err := readWithLosses(strings.NewReader(file[:n]))
			assert.Error(t, err, "%d bytes of %s", n, tt.want)
		}
	}
}

func TestValuesOfDialectsMayBeLargerThanTheBuffer(t *testing.T) {
	const n = 40
	var names, values, pairs, expiring, deadlines, want string
	for i := range n {
		name, value := strings.Repeat("n", i*700), strings.Repeat("v", i*800)
		names, values, pairs = names+textsIn(name), values+textsIn(value), pairs+textsIn(name, value)
		expiring, deadlines = expiring+textsIn(name, value, "0"), deadlines+memberTTL(name, "1675209600000")
		want += " " + name + "=" + value + "@1675209600000"
	}
	count, lasting := string(appendLength(nil, n)), strings.ReplaceAll(want, "@1675209600000", "")
	for file, want := range map[string]string{
		ended(15, "\xf2\x00"+count+names+"\x20\x01k\x00"+values): "k(4)" + lasting,
		ended(9, "\x1f\x01k"+count+expiring):                     "k(24)" + want,
		ended(9, "\x04\x01k"+count+pairs+deadlines):              "k(24)" + want,
		ended(9, "\x20\x01k"+count+pairs):                        "k lost: a set of Dragonfly whose members have TTLs",
	} {
		got, err := readWithLosses(strings.NewReader(file))
		require.NoError(t, err)
		assert.True(t, want == got, "%.20q", file)
	}
}

func TestDamagedDialectsAreRefused(t *testing.T) {
	for want, file := range map[string]string{
		"there is no template 6":    ended(15, templateOfTwo+"\x20\x01k\x06"),
		"1 values for 2 fields":     ended(15, templateOfTwo+"\x1e\x01k"+listpackOf("7", "x")),
		"the id of its template":    ended(15, templateOfTwo+"\x1e\x01k"+listpackOf()),
		"the same id":               ended(15, templateOfTwo+templateOfTwo),
		"a field is there twice":    ended(15, "\xf2\x00\x02\x01a\x01a"),
		"it has no fields":          ended(15, "\xf2\x00\x00"),
		"unknown opcode or type 30": ended(10, "\x1e\x01k\x011"),
		"SAVE RDB":                  ended(9, "\xca"),
		"the flags 0x4":             ended(9, "\xdc\x04\x00\x00\x00"),
		`an element: "soon"`:        ended(9, "\x04\x01k\x01\x01a\x01x"+memberTTL("a", "soon")),
		`"k": a filter or a sketch`: ended(9, "\x23\x01k"),
		"the unknown form 4":        ended(14, "\x1c\x01k\x01\x00\x00\x04"),
	} {
		_, err := readWithLosses(strings.NewReader(file))
		assert.ErrorContains(t, err, want)
	}
}

func FuzzDialects(f *testing.F) {
	for _, tt := range dialectParts {
		f.Add(uint8(tt.version), tt.parts)
	}
	f.Add(uint8(9), "\x00\x01v"+keyDBStamp+"\x011")
	f.Fuzz(func(t *testing.T, version uint8, parts string) {
		file := ended(int(version), parts)
		want, wantErr := readWithLosses(strings.NewReader(file))
		got, err := readWithLosses(iotest.OneByteReader(strings.NewReader(file)))
		require.Equal(t, want, got, "the result must not depend on the sizes of the reads")
		require.Equal(t, wantErr, err)

		p := payload(parts, uint16(version))
		if item, _, err := readPayload(p); err == nil {
			require.Equal(t, item.Type.Shape(), PayloadType(p).Shape())
		}
	})
}

func TestValkeyHasNoCompactHashes(t *testing.T) {
	assert.Equal(t, TypeHash, Type(typePackedWithFields).ordinary(versionTemplates))
	assert.NotEqual(t, TypeHash, Type(typePackedWithFields).ordinary(VersionValkey))
}

func TestACompactHashHasNoMoreValuesThanFields(t *testing.T) {
	_, err := readWithLosses(strings.NewReader(ended(15, templateOfTwo+"\x1e\x01k"+listpackOf("7", "x", "y", "z"))))
	assert.ErrorContains(t, err, "3 values for 2 fields")
}

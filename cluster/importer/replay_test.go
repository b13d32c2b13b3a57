package importer

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/rdb"
	"duva/resp"
)

func appendOnly(lines string) (file []byte) {
	for line := range strings.SplitSeq(lines, "; ") {
		file = resp.AppendCommand(file, words(line)...)
	}
	return file
}

// replayed runs a file at the time 5000, and returns the commands that create the resulting keys, sorted.
func replayed(t *testing.T, file []byte) (commands []string, left int64, err error) {
	r := NewReplay(16, [2]uint64{1, 2}, 5000)
	if left, err = r.Read(bytes.NewReader(file), int64(len(file))); err != nil {
		return nil, 0, err
	}
	var dump bytes.Buffer
	_, err = r.WriteDump(&dump, rdb.Header{})
	require.NoError(t, err)
	commands = all(t, NewDump(&dump, int64(dump.Len()), false))
	slices.Sort(commands)
	return commands, left, nil
}

func TestAppendOnlyFilesBecomeADump(t *testing.T) {
	for lines, want := range map[string]string{
		"SELECT 2; SET a 1; MULTI; INCR a; SELECT 3; RPUSH l x; EXEC":    "2 SET a 2; 3 RPUSH l x",
		"SET a 1 PXAT 10; INCR a; PEXPIREAT a 9000":                      "0 SET a 2 PXAT 9000",
		"HSET h a 1; PEXPIREAT h 10; HSETEX h FIELDS 1 b 2; PERSIST h":   "0 HSET h a 1 b 2",
		"HSET h a 1 b 2; HPEXPIREAT h 9000 FIELDS 1 a":                   "0 HSET h b 2; 0 HSETEX h PXAT 9000 FIELDS 1 a 1",
		"SETEX a 2 v; SET b v PXAT 10; EXPIRE b 9":                       "0 SET a v PXAT 7000; 0 SET b v PXAT 9009",
		"XADD s 1-1 a 1; PEXPIREAT s 10; XGROUP CREATE s g 0; DEL s":     "",
		"FUNCTION LOAD name=a; FUNCTION LOAD name=b; FUNCTION DELETE a":  "0 FUNCTION LOAD name=b",
		"SET a 1; FLUSHALL; SCRIPT LOAD x; PUBLISH channel m; SET b new": "0 SET b new",
	} {
		got, left, err := replayed(t, appendOnly(lines))
		require.NoError(t, err, lines)
		assert.Zero(t, left, lines)
		assert.Equal(t, want, strings.Join(got, "; "), lines)
	}
}

func TestCommandsFollowAPreambleAndNotes(t *testing.T) {
	got, _, err := replayed(t, slices.Concat(dump(t), []byte("#TS:1700000000\r\n"), appendOnly("SELECT 1; APPEND s 2; DEL l x z; PERSIST h")))
	require.NoError(t, err)
	assert.Equal(t, []string{"1 HSET h f v", "1 SET s v2 PXAT 99"}, got)
}

func TestAnIncompleteEndIsLeftOut(t *testing.T) {
	first, rest := appendOnly("SET a 1"), appendOnly("MULTI; INCR a; INCR b; EXEC")
	for n := range len(rest) {
		got, left, err := replayed(t, slices.Concat(first, rest[:n]))
		require.NoError(t, err, n)
		assert.EqualValues(t, n, left)
		assert.Equal(t, []string{"0 SET a 1"}, got, n)
	}
}

func TestACommandWithoutAnEquivalentIsRefused(t *testing.T) {
	for lines, want := range map[string]string{
		"GRAPH.QUERY g x":              `offset 27: this server cannot run ["GRAPH.QUERY" "g"]`,
		"MULTI; LPUSH a x; EXEC":       `["LPUSH" "a"] (WRONGTYPE`,
		"BF.RESERVE f 1e-9 1000000000": "larger than 512 MiB",
		"JSON.MSET d $.n 1":            "created at the root",
		"EVAL return 0":                "BGREWRITEAOF",
		"SELECT -1":                    "the file is damaged",
		"SELECT 16; SET a 1":           "--databases 17",
		"SELECT x":                     "damaged",
		"FUNCTION RESTORE something":   "checksum",
	} {
		_, _, err := replayed(t, appendOnly("SET a 1; "+lines))
		assert.ErrorContains(t, err, want, lines)
	}
	_, _, err := replayed(t, append(appendOnly("SET a 1"), "*2\r\nnonsense\r\n"...))
	assert.ErrorContains(t, err, "offset 27: the file is damaged")
}

func TestManifestListsTheBaseFirst(t *testing.T) {
	files, err := ParseManifest("# note\nfile a.1 seq 1 type h\nfile \"a b.2\" seq 2 type i startoffset 0\r\nfile a.rdb seq 2 type b\nfile a.3 seq 3 type i\n")
	require.NoError(t, err)
	assert.Equal(t, []string{"a.rdb", "a b.2", "a.3"}, files)
	for _, text := range []string{"", "nonsense", "file ../a seq 1 type b", "file a seq 1 type x", "file a type b\nfile b type b"} {
		_, err := ParseManifest(text)
		assert.Error(t, err, text)
	}
}

// FuzzReplay reads any bytes as an append-only file. If they are accepted, the result is a valid dump.
func FuzzReplay(f *testing.F) {
	for _, lines := range []string{"MULTI; MSETEX 1 a 1 EX 5; EXEC", "XADD s IDMP p MAXLEN; XACKDEL s", "SET a 1; COPY a b DB 1; MOVE a 2", "HSETEX h FIELDS 1 a b"} {
		f.Add(appendOnly(lines))
	}
	f.Add(dump(f))
	f.Fuzz(func(t *testing.T, file []byte) { _, _, _ = replayed(t, file) })
}

func TestADamagedEndIsNoIncompleteWrite(t *testing.T) {
	first := appendOnly("SET a 1")
	for _, rest := range []string{
		strings.ReplaceAll(string(appendOnly("SELECT 0; SET b 1")), "\r\n", "\n"),
		"*3\r\n$3\nSET\n",
		"*3\r\n$3\r\nSET\r\nnonsense",
		"*3\r\n$3\r\nSET..$1",
		"*x",
		"nonsense",
		"\x00\x00\x00\x00",
	} {
		_, _, err := replayed(t, slices.Concat(first, []byte(rest)))
		assert.ErrorContains(t, err, "offset 27: the file is damaged", "%q", rest)
	}
}

func TestAnIncompleteWriteMayHaveAnyValue(t *testing.T) {
	rest := resp.AppendCommandString([]byte("#TS:1700000000\r\n"), "MSET", "", "*1\n$3\r\n\x00lines\n", "b", "")
	for n := range len(rest) {
		_, _, err := replayed(t, slices.Concat(appendOnly("SET a 1"), rest[:n]))
		assert.NoError(t, err, "%q", rest[:n])
	}
}

func TestAValueWithAChangedLineEndIsRefused(t *testing.T) {
	const changed = "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$3\r\na\r\nb\r\n" // the value was a, LF, b
	for _, rest := range [][]byte{nil, appendOnly("SET b 1")} {
		_, _, err := replayed(t, append([]byte(changed), rest...))
		assert.ErrorContains(t, err, "the file is damaged")
	}
}

func TestWritesThatRedisLogsButIgnoresAreSkipped(t *testing.T) {
	const full = "BF.RESERVE f 0.001 2 NONSCALING; BF.MADD f a b"
	const doc = `JSON.SET d $ {"n":1}`
	const index = "FT.CREATE i SCHEMA n NUMERIC"
	const tiny = "BF.RESERVE f 1e-320 1 EXPANSION 1" // after about ten layers, the error rate cannot be halved again
	const items = " a b c d e f g h i j k l m n o p"
	for logged, effective := range map[string]string{
		full + "; BF.ADD f c; SET k v":                       full + "; SET k v",
		full + "; MULTI; BF.ADD f c; SET k v; EXEC":          full + "; SET k v",
		full + "; BF.MADD f c d; BF.INSERT f ITEMS e":        full,
		doc + "; JSON.MSET d $.no.parent 1":                  doc,
		doc + "; JSON.MSET d $.n.scalar 1 e $ 2 d .n 3":      `JSON.SET d $ {"n":3}; JSON.SET e $ 2`,
		index + "; FT._ALIASDELIFX unknown":                  index,
		index + "; _FT._ALTERIFNX i SCHEMA ADD n NUMERIC":    index,
		tiny + strings.ReplaceAll(items, " ", "; BF.ADD f "): tiny + "; BF.MADD f" + items,
	} {
		want, _, err := replayed(t, appendOnly(effective))
		require.NoError(t, err, effective)
		got, _, err := replayed(t, appendOnly(logged))
		if assert.NoError(t, err, logged) {
			assert.Equal(t, want, got, logged)
		}
	}
}

func TestAnIndexIsDroppedWithAnEmptyOption(t *testing.T) {
	drop := resp.AppendCommandString(nil, "FT.DROPINDEX", "i", "")
	got, _, err := replayed(t, append(appendOnly("FT.CREATE i SCHEMA n NUMERIC; HSET h n 1"), drop...))
	require.NoError(t, err)
	assert.Equal(t, []string{"0 HSET h n 1"}, got)
}

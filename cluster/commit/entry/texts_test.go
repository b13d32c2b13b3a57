package entry

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
	"duva/cache/script"
	"duva/cluster/level"
	"duva/resp"
)

func TestTextsForgetThoseThatWereUsedLeastRecently(t *testing.T) {
	var texts Texts
	first := script.NewSource([]byte("first"))
	for i := range 600 {
		texts.Add(first)
		texts.Add(script.NewSource(fmt.Append(nil, i)))
	}
	require.Len(t, texts.All(), 512)
	assert.Equal(t, "89", texts.All()[0].Text())
	assert.Same(t, first, texts.All()[510])

	texts.Add(script.NewSource(make([]byte, 4<<20-len("first599"))))
	assert.Len(t, texts.All(), 3)
	texts.Add(script.NewSource(make([]byte, 4<<20+1)))
	assert.Len(t, texts.All(), 1)
}

func TestAFunctionIsWrittenWithItsLibraryAndThenWithADigest(t *testing.T) {
	const text = "#!lua name=a\nredis.register_function('f', function() return redis.call('INCR', 'k') end)"
	library, err := script.NewStore(Commands).Library([]byte(text))
	require.NoError(t, err)
	c := &cache.Call{Cmd: library.Functions[0].Row(row("fcall"), script.All), Args: words("FCALL F 0")}
	memory := make([]byte, 1000)
	w := Writer{Known: new(Texts), Make: func(n int) []byte { return memory[:0:n] }}
	var listed []*script.Source
	write := func() []byte {
		length, _ := w.Measure(c)
		w.List(c)
		w.Timing.Scripts = 1
		w.Start(1, 2, Header{Level: level.Texts}, nil, length)
		w.Call(c)
		data := w.Finish()
		listed, _ = w.Known.Apply(data, listed)
		return data
	}
	for _, form := range []string{text, string(script.SourceOf(c).Sum[:])} {
		want := resp.AppendCommandString(resp.AppendCommandString(nil, "texts", form), "fcall", "\x01\x00f", "0")
		data := write()
		assert.True(t, strings.HasSuffix(string(data), string(want)), "%q", data)
		_, void := new(Texts).Apply(data, nil)
		assert.Equal(t, form != text, void)
	}
	assert.Zero(t, testing.AllocsPerRun(10, func() { write() }))
}

// No bytes make Apply or the Reader panic.
func FuzzTexts(f *testing.F) {
	for _, call := range []string{"eval \x01\x00 0", "eval \x01\x01 0", "texts a b"} {
		f.Add(entryOf("level 6", "texts return(1)", call)[PrefixBytes:])
	}
	f.Fuzz(func(t *testing.T, commands []byte) {
		data := append(entryOf(), commands...)
		var r Reader
		r.Open(data, 1)
		r.Listed, _ = new(Texts).Apply(data, nil)
		var err error
		for err == nil {
			_, err = r.Next(new(cache.Call), nil, 16)
		}
		assert.Contains(t, []error{io.EOF, ErrDamaged}, err)
	})
}

func TestLaterEntriesDoNotChangeACopyOfTheTexts(t *testing.T) {
	a, b := script.NewSource([]byte("return 1")), script.NewSource([]byte("return 2"))
	var texts Texts
	texts.Add(a)
	texts.Add(b)
	copied := texts.Clone()
	texts.Add(a)
	assert.Equal(t, []*script.Source{b, a}, texts.All())
	assert.Equal(t, []*script.Source{a, b}, copied.All())
}

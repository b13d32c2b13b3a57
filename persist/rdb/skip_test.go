package rdb

import (
	"bytes"
	"io"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// readSkipping returns the strings of a file that have up to 1,000 bytes, and the length of the others.
func readSkipping(file []byte) (texts string, skipped int64, err error) {
	r := NewReader(bytes.NewReader(file), Options{Containers: true, SkipAbove: 1000})
	for {
		e, err := r.Next()
		if err != nil || e.Kind == KindEnd {
			return texts, r.Skipped(), err
		}
		if e.Kind == KindItem {
			texts += " " + string(e.Key) + "=" + string(e.Value)
		}
		for el, err := r.Element(); err != io.EOF; el, err = r.Element() {
			if err != nil {
				return "", 0, err
			}
			texts += string(el.Text) + string(el.Value) + ","
		}
	}
}

func TestLongStringsAreSkippedButStillChecked(t *testing.T) {
	noise, zeros := make([]byte, 300_000), make([]byte, 300_000)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	enc := Encoder{Compress: true}
	b := AppendHeader(nil, Header{})
	b = enc.AppendString(b, []byte("noise"), noise, 0)
	b = enc.AppendString(b, []byte("zeros"), zeros, 0)
	b = enc.AppendString(b, []byte("number"), []byte("17"), 0)
	for _, kind := range []Type{TypeHash, TypeExpiringHash} {
		b = enc.AppendContainer(b, []byte("hash"), kind, 2, 0)
		b = enc.AppendElement(b, &Element{Text: []byte("a"), Value: noise})
		b = enc.AppendElement(b, &Element{Text: []byte("b"), Value: []byte("c")})
	}
	b = enc.appendString(append(b, typeQuicklist2, 1, 'l', 1, nodePlain), noise)
	SetVersion(b, VersionExpiring)
	var out bytes.Buffer
	w := NewWriter(&out, true)
	_, _ = w.Write(b)
	require.NoError(t, w.Finish())
	file := out.Bytes()

	texts, skipped, err := readSkipping(file)
	require.NoError(t, err)
	require.EqualValues(t, 5*len(noise), skipped)
	assert.Equal(t, " noise= zeros= number=17 hash=a,bc, hash=a,bc, l=,", texts)

	_, _, err = readSkipping(file[:200_000])
	assert.ErrorIs(t, err, ErrTruncated)
	file[200_000]++
	_, _, err = readSkipping(file)
	assert.ErrorIs(t, err, ErrChecksum)
}

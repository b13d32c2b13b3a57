package indexset

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/persist/rdb"
	"duva/resp"
)

func text(name, field string) []byte {
	return resp.AppendCommandString(nil, "FT.CREATE", name, "SCHEMA", field, "TAG")
}

func setOf(t testing.TB, field string, names ...string) (s *Set) {
	for _, name := range names {
		var err error
		s, err = s.WithText(text(name, field))
		require.NoError(t, err)
	}
	return s
}

func texts(s *Set) (all []string) {
	for _, d := range s.All() {
		all = append(all, d.Text)
	}
	return all
}

func TestMergedReplacesDefinitionsAndLeavesBothSets(t *testing.T) {
	old := setOf(t, "old", "c", "a")
	merged, err := old.Merged(setOf(t, "new", "b", "c"))
	require.NoError(t, err)
	assert.Equal(t, []string{string(text("a", "old")), string(text("b", "new")), string(text("c", "new"))}, texts(merged))
	assert.Equal(t, texts(setOf(t, "old", "a", "c")), texts(old))
	assert.NotEqual(t, old.Get("c").Digest, merged.Get("c").Digest)
}

func TestASetHasLimits(t *testing.T) {
	for field, want := range map[string]string{"f": "there are 1000 indexes", strings.Repeat("f", 1024): "the limit is 1048576"} {
		s, err := new(Set), error(nil)
		for i := 0; i <= MaxIndexes && err == nil; i++ {
			s, err = s.WithText(text(strconv.Itoa(i), field))
		}
		assert.ErrorContains(t, err, want)
	}
}

func TestEveryDamageOfAFileIsNoticed(t *testing.T) {
	s := setOf(t, "f", "a", "b")
	file := s.File(rdb.Header{})
	read, err := ParseFile(file)
	require.NoError(t, err)
	assert.Equal(t, texts(s), texts(read))
	for i := range file {
		_, err := ParseFile(file[:i])
		assert.Error(t, err, "cut at %d", i)
		file[i] ^= 0x40
		_, err = ParseFile(file)
		assert.Error(t, err, "byte %d", i)
		file[i] ^= 0x40
	}
}

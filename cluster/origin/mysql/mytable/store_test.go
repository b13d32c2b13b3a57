package mytable

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/origin"
	"duva/cluster/origin/mysql/mywire"
	"duva/config"
)

func TestAWriteConflictsUnlessItsRowIsTheExpectedOne(t *testing.T) {
	l, expected := usersLine(t), &origin.Expected{Exists: true, Whole: true, Value: []byte(`{"name":"Ada"}`)}
	for stored, want := range map[string]error{"1,Ada": nil, "1,Bob": origin.ErrConflict, "": origin.ErrConflict} {
		old, err := l.rowOf(resultOf("id,name", strings.Fields(stored)...), keyOne.Stars, newYear)
		require.NoError(t, err)
		_, err = l.changeOf(&origin.Write{Key: keyOne, Value: []byte("{}"), Expects: expected}, old, newYear)
		assert.Equal(t, want, err, stored)
	}
}

func TestABatchIsStoredOnlyAtItsPosition(t *testing.T) {
	for position, want := range map[string]error{"4": nil, "5": nil, "6": origin.Elsewhere{Last: 6}} {
		s := Store{Mapping: OfQuery(&config.Origin{Set: "set"}, nil), From: 4, To: 5, Writes: make([]origin.Write, 1)}
		written := false
		s.Session = func(requests ...Request) (results []mywire.Result, _ error) {
			for _, r := range requests {
				written, results = written || r.SQL == "set", append(results, resultOf("seq", position))
			}
			return results, nil
		}
		failure, err := s.Run()
		require.NoError(t, err)
		assert.Equal(t, want, failure, position)
		assert.Equal(t, position == "4", written, position)
	}
}

func TestADeadlockIsAnOutageAndADuplicateIsNot(t *testing.T) {
	assert.True(t, origin.IsOutage(Classify(&mywire.Error{Code: 1213, State: "40001"})))
	assert.False(t, origin.IsOutage(Classify(&mywire.Error{Code: duplicateEntry, State: "23000"})))
}

package pgwire

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAColumnOutsideTheSelectionIsUnknown(t *testing.T) {
	all := []field{{plain: "id"}, {plain: "secret"}, {plain: "name"}}
	users := table{fields: all, key: all[:1], places: map[string]int{"id": 0, "secret": 1, "name": 2}}
	require.NoError(t, users.restrict(&Source{Columns: "id,name", Write: true}))
	assert.Equal(t, []field{all[0], all[2]}, users.fields)
	assert.Equal(t, map[string]int{"id": 0, "name": 1}, users.places)
}

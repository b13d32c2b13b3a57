package rdb

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAUseBelongsToOneItem(t *testing.T) {
	uses := []Use{{Idle: 1 << 31, HasIdle: true}, {}, {Freq: 255, HasFreq: true}, {HasIdle: true, HasFreq: true}, {}}
	uses = append(uses, Use{Idle: 3, HasIdle: true, Ticks: 900, HasTicks: true}, Use{Idle: 3, HasIdle: true})
	file := []byte("REDIS0009")
	for _, use := range uses {
		file = (&Encoder{Use: use}).AppendString(file, []byte("k"), []byte("v"), 5)
	}
	r := NewReader(bytes.NewReader(file), Options{})
	for _, use := range uses {
		e, err := r.Next()
		require.NoError(t, err)
		assert.Equal(t, use, e.Use)
		assert.EqualValues(t, 5, e.Deadline)
	}
}

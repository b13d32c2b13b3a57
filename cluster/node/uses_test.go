package node

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/persist/rdb"
)

func TestOneOpcodeKeepsTheMostReadKeysAhead(t *testing.T) {
	of := func(hits uint8, ticks uint16, idle uint32) rdb.Use {
		return portableUse(rdb.Use{Idle: idle, HasIdle: true, Freq: 5 + hits, HasFreq: true, Ticks: ticks, HasTicks: true})
	}
	var frequencies []uint8
	for _, use := range []rdb.Use{of(5, 0, 0), of(5, 9, 0), of(5, 99, 0), of(1, 0, 0), of(0, 30, 0), of(1, 99, 0)} {
		assert.Equal(t, rdb.Use{Freq: use.Freq, HasFreq: true}, use)
		frequencies = append(frequencies, use.Freq)
	}
	assert.IsDecreasing(t, frequencies)
	assert.Equal(t, rdb.Use{Idle: 600, HasIdle: true}, of(0, 30, 600))
	assert.Equal(t, rdb.Use{Idle: 600, HasIdle: true}, of(5, 999, 600))
}

package importio

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAFillWithoutRoomFails(t *testing.T) {
	file := strings.NewReader("REDIS0009\x00\x01k\x01v\xff" + strings.Repeat("\x00", 8))
	s := (&flakyLeader{full: true}).server(t)
	_, err := s.Fill(t.Context(), io.NewSectionReader(file, 0, file.Size()), func(int64) {})
	assert.ErrorContains(t, err, "memory has run out after 0 of 1 keys")
}

package session

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAClusterAnnouncesTheVersionOfItsLevel(t *testing.T) {
	w := newWorld()
	w.shared.Version = "8.6.0"
	assert.Contains(t, w.connect().do(lines("HELLO")), "8.6.0")

	to := w.member("foo", "")
	to.Level = 3
	assert.Contains(t, w.connect().do(lines("HELLO")), "7.4.0")
	to.Level = 4
	assert.Contains(t, w.connect().do(lines("HELLO")), "8.6.0")
}

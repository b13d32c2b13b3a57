package daemon

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestConfigSetKeepsAnAddressToListenOn(t *testing.T) {
	p := startProgram(t)
	assert.Contains(t, p.ask("CONFIG SET bind -192.0.2.1"), "Failed to bind", "no start could use this value")
	assert.Equal(t, "+OK\r\n", p.ask(`CONFIG SET bind "127.0.0.1 -192.0.2.1"`))
	p.ask("SHUTDOWN NOSAVE")
	<-p.ended
}

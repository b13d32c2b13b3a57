package session

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cache"
)

func TestEachWaitingMessageIsCheckedAgainstChangedRights(t *testing.T) {
	w := newWorld()
	w.set(t, "ann", "on nopass allchannels +@all")
	c := w.as("ann")
	recheck := func(channel string) string {
		args := bytes.Fields([]byte("publish " + channel + " text"))
		return c.RecheckMessage(&cache.Call{Cmd: w.shared.Table.Find(args), Args: args})
	}
	assert.Empty(t, recheck("secret"))
	w.set(t, "ann", "resetchannels &open")
	assert.Empty(t, recheck("open"))
	assert.Contains(t, recheck("secret"), "NOPERM")
}

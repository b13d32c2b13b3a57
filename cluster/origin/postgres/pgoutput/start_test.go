package pgoutput

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestTheSlotEndsWithItsConnection(t *testing.T) {
	assert.Contains(t, string(Start{Slot: "a"}.Begin(nil)), "CREATE_REPLICATION_SLOT a TEMPORARY ")
}

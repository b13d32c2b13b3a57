package cluster

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// A node asks twice a second to be accepted, each time another member. The first refusal is not logged, nor are equal ones of several
// members.
func TestARefusalOfTheClusterIsLoggedOnce(t *testing.T) {
	var log bytes.Buffer
	a := memberActor{log: slog.New(slog.NewTextHandler(&log, nil))}
	a.waitReason("a:1", "there is no cluster yet")
	assert.Empty(t, log.String())
	for range 3 {
		a.waitReason("a:1", "a:1: the two nodes have different secrets")
		a.waitReason("b:1", "b:1: the two nodes have different secrets")
	}
	assert.Equal(t, 1, strings.Count(log.String(), "the two nodes have different secrets"), log.String())
	a.waitReason("b:1", "the node belongs to another cluster")
	assert.Contains(t, log.String(), "the node belongs to another cluster")
}

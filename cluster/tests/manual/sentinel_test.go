package manual

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

// Some libraries refuse a Sentinel whose ROLE is that of a server, so the first advice must work for them too.
func TestTheManualRecommendsTheSentinelPortFirst(t *testing.T) {
	_, section, _ := strings.Cut(pages(t)[".docs/cluster.md"], "# Sentinel\n\n")
	first, _, _ := strings.Cut(section, "\n\n")
	assert.Contains(t, first, "sentinel-port")
}

package netio

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestFilesForOtherProgramsHaveOneOpcodeOfUse(t *testing.T) {
	n := startNode(t, "tcp", "--maxmemory", "64mb", "--maxmemory-policy", "allkeys-lhd")
	n.accepts(t, "SET greeting hello;GET greeting")
	_, backup := startHTTP(t, n).get("/api/backup")
	before, _, _ := strings.Cut(backup, "\x00\x08greeting")
	use := before[strings.LastIndex(before, "\xfe\x00")+2:]
	assert.Equal(t, 1, strings.Count(use, "\xf8")+strings.Count(use, "\xf9"), "%q", use)
}

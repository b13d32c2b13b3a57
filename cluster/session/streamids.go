package session

import (
	"bytes"
	"strings"

	"duva/cache"
)

// withStreamIDs returns the error for a refused command. If it tells another node to repeat an XREAD at the next
// leader, it ends with the ids behind which the command has waited here:
//
//	MOVED 3300 10.0.0.2:6379 1700000000000-0 0-0
//
// The other node knows only the client's $, which would skip the entries that the next leader has added meanwhile.
// Earlier releases read only the first word, so this needs no level.
func (s *Session) withStreamIDs(text string, cmd *cache.Command, args [][]byte) string {
	readsStreams := cmd.StreamsFrom != 0 && cmd.Flags&cache.ReadOnly != 0
	if !s.relay || !readsStreams || !cmd.Blocks(args) || !strings.HasPrefix(s.worded(text), "MOVED ") {
		return text
	}
	streams, _ := cmd.CountKeys(args)
	words := []string{s.worded(text)}
	for _, id := range args[len(args)-streams:] {
		if len(id) == 0 || len(bytes.Trim(id, "0123456789-")) > 0 {
			id = []byte("$") // the other node keeps its own argument
		}
		words = append(words, string(id))
	}
	return strings.Join(words, " ")
}

package session

import (
	"strings"

	"duva/cache"
	"duva/resp"
)

// Size of the picture in characters.
const lolwutWidth, lolwutHeight = 48, 6

// lolwut: LOLWUT [VERSION version] [any ...]
// It draws mountains, which change every second, and shows the version.
func lolwut(s *Session, args [][]byte, out *resp.Reply) {
	if len(args) > 2 && cache.Is(args[1], "version") {
		if _, ok := cache.ParseInt(args[2]); !ok {
			out.Error(cache.ErrNotInteger)
			return
		}
	}
	out.Verbatim("txt", mountains(uint64(s.micros/1e6))+"Redis ver. "+s.shared.RedisVersion()+"\n")
}

// mountains draws a mountain range whose heights are a random walk.
func mountains(seed uint64) string {
	var heights [lolwutWidth]int
	h := lolwutHeight / 2
	for i := range heights {
		seed = seed*6364136223846793005 + 1442695040888963407
		h = min(lolwutHeight, max(1, h+int(seed>>62)%3-1))
		heights[i] = h
	}
	var b strings.Builder
	for row := lolwutHeight; row > 0; row-- {
		for _, h := range heights {
			switch {
			case h == row:
				b.WriteByte('^')
			case h > row:
				b.WriteByte(':')
			default:
				b.WriteByte(' ')
			}
		}
		b.WriteByte('\n')
	}
	return b.String()
}

package session

import (
	"duva/cache"
	"duva/resp"
)

// mute is the state of CLIENT REPLY.
type mute struct {
	off  bool // drop all replies
	skip bool // drop the reply to the next command
	lift bool // send the reply to the current command nevertheless
}

// next reports whether to drop the reply to the next command.
func (m *mute) next() bool {
	silent := m.off || m.skip
	m.skip = false
	return silent
}

// Unmute sends the reply to NodeCall in spite of CLIENT REPLY. As in Redis, confirmations of subscriptions count as messages.
func (r *Round) Unmute() { r.calls[r.alone].silent = false }

// clientReply: CLIENT REPLY ON|OFF|SKIP
func clientReply(s *Session, args [][]byte, out *resp.Reply) {
	switch {
	case cache.Is(args[2], "on"):
		s.mute = mute{lift: true}
		out.OK()
	case cache.Is(args[2], "off"):
		s.mute.off = true
	case cache.Is(args[2], "skip"):
		s.mute.skip = !s.mute.off
	default:
		out.Error(cache.ErrSyntax)
	}
}

// clientNoEvict: CLIENT NO-EVICT ON|OFF
func clientNoEvict(s *Session, args [][]byte, out *resp.Reply) { s.turn(&s.noEvict, args, out) }

// turn sets an option of the session by a command such as CLIENT NO-EVICT ON|OFF.
func (s *Session) turn(option *bool, args [][]byte, out *resp.Reply) {
	on := cache.Is(args[2], "on")
	if !on && !cache.Is(args[2], "off") {
		out.Error(cache.ErrSyntax)
		return
	}
	*option = on
	s.revision++
	out.OK()
}

// NoEvict reports whether CLIENT NO-EVICT protects the client from maxmemory-clients.
func (s *Session) NoEvict() bool { return s.noEvict }

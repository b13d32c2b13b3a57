package session

import (
	"duva/cache"
	"duva/cluster/session/splitcheck"
	"duva/resp"
)

// Tracking says for which reads the node has to remember that the client may keep a copy (CLIENT TRACKING).
// The node sets it, and sends the invalidations.
type Tracking uint8

const (
	TrackKeys   Tracking = 1 << iota // tracking is on
	Broadcast                        // the client watches prefixes, so its reads are not remembered
	OptIn                            // remember only reads of the command after CLIENT CACHING YES
	OptOut                           // do not remember reads of the command after CLIENT CACHING NO
	cachingSaid                      // CLIENT CACHING applies to the next command
)

// Tracking returns the client's tracking mode.
func (s *Session) Tracking() Tracking { return s.tracking &^ cachingSaid }

// Track changes the tracking mode. A CLIENT CACHING that applies to the next command still does, unless
// tracking ends.
func (s *Session) Track(t Tracking) {
	if t != 0 {
		t |= s.tracking & cachingSaid
	}
	if t != 0 && s.whole() {
		s.noteHazard(splitcheck.Tracking, 0)
	}
	s.tracking = t
	s.revision++
}

// CachingSaid reports whether CLIENT CACHING applies to the next command.
func (s *Session) CachingSaid() bool { return s.tracking&cachingSaid != 0 }

// Subscribe sets whether the client has subscriptions. If so, RESP2 allows only a few commands.
func (s *Session) Subscribe(has bool) { s.subscribed = has }

// Subscribed reports whether the client has subscriptions.
func (s *Session) Subscribed() bool { return s.subscribed }

// errSubscribed returns the error for all other commands.
func errSubscribed(cmd *cache.Command) string {
	return "ERR Can't execute '" + cmd.Name + "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context"
}

// NoTouch reports whether CLIENT NO-TOUCH is on.
func (s *Session) NoTouch() bool { return s.noTouch }

// mark sets the marks on a call that CLIENT TRACKING and CLIENT NO-TOUCH require.
func (s *Session) mark(c *cache.Call) {
	if s.noTouch {
		c.Marks |= cache.NoTouch
	}
	if s.tracking == 0 {
		return
	}
	c.Client = s.id
	if c.Cmd.Flags&cache.ReadOnly != 0 && s.remembers() {
		c.Marks |= cache.Remembers
	}
}

// remembers reports whether the client keeps copies of the keys that its next command reads.
func (s *Session) remembers() bool {
	said := s.tracking&cachingSaid != 0
	return s.tracking != 0 && s.tracking&Broadcast == 0 && (s.tracking&OptIn == 0 || said) && (s.tracking&OptOut == 0 || !said)
}

// restoreCaching sets whether CLIENT CACHING applies to the next command, when commands are admitted again.
func (s *Session) restoreCaching(said bool) {
	s.tracking &^= cachingSaid
	if said && s.tracking != 0 { // a later RESET may have ended tracking
		s.tracking |= cachingSaid
	}
}

// endCaching ends the effect of CLIENT CACHING after the command or the transaction that follows it. Other CLIENT
// commands in between do not count.
func (s *Session) endCaching(args [][]byte) {
	if s.multi != nil {
		return
	}
	if !cache.Is(args[0], "client") || s.shared.Table.Find(args) == nil {
		s.tracking &^= cachingSaid
	}
}

// clientCaching: CLIENT CACHING YES|NO
func clientCaching(s *Session, args [][]byte, out *resp.Reply) {
	yes, no := cache.Is(args[2], "yes"), cache.Is(args[2], "no")
	switch {
	case s.tracking == 0:
		out.Error("ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled")
	case !yes && !no:
		out.Error(cache.ErrSyntax)
	case yes && s.tracking&OptIn == 0:
		out.Error("ERR CLIENT CACHING YES is only valid when tracking is enabled in OPTIN mode.")
	case no && s.tracking&OptOut == 0:
		out.Error("ERR CLIENT CACHING NO is only valid when tracking is enabled in OPTOUT mode.")
	default:
		s.tracking |= cachingSaid
		out.OK()
	}
}

// clientNoTouch: CLIENT NO-TOUCH ON|OFF
func clientNoTouch(s *Session, args [][]byte, out *resp.Reply) { s.turn(&s.noTouch, args, out) }

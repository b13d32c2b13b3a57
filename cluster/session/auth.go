package session

import (
	"slices"

	"duva/cache"
	"duva/cluster/acl"
	"duva/resp"
)

// Replies to clients that have not given the right password. The texts are Redis's.
const (
	errNoAuth      = "NOAUTH Authentication required."
	errWrongPass   = "WRONGPASS invalid username-password pair or user is disabled."
	errNoPassword  = "ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?"
	errHelloNoAuth = "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> " +
		"option can be used to authenticate the client and select the RESP protocol version at the same time"
)

// Users returns the users in force.
func (sh *Shared) Users() *acl.Users { return sh.users.Load() }

// UpdateUsers replaces the users by the result of change, from the next round of each session on. change must be pure, because it is
// called again if another goroutine has replaced the users meanwhile. Its error leaves them unchanged.
func (sh *Shared) UpdateUsers(change func(*acl.Users) (*acl.Users, error)) error {
	for {
		old := sh.users.Load()
		next, err := change(old)
		if err != nil {
			return err
		}
		if sh.users.CompareAndSwap(old, next) {
			return nil
		}
	}
}

// RequirePassword replaces the passwords of the default user, which clients are before they send AUTH. "" removes them: then every
// password is accepted, and none is needed. As in Redis, clients that are authenticated stay so.
func (sh *Shared) RequirePassword(password string) {
	err := sh.UpdateUsers(func(users *acl.Users) (*acl.Users, error) { return acl.RequirePassword(users, password) })
	if err != nil {
		panic("session: the default user cannot get a password: " + err.Error())
	}
}

// authenticate returns the user if the name and the password are right, or nil. It notes wrong ones: see TakeDenials.
func (s *Session) authenticate(command []byte, name string, password []byte) *acl.User {
	user := s.shared.users.Load().Authenticate(name, password)
	if user == nil {
		s.note(acl.Login, command, name, s.multi != nil)
	}
	return user
}

// Certify authenticates the client without a password, as the first enabled user among some names. It reports whether
// there is one.
func (s *Session) Certify(names []string) bool {
	users := s.shared.users.Load()
	for _, name := range names {
		if user := users.Get(name); user != nil && slices.Contains(user.Flags(), "on") {
			s.users = users
			s.enter(user)
			return true
		}
	}
	return false
}

// arrive puts the session into the state of a new connection: authenticated only if no password is
// required.
func (s *Session) arrive() {
	s.users = s.shared.users.Load()
	s.become(s.users.Default(), s.users.Default().Open())
}

// enter marks the client as authenticated.
func (s *Session) enter(user *acl.User) {
	s.become(user, true)
	s.revision++
}

// become sets the user of the client. nil: the client may do everything.
func (s *Session) become(user *acl.User, inside bool) {
	s.user, s.inside, s.bound = user, inside, user != nil && !user.Everything()
	s.limit()
}

// follow notes that other users are in force. The session ends if its user was deleted.
func (s *Session) follow(users *acl.Users) {
	s.users = users
	if s.user == nil {
		return
	}
	user, deleted := users.Present(s.user)
	s.closing = s.closing || deleted
	s.become(user, s.inside)
}

// User returns the client's user, or nil if the session stands for another node.
func (s *Session) User() *acl.User { return s.user }

// trusted reports whether the commands come from another node, which has checked the rights of its client. A relayed
// session with a user carries the commands of that user, from the HTTP port of the other node.
func (s *Session) trusted() bool { return s.relay && s.user == nil }

// limit sets the limits of the parser. A client that has yet to authenticate may send only small commands.
func (s *Session) limit() {
	l := s.limits
	l.Unauthenticated = s.Locked()
	s.parser.SetLimits(l)
}

// Locked reports whether the client has yet to authenticate.
func (s *Session) Locked() bool { return !s.inside && !s.shared.users.Load().Default().Open() }

// refuse replies to a command with an error instead of running it.
func (s *Session) refuse(r *Round, cmd *cache.Command, text string) {
	text = s.worded(text)
	switch {
	case cmd == s.shared.exec:
		text = s.discardFor(text)
	case s.multi != nil:
		s.multi.aborted = true
	}
	s.addError(r, cmd, nil, text).refused = true
	s.last = cmd
}

// auth: AUTH [username] password
func auth(s *Session, args [][]byte, out *resp.Reply) {
	name, password := acl.Default, args[1]
	switch len(args) {
	case 2:
		if s.shared.users.Load().Default().NeedsNoPassword() {
			out.Error(errNoPassword)
			return
		}
	case 3:
		name, password = string(args[1]), args[2]
	default:
		out.Error(cache.ErrSyntax)
		return
	}
	user := s.authenticate(args[0], name, password)
	if user == nil {
		out.Error(errWrongPass)
		return
	}
	s.enter(user)
	out.OK()
}

// reset returns the session to the state of a new connection. As in Redis, the library's name and version
// stay.
func reset(s *Session, args [][]byte, out *resp.Reply) {
	s.db, s.proto, s.name = 0, 2, ""
	s.tracking, s.noTouch, s.noEvict, s.subscribed, s.monitor, s.readOnly = 0, false, false, false, false, false
	s.mute = mute{lift: s.mute.off}
	s.endMulti()
	s.revision++
	s.arrive()
	out.Proto = 2
	out.Simple("RESET")
}

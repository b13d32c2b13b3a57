package importer

import (
	"errors"
	"math"
	"strings"
	"time"

	"duva/cache"
)

// Action is a subcommand of IMPORT.
type Action uint8

const (
	From Action = iota
	Status
	Finish
	Stop
)

// Request is an IMPORT command.
type Request struct {
	Action Action
	Source Source        // of From
	Pause  time.Duration // of Finish: the longest time for which writes wait at the source
	Force  bool          // of Finish: accept the loss of what this server does not support
}

// Source is a Redis server whose keys are imported.
type Source struct {
	Host, Port     string
	User, Password string // empty: none
	TLS            bool
	AnyName        bool // with TLS, the certificate of the source need not have the name Host
	Replace        bool // keys of the source replace those that exist here
}

// defaultPause is the longest time for which FINISH stops writes at the source, unless the command has another one.
const defaultPause = time.Second

var errSyntax = errors.New(cache.ErrSyntax)

// Parse returns the request of a command:
//
//	IMPORT FROM host port [AUTH [user] password] [TLS [ANYNAME]] [REPLACE]
//	IMPORT STATUS
//	IMPORT FINISH [milliseconds] [FORCE]
//	IMPORT STOP
//
// The word after a password is taken for TLS or REPLACE if it is one of these, so a user's password cannot be such a word.
func Parse(args [][]byte) (r Request, err error) {
	name, rest := args[1], args[2:]
	switch {
	case cache.Is(name, "from") && len(rest) >= 2:
		r.Source, err = parseSource(rest)
	case cache.Is(name, "finish"):
		r.Action, r.Pause = Finish, defaultPause
		if len(rest) > 0 && !cache.Is(rest[0], "force") {
			ms, ok := cache.ParseInt(rest[0])
			if !ok || ms <= 0 || ms > math.MaxInt32 {
				return r, errors.New("ERR the pause is not a number of milliseconds")
			}
			r.Pause, rest = time.Duration(ms)*time.Millisecond, rest[1:]
		}
		if len(rest) > 0 && cache.Is(rest[0], "force") {
			r.Force, rest = true, rest[1:]
		}
		if len(rest) > 0 {
			err = errSyntax
		}
	case cache.Is(name, "status") && len(rest) == 0:
		r.Action = Status
	case cache.Is(name, "stop") && len(rest) == 0:
		r.Action = Stop
	default:
		err = errSyntax
	}
	return r, err
}

func parseSource(args [][]byte) (s Source, err error) {
	port, ok := cache.ParseInt(args[1])
	if !ok || port < 1 || port > 65535 {
		return s, errors.New("ERR the port is not a number from 1 to 65535")
	}
	s.Host, s.Port = string(args[0]), string(args[1])
	for args = args[2:]; len(args) > 0; args = args[1:] {
		switch {
		case cache.Is(args[0], "auth") && len(args) > 1 && s.Password == "":
			args = args[1:]
			if len(args) > 1 && !cache.Is(args[1], "tls") && !cache.Is(args[1], "replace") {
				s.User, args = string(args[0]), args[1:]
			}
			s.Password = string(args[0])
		case cache.Is(args[0], "tls"):
			s.TLS = true
			if len(args) > 1 && cache.Is(args[1], "anyname") {
				s.AnyName, args = true, args[1:]
			}
		case cache.Is(args[0], "replace"):
			s.Replace = true
		default:
			return s, errSyntax
		}
	}
	if s.Host == "" || strings.ContainsAny(s.Host, "/@?# ") {
		return s, errors.New("ERR the host is not a name or an address")
	}
	return s, nil
}

package pgwire

import (
	"fmt"

	"duva/cluster/origin"
)

// Talk is one task on a connection: requests, and their answers. Login, Prepare, Loads and Stores implement it.
type Talk interface {
	// Begin appends the first requests to out.
	Begin(out []byte) []byte

	// Receive handles a message of the server. It appends further requests to out. done means that the connection is ready
	// for the next Talk. After an error the connection cannot be used any more. The memory of body is valid during the
	// call.
	Receive(kind byte, body, out []byte) (answer []byte, done bool, err error)
}

// Continue gives the messages in the input to a Talk. It returns the number of bytes used; the caller keeps the rest, and
// calls Continue again when more has arrived.
func Continue(t Talk, in, out []byte) (used int, answer []byte, done bool, err error) {
	limit := rowBytes
	if _, ok := t.(*Login); ok {
		limit = loginBytes
	}
	for !done {
		kind, body, n, err := scan(in[used:], limit)
		if n == 0 || err != nil {
			return used, out, false, err
		}
		used += n
		switch kind {
		case kindNotice:
			if noticed, ok := t.(*Noticed); ok {
				noticed.notice(body)
			}
			continue
		case kindNotification, kindParameterStatus:
			continue
		case kindError:
			err = parseError(body)
			if e, ok := err.(*Error); !ok || e.Fatal {
				return used, out, false, err
			}
		}
		if out, done, err = t.Receive(kind, body, out); err != nil {
			return used, out, false, err
		}
	}
	return used, out, true, nil
}

func unexpected(kind byte) error {
	return fmt.Errorf("the server sent an unexpected message %q", kind)
}

// verdict returns an origin.Refused if the server understood a request and refused it. It returns the error itself if the
// server could not work: then the same request may succeed later.
func verdict(err error) error {
	e, ok := err.(*Error)
	if !ok || len(e.Code) != 5 {
		return err
	}
	switch e.Code[:2] {
	case "08", // connection
		"25", // transaction, for example on a replica that only reads
		"28", // authorization
		"40", // rollback, for example after a deadlock
		"53", // insufficient resources
		"55", // not in the right state, for example locked
		"57", // intervention of an operator
		"58", // system
		"F0", "XX":
		return e
	}
	return origin.Refused{Reason: e.Message}
}

// needs returns the end of a sentence that names the rights for a statement if the error says that one is missing, and else "".
func needs(e *Error, rights string) string {
	if e.Code != "42501" {
		return ""
	}
	return "; the user needs " + rights
}

// outdated reports whether an error says that a prepared statement no longer fits the tables, or has vanished. A new
// connection prepares it again.
func outdated(err error) bool {
	e, ok := err.(*Error)
	if !ok || e.within {
		return false
	}
	switch e.Code {
	case "0A000", // cached plan must not change result type
		"26000", // prepared statement does not exist
		"42703", // column does not exist
		"42P01": // table does not exist
		return true
	}
	return false
}

// unfit reports whether an error before BindComplete says that the text of a parameter does not fit its type, such as x for an int.
// Other errors, such as a division by zero, say nothing about the existence of a key. Neither do any errors after BindComplete, because
// the server reads rows then.
func unfit(err error) bool {
	e, ok := err.(*Error)
	if !ok {
		return false
	}
	switch e.Code {
	case "22P02", // invalid text
		"22P03", // invalid binary representation
		"22P05", // the character has no equivalent in the encoding of the database
		"22001", // too long for a domain
		"23514", // the check of a domain fails
		"22003", // number out of range
		"22007", // invalid date or time
		"22008", // date or time out of range
		"22009", // time zone out of range
		"22015", // interval out of range
		"22021": // invalid character, for example a zero byte
		return true
	}
	return false
}

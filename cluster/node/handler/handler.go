// Package handler holds a few helpers shared by the command handlers in packages node and origincache. They parse
// common arguments and write common replies, so that all commands use the same messages.
package handler

import (
	"strings"
	"time"

	"duva/cache"
	"duva/resp"
)

// LongestWait caps a timeout or pause, so that it cannot overflow a time.Duration.
const LongestWait = 100 * 365 * 24 * time.Hour

// ParseTimeout parses a timeout in milliseconds, capped at LongestWait. If the argument is invalid, it writes an error
// reply and returns false.
func ParseTimeout(call *cache.Call, arg []byte) (_ time.Duration, ok bool) {
	millis, ok := cache.ParseInt(arg)
	switch {
	case !ok:
		call.Reply.Error("ERR timeout is not an integer or out of range")
		return 0, false
	case millis < 0:
		call.Reply.Error("ERR timeout is negative")
		return 0, false
	}
	return time.Duration(min(millis, LongestWait.Milliseconds())) * time.Millisecond, true
}

// ErrorOr returns write if err is nil. Otherwise it returns a function that replies with prefix followed by the error.
// An UNKNOWN error gets no prefix.
func ErrorOr(prefix string, err error, write func(*resp.Reply)) func(*resp.Reply) {
	if err != nil {
		if strings.HasPrefix(err.Error(), "UNKNOWN ") { // clients must see that the command may have succeeded
			prefix = ""
		}
		return func(r *resp.Reply) { r.Error(prefix + err.Error()) }
	}
	return write
}

// AppendList appends an array of bulk strings.
func AppendList(r *resp.Reply, list []string) {
	r.Array(len(list))
	for _, text := range list {
		r.BulkString(text)
	}
}

// Flag returns 1 for true and 0 for false, as INFO shows them.
func Flag(on bool) int {
	if on {
		return 1
	}
	return 0
}

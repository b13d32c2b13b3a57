package config

import (
	"cmp"
	"fmt"
	"strings"
)

// subject returns the first part of the error message, which says what is invalid. shown is the value with secrets
// removed.
func (f Fault) subject(shown string) string {
	var what string
	switch {
	case f.Setting == "file":
		what = fmt.Sprintf("cannot use the file %q", shown)
	case shown == "(hidden)":
		what = "invalid " + f.Setting
	case f.Setting == "line":
		what = "invalid " + shown + " line"
	case shown == "" && f.Setting != "argument":
		what = "missing value for " + f.Setting
	default:
		what = fmt.Sprintf("invalid %s %q", f.Setting, shown)
	}
	if f.Source == "" || f.Source == "command line" || f.Source == "default" && shown == "" {
		return what
	}
	return what + " (" + f.Source + ")"
}

// expected describes the accepted values, to follow the word "expected" in a message.
func (s *Setting) expected() string {
	if s.isFile() {
		return "the path of a file"
	}
	span := s.want()
	if strings.Contains(span, " to ") {
		span = "from " + span
	} else {
		span = "of " + span
	}
	return cmp.Or(map[Kind]string{
		Number:  "a whole number " + span,
		Octal:   "an octal file mode such as 770",
		Memory:  "a size in bytes, kb, mb or gb, " + strings.Replace(span, "memory (kb, mb, gb), ", "", 1),
		Part:    "a size such as 512mb or 2gb, or a percentage from 1% to 100%",
		Share:   "a size such as 512mb or 2gb, or a percentage from 1% to 100%",
		Seconds: "a duration " + span,
		Millis:  "a duration " + span,
		Choice:  "one of " + s.want(),
		Level:   "one of " + s.want(),
		Points:  `pairs of seconds and changes, such as 3600 1 300 100, or "" to turn off automatic saves`,
		Hosts:   "up to 16 IP addresses or host names, without ports and separated by spaces",
		Targets: "host:port addresses separated by commas, such as 10.0.0.1:6379,10.0.0.2:6379",
		Name:    "a file name without a directory; use dir to choose the directory",
		Tongues: "TLSv1.2, TLSv1.3 or both",
		Ciphers: "an OpenSSL cipher list that allows a safe TLS 1.2 cipher and has no @SECLEVEL above 2",
		Letters: "event classes from Ag$lshzxeKEtmdnocaSTIV, such as Ex",
	}[s.Kind], s.want())
}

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

// forStartup rewords the messages that are also sent as replies, for example to CONFIG SET and ACL LOAD. Programs may
// match on a reply, so only Fault.Error and startup warnings use the clearer wording. Where one string is a prefix of
// another, the longer one must come first.
var forStartup = strings.NewReplacer(
	"want at most 512 bytes: clients that have not authenticated cannot send more",
	"the password must be at most 512 bytes long, because clients cannot send more before they authenticate",
	"want 1 to 65535; the default is port + 10000: choose a lower port, or set cluster-port",
	"cluster-port defaults to port + 10000, which exceeds 65535; choose a lower port, or set cluster-port",
	"want another port than clients use", "clients already use this port; choose a different one",
	"want another port than port", "port and tls-port must differ; set port to 0 to accept only TLS connections",
	"want a file, since tls-cluster is set: it has the authority that signs the certificates of the nodes",
	"tls-cluster requires the certificate of the CA that signs the nodes' certificates; set it to that PEM file",
	"want a file, since tls-port is set", "tls-port requires it; set it to the path of a PEM file",
	"want a file, since http-tls is set", "http-tls requires it; set it to the path of a PEM file",
	"want a file, since tls-cluster is set", "tls-cluster requires it; set it to the path of a PEM file",
	"want a file, or no in tls-auth-clients",
	"it is needed to verify client certificates; set it to your CA's PEM file, or set tls-auth-clients to no",
	"want no value beside replicated, because each node has all keys: remove one of the two settings",
	"shards cannot be combined with replicated, where every node has all keys; remove one of the two",
	"want the setting replicated, too: only its nodes answer clients of Sentinel",
	"only replicated nodes serve Sentinel clients; add replicated, or remove sentinel-port",
	"want one word", "the name must be a single word",
	"want a port of its own; the port for clients answers SENTINEL without this setting",
	"another setting already uses this port; choose a different one, or remove sentinel-port, because the client "+
		"port also answers SENTINEL commands",
	"want forward beside spread-keys, because cluster clients compute other slots for the keys that the list does "+
		"not name",
	"with spread-keys, cluster clients would compute the wrong slot for unlisted keys; set redirect to forward",
	"want no, because nodes with storage memory keep no log or RDB file",
	"nodes with storage memory have no write-ahead log; remove appendonly, or use storage disk",
	`want "", because nodes with storage memory keep no log or RDB file`,
	"nodes with storage memory write no RDB file; remove save, or use storage disk",
	"want 0, because nodes with storage memory keep no log or RDB file",
	"nodes with storage memory do not use the disk; remove maxdisk, or use storage disk",
	"want at most 1024 bytes", "the list must be at most 1024 bytes long",
	"want printable text", "the list must be printable UTF-8 text",
	"want no braces: a prefix applies to the hash tag of a key that has one, so cache* names {cache}:1",
	"remove the braces; if a key has a hash tag, the prefix is compared with that, so cache* matches {cache}:1",
	"want prefixes that end in *", "expected prefixes that end in *",
	errLocation.Error(),
	"expected a directory or s3://bucket/prefix; put the service's URL in s3-endpoint, and the access key in "+
		"s3-credentials-file",
	errEndpoint.Error(),
	"an S3 bucket requires s3-endpoint; set it to a URL with no user or path, such as "+
		"https://s3.eu-west-1.amazonaws.com",
	"want a directory or a prefix, because each backup gets a name of its own",
	"expected a directory or an S3 prefix, not a file, because Duva names each backup itself",
	" is never used; in a shell, use single quotes so that it is not expanded",
	" is missing from the URL or query, where it stands for the part of the key that * matches; add it, and use "+
		"single quotes so that the shell does not expand it",
	"expected either table NAME or get QUERY, but not both",
	"a database URL must be followed by exactly one of table NAME and get QUERY, such as table users",
	"want a name such as eu-west-1", "expected a region such as eu-west-1",
	"zero bytes, as UTF-32 has, or UTF-16 without a byte order mark",
	"zero bytes, so the file is probably UTF-32, or UTF-16 without a byte order mark",
)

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

package pgurl

import (
	"slices"
	"strconv"
	"strings"
	"time"
)

// parameter is a libpq connection parameter, with the environment variable that supplies its default.
type parameter struct {
	name, variable string
	set            setter // nil if parse handles the value itself, or it has no effect
}

// setter stores a non-empty value. If the value is invalid, it returns a description of the valid ones.
type setter func(t *Target, value string) (want string)

var parameters = []parameter{
	{"service", "PGSERVICE", text(func(t *Target, v string) { t.Service = v })},
	{"host", "PGHOST", nil},
	{"hostaddr", "PGHOSTADDR", nil},
	{"port", "PGPORT", nil},
	{"dbname", "PGDATABASE", text(func(t *Target, v string) { t.Database = v })},
	{"user", "PGUSER", text(func(t *Target, v string) { t.User = v })},
	{"password", "PGPASSWORD", text(func(t *Target, v string) { t.password = v })},
	{"passfile", "PGPASSFILE", text(func(t *Target, v string) { t.PasswordFile = v })},
	{"require_auth", "PGREQUIREAUTH", setMethods},
	{"channel_binding", "PGCHANNELBINDING", oneOf(func(t *Target, v string) { t.Binding = v },
		"disable", "prefer", "require")},

	{"application_name", "PGAPPNAME", text(func(t *Target, v string) { t.Application = v })},
	{"fallback_application_name", "", nil},
	{"options", "PGOPTIONS", text(func(t *Target, v string) { t.Options = v })},
	{"client_encoding", "PGCLIENTENCODING", text(func(t *Target, v string) {
		if v != "auto" { // a server process has no locale, so keep the default, UTF8
			t.Encoding = v
		}
	})},

	{"target_session_attrs", "PGTARGETSESSIONATTRS", oneOf(func(t *Target, v string) { t.Kind = v },
		"any", "read-write", "read-only", "primary", "standby", "prefer-standby")},
	{"load_balance_hosts", "PGLOADBALANCEHOSTS", oneOf(func(t *Target, v string) { t.Shuffled = v == "random" },
		"disable", "random")},
	{"connect_timeout", "PGCONNECT_TIMEOUT", number(func(t *Target, n int) { t.Timeout = seconds(n) })},
	{"keepalives", "", number(func(t *Target, n int) { t.KeepAlive.Off = n == 0 })},
	{"keepalives_idle", "", number(func(t *Target, n int) { t.KeepAlive.Idle = seconds(n) })},
	{"keepalives_interval", "", number(func(t *Target, n int) { t.KeepAlive.Interval = seconds(n) })},
	{"keepalives_count", "", number(func(t *Target, n int) { t.KeepAlive.Count = max(n, 0) })},
	{"tcp_user_timeout", "", number(func(*Target, int) {})}, // the origin's timeout already limits every wait

	{"sslmode", "PGSSLMODE", oneOf(func(t *Target, v string) { t.TLS = v },
		"disable", "allow", "prefer", "require", "verify-ca", "verify-full")},
	{"requiressl", "PGREQUIRESSL", nil},
	{"sslnegotiation", "PGSSLNEGOTIATION", oneOf(func(t *Target, v string) { t.DirectTLS = v == "direct" },
		"postgres", "direct")},
	{"sslrootcert", "PGSSLROOTCERT", text(func(t *Target, v string) { t.Roots = v })},
	{"sslcrl", "PGSSLCRL", text(func(t *Target, v string) { t.Revoked = v })},
	{"sslcrldir", "PGSSLCRLDIR", text(func(t *Target, v string) { t.RevokedDir = v })},
	{"sslcert", "PGSSLCERT", text(func(t *Target, v string) { t.Certificate = v })},
	{"sslkey", "PGSSLKEY", text(func(t *Target, v string) { t.Key = v })},
	{"sslpassword", "", nil}, // an encrypted key is rejected when it is read
	{"sslcertmode", "PGSSLCERTMODE", oneOf(func(t *Target, v string) { t.CertificateMode = v },
		"disable", "allow", "require")},
	{"sslsni", "PGSSLSNI", text(func(t *Target, v string) { t.NoServerName = !isOn(v) })},
	{"sslcompression", "PGSSLCOMPRESSION", nil}, // no server supports it
	{"ssl_min_protocol_version", "PGSSLMINPROTOCOLVERSION", version(func(t *Target, v uint16) { t.LeastTLS = v })},
	{"ssl_max_protocol_version", "PGSSLMAXPROTOCOLVERSION", version(func(t *Target, v uint16) { t.MostTLS = v })},

	// A requirement that Duva can't meet is an error, because the connection would be less secure than the URL says.
	{"gssencmode", "PGGSSENCMODE", only("disable or prefer, because Duva has no GSSAPI", "disable", "prefer")},
	{"requirepeer", "PGREQUIREPEER", only("left out, because Duva does not check the owner of a socket")},
	{"replication", "", only("left out, because Duva needs an ordinary session", "0", "false", "off", "no")},
	{"krbsrvname", "PGKRBSRVNAME", nil},
	{"gsslib", "PGGSSLIB", nil},
	{"gssdelegation", "PGGSSDELEGATION", nil},
}

// ignoredLibpqParameters lists the libpq parameters that are accepted, but have no effect.
var ignoredLibpqParameters = []string{
	"tcp_user_timeout", "sslpassword", "sslcompression", "krbsrvname", "gsslib", "gssdelegation",
}

func known(name string) bool {
	return slices.ContainsFunc(parameters, func(p parameter) bool { return p.name == name })
}

// isOn parses a boolean. libpq treats a value as on only if it starts with 1, which would make "true" mean off, so we
// also accept true, yes and on. Any other value means off, as in libpq. outbound.IsYes, which serves Redis URLs, would
// accept too many values.
func isOn(value string) bool {
	return strings.HasPrefix(value, "1") || slices.Contains([]string{"true", "yes", "on"}, strings.ToLower(value))
}

func text(set func(*Target, string)) setter {
	return func(t *Target, value string) string {
		set(t, value)
		return ""
	}
}

func only(want string, values ...string) setter {
	return func(_ *Target, value string) string {
		if slices.Contains(values, value) {
			return ""
		}
		return want
	}
}

func oneOf(set func(*Target, string), values ...string) setter {
	last := len(values) - 1
	check := only(strings.Join(values[:last], ", ")+" or "+values[last], values...)
	return func(t *Target, value string) string {
		set(t, value)
		return check(t, value)
	}
}

func number(set func(*Target, int)) setter {
	return func(t *Target, value string) string {
		n, err := strconv.ParseInt(strings.TrimSpace(value), 10, 32)
		if err != nil {
			return "a whole number"
		}
		set(t, int(n))
		return ""
	}
}

func seconds(n int) time.Duration { return time.Duration(max(n, 0)) * time.Second }

// TLS protocol version numbers.
const (
	tls10 = 0x0301
	tls12 = 0x0303
)

func version(set func(*Target, uint16)) setter {
	return func(t *Target, value string) string {
		minor := slices.Index([]string{"tlsv1", "tlsv1.1", "tlsv1.2", "tlsv1.3"}, strings.ToLower(value))
		if minor < 0 {
			return "TLSv1, TLSv1.1, TLSv1.2 or TLSv1.3"
		}
		set(t, tls10+uint16(minor))
		return ""
	}
}

func setMethods(t *Target, value string) (want string) {
	for method := range strings.SplitSeq(value, ",") {
		name, forbidden := strings.CutPrefix(method, "!")
		if forbidden != (value[0] == '!') ||
			!slices.Contains([]string{"none", "password", "md5", "scram-sha-256", "gss", "sspi", "oauth"}, name) {
			return "a list of none, password, md5 and scram-sha-256, with a ! before all of them or before none"
		}
	}
	t.methods = value
	return ""
}

// unlessDefault returns the value of a variable such as PGTZ, or "" if it asks for the server's default.
func unlessDefault(value string) string {
	if strings.EqualFold(value, "default") {
		return ""
	}
	return value
}

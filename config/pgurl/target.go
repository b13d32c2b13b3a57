// Package pgurl reads the URLs of PostgreSQL databases, so that their faults are reported with those of all other settings.
package pgurl

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Target is a database, and the way to connect to it.
type Target struct {
	Hosts    []Host // to be tried in this order
	User     string
	Database string
	Options  string // command-line options for the session

	password    string // "": it is in the password file, or there is none
	Application string // the name that pg_stat_activity shows

	// TLS is disable, allow, prefer, require, verify-ca or verify-full. The rest are names of files: the certificates of trusted
	// authorities, and the client's own certificate with its key. "" stands for the usual file in the directory .postgresql.
	TLS, Roots, Certificate, Key string

	PasswordFile string // "": .pgpass in the home directory

	// The zero values of all further fields are the defaults.

	Service   string   // the section of the service file that has further parameters: see ParseService
	Addresses []string // numeric, for each of the Hosts; "": its name is resolved
	Kind      string   // of server that is wanted: target_session_attrs
	Shuffled  bool     // hosts and their addresses are tried in a random order

	Timeout   time.Duration // to open a session at one address
	KeepAlive KeepAlive

	Encoding, TimeZone, DateStyle string // of the session

	Binding string // channel_binding: disable, prefer or require
	methods string // require_auth: see Accepts

	SystemRoots         bool   // the trusted authorities are those of the system
	Revoked, RevokedDir string // a file and a directory with lists of revoked certificates
	CertificateMode     string // disable, allow or require
	DirectTLS           bool   // the handshake begins without a question
	NoServerName        bool   // the handshake does not name the host
	LeastTLS, MostTLS   uint16 // versions as in the handshake
}

// KeepAlive has the settings for the probes of TCP on a silent connection.
type KeepAlive struct {
	Off            bool
	Idle, Interval time.Duration
	Count          int
}

// Accepts reports whether the server may use a kind of authentication: none, password, md5 or scram-sha-256.
func (t *Target) Accepts(method string) bool {
	listed := strings.Split(t.methods, ",")
	if t.methods == "" || t.methods[0] == '!' {
		return !slices.Contains(listed, "!"+method)
	}
	return slices.Contains(listed, method)
}

// Host is a server, or the directory of its Unix socket.
type Host struct{ Name, Port string }

// Socket reports whether the host is a directory with a Unix socket.
func (h Host) Socket() bool { return strings.HasPrefix(h.Name, "/") }

// Address returns the arguments for net.Dial.
func (h Host) Address() (network, address string) {
	if h.Socket() {
		return "unix", h.Name + "/.s.PGSQL." + h.Port
	}
	if strings.Contains(h.Name, ":") {
		return "tcp", "[" + h.Name + "]:" + h.Port
	}
	return "tcp", h.Name + ":" + h.Port
}

const defaultPort = "5432"

// localHosts are tried if the URL names no host. libpq has one of them built in, which differs between its packages.
var localHosts = []string{"/var/run/postgresql", "/tmp", "localhost"}

// Parse reads a URL as libpq does:
//
//	postgres://user:password@host:port,host:port/database?parameter=value&..
//
// Every part after :// may be missing. getenv returns environment variables, and account is the name of the operating system's
// user. Errors do not contain parts of the URL that may be secret.
func Parse(text string, getenv func(string) string, account string) (*Target, error) {
	return parse(text, nil, getenv, account)
}

// parse is Parse with defaults, which have precedence over the environment.
func parse(text string, defaults map[string]string, getenv func(string) string, account string) (*Target, error) {
	scheme, rest, found := strings.Cut(text, "://")
	if scheme = strings.ToLower(scheme); !found || scheme != "postgres" && scheme != "postgresql" {
		return nil, errors.New("the URL must begin with postgres://")
	}
	rest, query, _ := strings.Cut(rest, "?")
	place, database, _ := strings.Cut(rest, "/")
	if strings.Contains(database, "@") {
		return nil, errors.New("the URL has an @ after a /; write a / in a password as %2F, and an @ in a database's name as %40")
	}
	login, hosts := "", place
	if i := strings.LastIndexByte(place, '@'); i >= 0 {
		login, hosts = place[:i], place[i+1:]
	}
	user, password, _ := strings.Cut(login, ":")
	names, ports := splitHosts(hosts)
	if _, err := url.PathUnescape(names); err != nil {
		return nil, errors.New("the URL has a host with a wrong percent encoding")
	}
	values := map[string]string{}
	for _, v := range [][2]string{{"user", user}, {"password", password}, {"dbname", database}, {"host", names}, {"port", ports}} {
		if err := decode(values, v[0], v[1]); err != nil {
			return nil, err
		}
	}
	if err := parseQuery(values, query); err != nil {
		return nil, err
	}
	t := &Target{}
	for _, p := range parameters {
		value := cmp.Or(values[p.name], defaults[p.name])
		if value == "" && p.variable != "" {
			value = getenv(p.variable)
		}
		if values[p.name] = value; value == "" || p.set == nil {
			continue
		}
		if want := p.set(t, value); want != "" {
			return nil, fmt.Errorf("%s must be %s", p.name, want)
		}
	}
	if err := t.setHosts(values["host"], values["hostaddr"], values["port"]); err != nil {
		return nil, err
	}
	t.Application = cmp.Or(t.Application, values["fallback_application_name"])
	t.TimeZone, t.DateStyle = unlessDefault(getenv("PGTZ")), unlessDefault(getenv("PGDATESTYLE"))
	if t.TLS == "" && isOn(values["requiressl"]) {
		t.TLS = "require"
	}
	return t, t.complete(account)
}

// decode sets a value after removing its percent encoding.
func decode(values map[string]string, name, value string) error {
	if value == "" {
		return nil
	}
	plain, err := url.PathUnescape(value)
	if err != nil || strings.Contains(plain, "\x00") {
		return fmt.Errorf("%s in the URL: each %% must be followed by two hexadecimal digits, and not by 00; write the character %% as %%25", name)
	}
	values[name] = plain
	return nil
}

func parseQuery(values map[string]string, query string) error {
	for pair := range strings.SplitSeq(query, "&") {
		if pair == "" {
			continue
		}
		name, value, found := strings.Cut(pair, "=")
		if !found {
			return errors.New("the URL has a parameter without a value after the ?")
		}
		if name == "ssl" && value == "true" { // libpq accepts this for the sake of JDBC
			name, value = "sslmode", "require"
		}
		if !known(name) && strings.Contains(query, "@") { // the name may be a part of the password
			return errors.New("the URL has an unknown parameter before an @; write a ? in a password as %3F")
		}
		if !known(name) {
			return fmt.Errorf("the URL has the unknown parameter %.40q; want only parameters of libpq", name)
		}
		if err := decode(values, name, value); err != nil {
			return err
		}
	}
	return nil
}

// splitHosts divides the part of the URL between @ and / into the values of the parameters host and port.
func splitHosts(place string) (names, ports string) {
	var allNames, allPorts []string
	for part := range strings.SplitSeq(place, ",") {
		name, port := part, ""
		if j := strings.LastIndexByte(part, ':'); j > strings.LastIndexByte(part, ']') {
			name, port = part[:j], part[j+1:]
		}
		if name == "" && port != "" {
			name = "localhost"
		}
		allNames, allPorts = append(allNames, strings.TrimSuffix(strings.TrimPrefix(name, "["), "]")), append(allPorts, port)
	}
	if !slices.ContainsFunc(allPorts, func(port string) bool { return port != "" }) {
		allPorts = nil
	}
	return strings.Join(allNames, ","), strings.Join(allPorts, ",")
}

// setHosts sets the hosts from the parameters host, hostaddr and port, which are lists with commas.
func (t *Target) setHosts(names, addresses, ports string) error {
	for name := range strings.SplitSeq(cmp.Or(names, addresses, strings.Join(localHosts, ",")), ",") {
		if strings.Contains(name, "=") && !strings.ContainsAny(name[:1], "/@") { // errors would show its password
			return errors.New("the URL has a parameter in its host; write parameters after a ?")
		}
		t.Hosts = append(t.Hosts, Host{Name: cmp.Or(name, "localhost")})
	}
	if addresses != "" {
		if t.Addresses = strings.Split(addresses, ","); len(t.Addresses) != len(t.Hosts) {
			return fmt.Errorf("hostaddr has %d addresses for %d hosts", len(t.Addresses), len(t.Hosts))
		}
	}
	numbers := strings.Split(ports, ",") // the last one counts for all further hosts
	for i := range t.Hosts {
		h := &t.Hosts[i]
		h.Port = cmp.Or(numbers[min(i, len(numbers)-1)], defaultPort)
		if port, err := strconv.ParseUint(h.Port, 10, 16); err != nil || port == 0 {
			return errors.New("the URL has a port that is not a number from 1 to 65535; write an @, : or / in a password as %40, %3A or %2F")
		}
	}
	return nil
}

// complete sets defaults and checks the values that depend on each other.
func (t *Target) complete(account string) error {
	t.User = cmp.Or(t.User, account)
	t.Database = cmp.Or(t.Database, t.User)
	t.Application = cmp.Or(t.Application, "duva")
	if t.Roots == "system" {
		t.Roots, t.SystemRoots, t.TLS = "", true, cmp.Or(t.TLS, "verify-full")
	}
	t.TLS = cmp.Or(t.TLS, "prefer")
	switch {
	case t.SystemRoots && t.TLS != "verify-full":
		return errors.New("sslrootcert=system needs sslmode=verify-full")
	case t.DirectTLS && slices.Contains([]string{"disable", "allow", "prefer"}, t.TLS):
		return errors.New("sslnegotiation=direct needs sslmode=require, verify-ca or verify-full")
	case t.MostTLS != 0 && t.MostTLS < cmp.Or(t.LeastTLS, tls12):
		return errors.New("ssl_max_protocol_version is below ssl_min_protocol_version")
	}
	return nil
}

// Password returns the password for a host. file is the text of the password file, with lines of the form
//
//	host:port:database:user:password
//
// where * fits everything, and a backslash comes before a colon or backslash that is part of a field.
func (t *Target) Password(h Host, file string) string {
	if t.password != "" {
		return t.password
	}
	if h.Socket() && slices.Contains(localHosts, h.Name) {
		h.Name = "localhost"
	}
	want := [4]string{h.Name, h.Port, t.Database, t.User}
lines:
	for line := range strings.Lines(file) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		line = strings.TrimRight(line, "\r\n")
		for _, w := range want {
			field, rest, found := cutField(line)
			if !found || field != w && field != "*" {
				continue lines
			}
			line = rest
		}
		password, _, _ := cutField(line)
		return password
	}
	return ""
}

// cutField returns the text before the first colon without a backslash, and the text after it.
func cutField(line string) (field, rest string, found bool) {
	var b strings.Builder
	for i := 0; i < len(line); i++ {
		switch {
		case line[i] == '\\' && i+1 < len(line):
			i++
		case line[i] == ':':
			return b.String(), line[i+1:], true
		}
		b.WriteByte(line[i])
	}
	return b.String(), "", false
}

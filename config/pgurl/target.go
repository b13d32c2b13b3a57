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
)

// Target is a database, and the way to connect to it.
type Target struct {
	Hosts    []Host // to be tried in this order
	User     string
	Database string
	Options  string // command-line options for the session

	password    string // "": it is in the password file, or there is none
	Application string // the name that pg_stat_activity shows

	// TLS is disable, prefer, require, verify-ca or verify-full. The rest are names of files: the certificates of trusted
	// authorities ("": those of the system), and the client's own certificate with its key.
	TLS, Roots, Certificate, Key string

	PasswordFile string // "": .pgpass in the home directory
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

// parameter is a parameter of a URL, with the environment variable that has its default.
type parameter struct {
	name, variable string
	set            func(t *Target, value string)
}

var parameters = []parameter{
	{"host", "PGHOST", nil},
	{"port", "PGPORT", nil},
	{"dbname", "PGDATABASE", func(t *Target, v string) { t.Database = v }},
	{"user", "PGUSER", func(t *Target, v string) { t.User = v }},
	{"password", "PGPASSWORD", func(t *Target, v string) { t.password = v }},
	{"passfile", "PGPASSFILE", func(t *Target, v string) { t.PasswordFile = v }},
	{"application_name", "PGAPPNAME", func(t *Target, v string) { t.Application = v }},
	{"options", "PGOPTIONS", func(t *Target, v string) { t.Options = v }},
	{"sslmode", "PGSSLMODE", func(t *Target, v string) { t.TLS = v }},
	{"sslrootcert", "PGSSLROOTCERT", func(t *Target, v string) { t.Roots = v }},
	{"sslcert", "PGSSLCERT", func(t *Target, v string) { t.Certificate = v }},
	{"sslkey", "PGSSLKEY", func(t *Target, v string) { t.Key = v }},
	{"connect_timeout", "", nil}, // accepted because many URLs contain it; the timeout of the origin counts
}

// Parse reads a URL as libpq does:
//
//	postgres://user:password@host:port,host:port/database?parameter=value&..
//
// Every part after :// may be missing. getenv returns environment variables, and account is the name of the operating system's
// user. Errors do not contain parts of the URL that may be secret.
func Parse(text string, getenv func(string) string, account string) (*Target, error) {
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
	values := map[string]string{}
	for _, v := range []struct{ name, value string }{{"user", user}, {"password", password}, {"dbname", database}} {
		if err := decode(values, v.name, v.value); err != nil {
			return nil, err
		}
	}
	if err := parseQuery(values, query); err != nil {
		return nil, err
	}
	t := &Target{}
	for _, p := range parameters {
		value := values[p.name]
		if value == "" && p.variable != "" {
			value = getenv(p.variable)
		}
		if values[p.name] = value; p.set != nil {
			p.set(t, value)
		}
	}
	if err := t.setHosts(hosts, values["host"], values["port"]); err != nil {
		return nil, err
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
		if !slices.ContainsFunc(parameters, func(p parameter) bool { return p.name == name }) {
			var known []string
			for _, p := range parameters {
				known = append(known, p.name)
			}
			return fmt.Errorf("the URL has an unknown parameter; known are %s", strings.Join(known, ", "))
		}
		if err := decode(values, name, value); err != nil {
			return err
		}
	}
	return nil
}

// setHosts sets the hosts from the part of the URL between @ and /, or else from the parameters host and port.
func (t *Target) setHosts(place, names, ports string) error {
	if place != "" {
		for part := range strings.SplitSeq(place, ",") {
			name, port := part, ""
			if j := strings.LastIndexByte(part, ':'); j > strings.LastIndexByte(part, ']') {
				name, port = part[:j], part[j+1:]
			}
			plain, err := url.PathUnescape(strings.TrimSuffix(strings.TrimPrefix(name, "["), "]"))
			if err != nil {
				return errors.New("the URL has a host with a wrong percent encoding")
			}
			t.Hosts = append(t.Hosts, Host{plain, port})
		}
	} else {
		for name := range strings.SplitSeq(cmp.Or(names, strings.Join(localHosts, ",")), ",") {
			t.Hosts = append(t.Hosts, Host{Name: name})
		}
	}
	numbers := strings.Split(ports, ",") // the last one counts for all further hosts
	for i := range t.Hosts {
		h := &t.Hosts[i]
		h.Name = cmp.Or(h.Name, "localhost")
		h.Port = cmp.Or(h.Port, numbers[min(i, len(numbers)-1)], defaultPort)
		if port, err := strconv.ParseUint(h.Port, 10, 16); err != nil || port == 0 {
			return errors.New("the URL has a port that is not a number from 1 to 65535; write an @, : or / in a password as %40, %3A or %2F")
		}
	}
	return nil
}

// complete sets defaults and checks the values.
func (t *Target) complete(account string) error {
	t.User = cmp.Or(t.User, account)
	t.Database = cmp.Or(t.Database, t.User)
	t.Application = cmp.Or(t.Application, "duva")
	switch t.TLS {
	case "", "allow":
		t.TLS = "prefer"
	case "disable", "prefer", "require", "verify-ca", "verify-full":
	default:
		return errors.New("sslmode must be disable, allow, prefer, require, verify-ca or verify-full")
	}
	if t.Roots == "system" {
		t.Roots = ""
		if t.TLS != "verify-full" {
			return errors.New("sslrootcert=system needs sslmode=verify-full")
		}
	} else if t.Roots != "" && t.TLS == "require" {
		t.TLS = "verify-ca" // as in libpq: with the file of an authority, the certificate is checked
	}
	if (t.Certificate == "") != (t.Key == "") {
		return errors.New("sslcert and sslkey need each other")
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

package pgurl

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// environment returns a getenv with variables of the form NAME=value.
func environment(variables ...string) func(string) string {
	return func(name string) string {
		for _, v := range variables {
			if value, found := strings.CutPrefix(v, name+"="); found {
				return value
			}
		}
		return ""
	}
}

func TestURLsAreThoseOfLibpq(t *testing.T) {
	full := func(change func(t *Target)) Target {
		want := Target{Hosts: []Host{{"db", "5432"}}, User: "ada", Database: "shop", Application: "duva", TLS: "prefer"}
		change(&want)
		return want
	}
	for _, tt := range []struct {
		url  string
		want Target
	}{
		{"postgres://ada@db/shop", full(func(*Target) {})},
		{"PostgreSQL://ada@db:5433/shop", full(func(t *Target) { t.Hosts[0].Port = "5433" })},
		{"postgres://ada:p%40ss%2Fw%3A%25@db/shop", full(func(t *Target) { t.password = "p@ss/w:%" })},
		{"postgres://ada:p@ss:word@db/shop", full(func(t *Target) { t.password = "p@ss:word" })},
		{"postgres://db", full(func(t *Target) { t.User, t.Database = "account", "account" })},
		{"postgres://ada@db", full(func(t *Target) { t.Database = "ada" })},
		{"postgres://ada@db,[::1]:99,:1/shop", full(func(t *Target) { t.Hosts = []Host{{"db", "5432"}, {"::1", "99"}, {"localhost", "1"}} })},
		{"postgres://ada@%2Frun%2Fpg:1/shop", full(func(t *Target) { t.Hosts = []Host{{"/run/pg", "1"}} })},
		{"postgres:///shop?host=/run/pg,db&port=1&user=ada", full(func(t *Target) { t.Hosts = []Host{{"/run/pg", "1"}, {"db", "1"}} })},
		{"postgres:///shop?user=ada", full(func(t *Target) {
			t.Hosts = []Host{{"/var/run/postgresql", "5432"}, {"/tmp", "5432"}, {"localhost", "5432"}}
		})},
		{"postgres://ada@db/shop?sslmode=require", full(func(t *Target) { t.TLS = "require" })},
		{"postgres://ada@db/shop?ssl=true", full(func(t *Target) { t.TLS = "require" })},
		{"postgres://ada@db/shop?sslmode=require&sslrootcert=ca.pem", full(func(t *Target) { t.TLS, t.Roots = "require", "ca.pem" })},
		{"postgres://ada@db/shop?sslmode=verify-full&sslrootcert=system&connect_timeout=3", full(func(t *Target) {
			t.TLS, t.SystemRoots, t.Timeout = "verify-full", true, 3*time.Second
		})},
		{"postgres://ada@db/shop?sslrootcert=system", full(func(t *Target) { t.TLS, t.SystemRoots = "verify-full", true })},
		{"postgres://ada@db/shop?sslmode=require&channel_binding=require&options=endpoint%3Dep-1", full(func(t *Target) {
			t.TLS, t.Binding, t.Options = "require", "require", "endpoint=ep-1"
		})},
		{"postgres://ada@db/shop?gssencmode=disable&client_encoding=auto&keepalives=1&keepalives_idle=30&sslcompression=0", full(func(t *Target) {
			t.KeepAlive.Idle = 30 * time.Second
		})},
		{"postgres://ada@other:1/shop?host=/cloudsql/p:r:i&port=2", full(func(t *Target) { t.Hosts = []Host{{"/cloudsql/p:r:i", "2"}} })},
		{"postgres://ada@db,b/shop?hostaddr=::1,&target_session_attrs=primary&load_balance_hosts=random", full(func(t *Target) {
			t.Hosts, t.Addresses, t.Kind, t.Shuffled = []Host{{"db", "5432"}, {"b", "5432"}}, []string{"::1", ""}, "primary", true
		})},
		{"postgres://ada@db/shop?application_name=a%20b&options=-c%20geqo%3Doff&passfile=p", full(func(t *Target) {
			t.Application, t.Options, t.PasswordFile = "a b", "-c geqo=off", "p"
		})},
	} {
		got, err := Parse(tt.url, environment(), "account")
		if assert.NoError(t, err, tt.url) {
			assert.Equal(t, tt.want, *got, tt.url)
		}
	}
	got, err := Parse("postgres://db", environment("PGUSER=ada", "PGPASSWORD=secret", "PGDATABASE=shop", "PGPORT=7", "PGSSLMODE=disable", "PGHOST=other"), "account")
	require.NoError(t, err)
	assert.Equal(t, full(func(t *Target) { t.password, t.TLS, t.Hosts[0].Port = "secret", "disable", "7" }), *got)
}

func TestWrongURLsAreExplainedWithoutSecrets(t *testing.T) {
	for url, want := range map[string]string{
		"mysql://db":                                        "must begin with postgres://",
		"postgres:secret":                                   "must begin with postgres://",
		"postgres://ada:secret/x@db/shop":                   "write a / in a password as %2F",
		"postgres://ada:secret":                             "port that is not a number",
		"postgres://ada:secret%zz@db":                       "password in the URL: each % must be followed",
		"postgres://ada:secret%00@db":                       "password in the URL: each % must be followed",
		"postgres://%secret,x":                              "wrong percent encoding",
		"postgres://db/?secret":                             "a parameter without a value",
		"postgres://db/?pgbouncer=secret":                   `unknown parameter "pgbouncer"`,
		"postgres://ada:1?secret=1@db":                      "write a ? in a password as %3F",
		"postgres://db/?gssencmode=require":                 "Duva has no GSSAPI",
		"postgres://db/?connect_timeout=secret":             "connect_timeout must be a whole number",
		"postgres://db/?require_auth=md5,!none":             "with a ! before all of them or before none",
		"postgres://db/?sslnegotiation=direct":              "needs sslmode=require",
		"postgres://a,b/?hostaddr=::1":                      "1 addresses for 2 hosts",
		"postgres://db/?sslmode=secret":                     "sslmode must be",
		"postgres://db/?sslrootcert=system&sslmode=require": "needs sslmode=verify-full",
		"postgres://db/?password=secret%":                   "password in the URL",
		"postgres://db:1234567/?application_name=x":         "port that is not a number",
	} {
		_, err := Parse(url, environment(), "account")
		if assert.ErrorContains(t, err, want, url) {
			assert.NotContains(t, err.Error(), "secret", url)
		}
	}
}

func TestPasswordsComeFromTheFirstLineThatFits(t *testing.T) {
	const file = "# db:5432:shop:ada:comment\n" +
		"db:5432:shop:other:no\n" +
		"short:line\n" +
		"::1:5432:shop:ada:no\n" +
		`\:\:1:*:*:ada:six\:\\` + "\r\n" +
		"localhost:*:*:*:local\n" +
		"db:*:shop:ada:first:rest\n" +
		"*:*:*:*:last"
	target := Target{User: "ada", Database: "shop"}
	for _, tt := range []struct{ name, want string }{
		{"db", "first"}, {"::1", `six:\`}, {"/tmp", "local"}, {"/run/pg", "last"}, {"localhost", "local"},
	} {
		assert.Equal(t, tt.want, target.Password(Host{tt.name, "5432"}, file), tt.name)
	}
	assert.Empty(t, target.Password(Host{"db", "5432"}, ""))
	target.password = "own"
	assert.Equal(t, "own", target.Password(Host{"db", "5432"}, file))
}

func TestAServiceStandsBetweenTheURLAndTheEnvironment(t *testing.T) {
	files := []string{"[other]\nhost=no\n", "# all\n[shop]\n host=db\nport=7\nuser=bob\n\n[next]\ndbname=no\n", "[shop]\nwrong"}
	got, err := ParseService("postgres://ada@", "shop", files, environment("PGPORT=8", "PGDATABASE=shop"), "account")
	require.NoError(t, err)
	assert.Equal(t, Target{Hosts: []Host{{"db", "7"}}, User: "ada", Database: "shop", Application: "duva", TLS: "prefer"}, *got)
	_, err = ParseService("postgres://", "shop", files[2:], environment(), "account")
	assert.ErrorContains(t, err, "line 2 of the service file is wrong")
	_, err = ParseService("postgres://", "none", files, environment(), "account")
	assert.ErrorContains(t, err, "no service file has the section [none]")
}

func TestTrueDoesNotTurnAnOptionOff(t *testing.T) {
	for value, on := range map[string]bool{"1": true, "true": true, "0": false, "false": false} {
		target, err := Parse("postgres://h?sslsni="+value+"&requiressl="+value, func(string) string { return "" }, "u")
		require.NoError(t, err)
		assert.Equal(t, on, target.TLS == "require", value)
		assert.Equal(t, on, !target.NoServerName, value)
	}
}

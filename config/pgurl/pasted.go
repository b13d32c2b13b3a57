package pgurl

import (
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// pastedScheme matches the URL schemes of JDBC, SQLAlchemy, Rails and Django. It lists the driver suffixes explicitly,
// because an unknown suffix, such as +ssl, may express a requirement.
var pastedScheme = regexp.MustCompile(`^(?i)(jdbc:)?(?:(postgres|postgresql|postgis|pgsql)|mysql2?|mariadb|trilogy)` +
	`(?:\+(?:psycopg\w*|asyncpg|pg8000|pymysql|mysqldb|mysqlconnector|mariadbconnector|aiomysql|asyncmy|cymysql))?$`)

// Translate converts a database URL from another library's format to the format of Parse or ParseMySQL:
//
//	jdbc:mysql://db/shop?user=app&useSSL=true&autoReconnect=true    mysql://db/shop?sslmode=require&user=app
//
// It leaves a URL unchanged if one of those functions already accepts it, or if its scheme is unknown. Unknown
// parameters are kept, so that parsing rejects them. If several parameters configure TLS, the strictest one wins.
func Translate(text string) (string, error) {
	scheme, rest, found := strings.Cut(text, "://")
	match := pastedScheme.FindStringSubmatch(scheme)
	if !found || match == nil || isNative(text) {
		return text, nil
	}
	t := translation{jdbc: match[1] != "", postgres: match[2] != "", values: map[string]string{}}
	t.mariaDB = strings.EqualFold(scheme, "jdbc:mariadb")
	place, query, _ := strings.Cut(rest, "?")
	if t.jdbc {
		query = strings.ReplaceAll(query, "+", "%20")
	}
	for pair := range strings.SplitSeq(query, "&") {
		if err := t.add(pair); err != nil {
			return text, err
		}
	}
	t.settleTLS()
	scheme = "mysql"
	if t.postgres {
		scheme = "postgres"
	}
	return strings.TrimSuffix(scheme+"://"+place+"?"+t.query(), "?"), nil
}

// Unused returns the names of the parameters that have no effect. text is a URL as passed to Translate.
func Unused(text string) (names []string) {
	scheme, rest, _ := strings.Cut(text, "://")
	_, query, _ := strings.Cut(rest, "?")
	if !pastedScheme.MatchString(scheme) {
		return nil
	}
	for pair := range strings.SplitSeq(query, "&") {
		name, _, _ := strings.Cut(pair, "=")
		if slices.Contains(ignoredLibpqParameters, name) ||
			!known(name) && slices.Contains(ignoredParameters, folded(name)) {
			names = append(names, name)
		}
	}
	return names
}

// AsksForPublic reports whether a PostgreSQL URL selects the schema public, which Translate omits.
func AsksForPublic(text string) bool {
	scheme, rest, _ := strings.Cut(text, "://")
	match := pastedScheme.FindStringSubmatch(scheme)
	if match == nil || match[2] == "" {
		return false
	}
	t := translation{postgres: true, values: map[string]string{}}
	_, query, _ := strings.Cut(rest, "?")
	for pair := range strings.SplitSeq(query, "&") {
		_ = t.add(pair) // Translate reports the error
	}
	return strings.Trim(t.searchPath, `"`) == "public"
}

// isNative reports whether ParseMySQL accepts the URL, or Parse would with suitable environment variables.
func isNative(text string) bool {
	strictest := map[string]string{"sslmode": "verify-full"} // a default that conflicts with no other parameter
	_, asPostgres := parse(text, strictest, func(string) string { return "" }, "")
	_, asMySQL := ParseMySQL(text)
	return asPostgres == nil || asMySQL == nil
}

// translation holds a URL's parameters during Translate.
type translation struct {
	jdbc, postgres bool
	mariaDB        bool // the URL is for MariaDB's JDBC driver, whose useSsl also verifies the server

	values  map[string]string // by libpq name, percent-encoded
	unknown []string          // name=value pairs

	mode       string // the strictest sslmode that other parameters ask for
	ssl        bool   // the URL is for PostgreSQL and has ssl=true
	prisma     bool   // the URL has Prisma's sslaccept
	searchPath string
}

// Names and values are looked up in these tables in lowercase, without - and _; see folded. The exception is modes,
// which uses libpq's exact spelling.
var (
	// ignoredParameters only tune the application's connection pool or driver.
	ignoredParameters = strings.Fields(`pgbouncer connectionlimit pooltimeout sockettimeout statementcachesize pool supa
		maxconnectionlifetime maxidleconnectionlifetime poolmaxconns poolminconns preparedstatements checkouttimeout
		preparedstatementcachesize preparethreshold rewritebatchedinserts rewritebatchedstatements tcpkeepalive
		connecttimeout logintimeout readtimeout writetimeout timeout reconnect autoreconnect useunicode parsetime
		cacheprepstmts prepstmtcachesize prepstmtcachesqllimit useserverprepstmts allowpublickeyretrieval serverversion
		uselegacydatetimecode allowmultiqueries multistatements stringtype uselibpqcompat`)

	renamedParameters = map[string]string{
		"sslca": "sslrootcert", "serversslcert": "sslrootcert", "sslcert": "sslcert", "sslkey": "sslkey",
		"sslcrl": "sslcrl", "username": "user", "applicationname": "application_name",
		"channelbinding": "channel_binding", "gssencmode": "gssencmode", "sslnegotiation": "sslnegotiation",
	}

	// modes lists the values of sslmode, from least to most strict.
	modes = []string{"disable", "allow", "prefer", "require", "verify-ca", "verify-full"}

	modeWords = map[string]string{
		"disable": "disable", "disabled": "disable", "false": "disable", "0": "disable", "allow": "allow",
		"prefer": "prefer", "preferred": "prefer",
		"require": "require", "required": "require", "noverify": "require", "skipverify": "require", "trust": "require",
		"verifyca": "verify-ca", "verifyfull": "verify-full", "verifyidentity": "verify-full",
		"true": "verify-full", "1": "verify-full",
		`{"rejectunauthorized":true}`: "verify-full", `{"rejectunauthorized":false}`: "require",
	}
	utf8Words = map[string]string{"utf8": "", "utf8mb4": "", "unicode": ""}
	utcWords  = map[string]string{"utc": "", "z": ""}

	// choices maps each parameter's allowed values to the sslmode that they ask for, or to "".
	choices = map[string]map[string]string{
		"sslmode": modeWords, "ssl": modeWords, "tls": modeWords,
		"charset": utf8Words, "encoding": utf8Words, "characterencoding": utf8Words,
		"servertimezone": utcWords, "connectiontimezone": utcWords, "timezone": utcWords, "loc": utcWords,

		"sslaccept":               {"strict": "verify-full", "acceptinvalidcerts": "require"},
		"usessl":                  {"true": "require", "false": "disable"},
		"requiressl":              {"true": "require", "false": ""},
		"verifyservercertificate": {"true": "verify-ca", "false": ""},
		"sslverifycert":           {"true": "verify-ca", "false": ""},
		"sslverifyidentity":       {"true": "verify-full", "false": ""},
	}
)

var separators = strings.NewReplacer("-", "", "_", "")

func folded(word string) string { return separators.Replace(strings.ToLower(word)) }

// add translates one name=value pair.
func (t *translation) add(pair string) error {
	name, value, found := strings.Cut(pair, "=")
	plain, err := url.PathUnescape(value)
	own := t.postgres && known(name) || slices.Contains(mysqlParameters, name)
	switch {
	case pair == "":
	case !found || err != nil:
		t.unknown = append(t.unknown, pair)
	case t.postgres && pair == "ssl=true":
		t.ssl = true
	case own && (name != "sslmode" || slices.Contains(modes, plain) || modeWords[folded(plain)] == ""):
		if value != "" {
			t.values[name] = value
		}
	default:
		return t.addForeign(name, value, plain)
	}
	return nil
}

// addForeign translates another library's parameter. plain is its percent-decoded value.
func (t *translation) addForeign(name, value, plain string) error {
	switch key := folded(name); {
	case choices[key] != nil:
		mode, ok := choices[key][folded(plain)]
		if !ok {
			return fmt.Errorf("this value of %s in the URL is not supported: Duva uses UTF-8 and UTC, and sslmode "+
				"and sslrootcert for TLS", name)
		}
		if t.mariaDB && key == "usessl" {
			mode = modeWords[folded(plain)]
		}
		t.mode, t.prisma = stricter(t.mode, mode), t.prisma || key == "sslaccept"
	case renamedParameters[key] != "":
		t.values[renamedParameters[key]] = value
		if strings.HasPrefix(renamedParameters[key], "ssl") { // in other libraries, a certificate enables TLS
			t.mode = stricter(t.mode, "require")
		}
	case t.postgres && key == "schema": // a single, case-sensitive name
		t.searchPath = `"` + strings.ReplaceAll(plain, `"`, `""`) + `"`
	case t.postgres && (key == "currentschema" || key == "searchpath"):
		t.searchPath = plain
	case !slices.Contains(ignoredParameters, key):
		t.unknown = append(t.unknown, name+"="+value)
	}
	return nil
}

func stricter(a, b string) string {
	if slices.Index(modes, b) > slices.Index(modes, a) {
		return b
	}
	return a
}

// settleTLS sets sslmode, and the CAs that the other library would trust.
func (t *translation) settleTLS() {
	v := t.values
	if t.prisma && v["sslkey"]+v["sslrootcert"] == "" { // in Prisma, sslcert is the CA certificate
		v["sslrootcert"], v["sslcert"] = v["sslcert"], ""
	}
	if t.mode == "verify-full" && v["sslrootcert"] == "" {
		v["sslrootcert"] = "system"
	}
	switch {
	case t.ssl && t.jdbc && v["sslmode"] == "":
		t.mode = "verify-full"
	case t.ssl, isOn(v["requiressl"]):
		t.mode = stricter(t.mode, "require")
	}
	// Leave an invalid sslmode alone, so that Parse rejects it.
	if own, _ := url.PathUnescape(v["sslmode"]); own == "" || slices.Contains(modes, own) {
		v["sslmode"] = stricter(own, t.mode)
	}
}

// query returns the translated parameters.
func (t *translation) query() string {
	// Omit a search path of "public": it is the default, and connection poolers reject the options parameter.
	if name := strings.Trim(t.searchPath, `"`); name != "" && name != "public" {
		option := "-csearch_path=" + strings.NewReplacer(`\`, `\\`, " ", `\ `).Replace(t.searchPath)
		option = strings.ReplaceAll(url.QueryEscape(option), "+", "%20")
		t.values["options"] = strings.TrimPrefix(t.values["options"]+"%20"+option, "%20")
	}
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(t.values)) {
		if t.values[name] != "" {
			pairs = append(pairs, name+"="+t.values[name])
		}
	}
	return strings.Join(append(pairs, t.unknown...), "&")
}

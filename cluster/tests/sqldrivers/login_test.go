//go:build interop

package sqldrivers

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"duva/cluster/tests/certtest"
)

// password is longer than the nonce of a MySQL login, and needs escapes in a URL.
const password = "a pässword with @:/?# and over 20 bytes"

// createReader creates a user who may only read the table counters. rest ends the statement in MySQL.
func (db *database) createReader(name, rest string) {
	db.sql(fmt.Sprintf("CREATE USER %s %s '%s' %s; GRANT SELECT ON counters TO %[1]s",
		name, db.dialect("PASSWORD", "IDENTIFIED BY"), password, db.dialect("", rest)))
}

// firstLoad returns the reply of a new server, which is "0" if it can read the table counters.
func firstLoad(db *database) string {
	d := start(db.t, db.line("n:*", "table counters columns n"))
	defer d.Kill()
	return d.do("GET", "n:1")
}

// loginMethods returns the statement that creates a user, for each method that the server has.
func loginMethods(db *database) map[string]string {
	switch db.product {
	case postgres:
		const create = "CREATE USER %s PASSWORD '%s'" // pg_hba.conf chooses by the name
		return map[string]string{"scram": create, "password": create, "md5": "SET password_encryption = md5;" + create}
	case mariadb:
		return map[string]string{"native": "CREATE USER %s IDENTIFIED BY '%s'"}
	}
	methods := map[string]string{"sha2": "CREATE USER %s IDENTIFIED WITH caching_sha2_password BY '%s'"}
	if strings.HasPrefix(db.sql("SELECT version()"), "8.") {
		methods["native"] = "CREATE USER %s IDENTIFIED WITH mysql_native_password BY '%s'"
	}
	return methods
}

func eachLoginMethodWorks(t *testing.T, db *database) {
	db.createCounters(1)
	for method, create := range loginMethods(db) {
		user := "by_" + method
		db.sql(fmt.Sprintf(create, user, password) + "; GRANT SELECT ON counters TO " + user)
		for _, mode := range []string{"sslmode=disable", "sslmode=require"} {
			db.sql(db.dialect("", "FLUSH PRIVILEGES")) // MySQL forgets earlier logins
			refusal := firstLoad(db.as(user, "mistaken", mode))
			assert.Regexp(t, "is down: .*password", refusal, "%s %s", method, mode)
			assert.NotContains(t, refusal, "mistaken")
			for _, login := range []string{"first", "cached"} {
				assert.Equal(t, "0", firstLoad(db.as(user, password, mode)), "%s %s %s", method, mode, login)
			}
		}
	}
}

func certificatesAreVerified(t *testing.T, db *database) {
	db.createCounters(1)
	db.createReader("encrypted", "REQUIRE SSL")
	db.createReader("certified", "REQUIRE X509")
	roots := "&sslrootcert=" + file(t, authority.PEM())
	others := "&sslrootcert=" + file(t, certtest.NewSigner("another authority").PEM())
	cert, key := authority.Issue("certified")
	for _, tt := range []struct{ user, host, parameters, want string }{
		{"encrypted", "127.0.0.1", "", "^0$"},
		{"encrypted", "127.0.0.1", "sslmode=disable", "is down"},
		{"encrypted", "127.0.0.1", "sslmode=verify-full" + roots, "^0$"},
		{"encrypted", "127.0.0.1", "sslmode=verify-full" + others, "unknown authority"},
		{"encrypted", "localhost", "sslmode=verify-full" + roots, "certificate .*localhost"},
		{"encrypted", "localhost", "sslmode=verify-ca" + roots, "^0$"},
		{"certified", "127.0.0.1", "sslmode=require", "is down"},
		{"certified", "127.0.0.1", "sslcert=" + file(t, cert) + "&sslkey=" + file(t, key), "^0$"},
	} {
		user := db.as(tt.user, password, tt.parameters)
		user.url = strings.Replace(user.url, "127.0.0.1", tt.host, 1)
		assert.Regexp(t, tt.want, firstLoad(user), "%+v", tt)
	}
}

func errorsNameWhatIsMissing(t *testing.T, db *database) {
	db.createCounters(1)
	db.createReader("app", "")
	db.sql("CREATE TABLE loose (id int)")
	d := start(t, db.as("app", password, "").line("n:*", "table counters write through"),
		db.line("table:*", "table cuonters"), db.line("column:*", "table counters columns id,m"),
		db.line("loose:*", "table loose"), db.line("stars:*:*", "table counters"))
	d.expectMatch("GET table:1", "^ORIGIN .*cuonters")
	d.expectMatch("GET column:1", `^ORIGIN .*has no column "m"`)
	d.expectMatch("GET loose:1", "^ORIGIN .*primary key")
	d.expectMatch("GET stars:1:2", "^ORIGIN .*primary key")
	d.expectMatch("SET n:1 {}", "is down: .*duva_position")
	db.sql("CREATE TABLE duva_position (outbox " + db.dialect("text", "varbinary(255)") + ` PRIMARY KEY,
		seq bigint NOT NULL); GRANT SELECT, INSERT, UPDATE ON duva_position TO app`)
	d.expectMatch("SET n:1 {}", "is down: .*(UPDATE.*counters|counters.*UPDATE)")
	db.sql("GRANT INSERT, UPDATE, DELETE ON counters TO app")
	d.expect("SET n:1 {}", "OK")
	assert.NotContains(t, d.do("CONFIG", "GET", "origin")+d.do("ORIGIN", "LIST")+d.Output(), "secret")
}

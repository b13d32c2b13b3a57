//go:build interop

package interop

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"math/big"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/netio"
	"duva/cluster/origin"
	"duva/cluster/origin/postgres/pgtest"
	"duva/cluster/tests/certtest"
	"duva/config"
)

// sessionQuery describes a session: the kind of its server, its user, and whether it has TLS.
const sessionQuery = `SELECT concat_ws(' ', CASE WHEN pg_is_in_recovery() THEN 'standby' ELSE 'primary' END, user, CASE WHEN ssl THEN 'tls' END)
FROM pg_stat_ssl WHERE pid = pg_backend_pid()`

// serveTLS gives a server a certificate that has only the common name localhost, as the manual of PostgreSQL makes them. It returns the
// texts of files for clients.
func serveTLS(s *pgtest.Server) map[string]string {
	ca := &certtest.Signer{Key: must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))}
	ca.Cert = must(x509.ParseCertificate(ca.Sign(&x509.Certificate{Subject: pkix.Name{CommonName: "databases"}, IsCA: true, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign}, &ca.Key.PublicKey, nil)))
	key, own := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader)), &x509.Certificate{Subject: pkix.Name{CommonName: "localhost"}}
	s.File("data/server.crt", string(certtest.Block("CERTIFICATE", ca.Sign(own, &key.PublicKey, ca.Cert))))
	s.File("data/server.key", string(certtest.Block("PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(key)))))
	s.File("data/root.crt", string(ca.PEM()))
	s.SQL("ALTER SYSTEM SET ssl = on; ALTER SYSTEM SET ssl_ca_file = 'root.crt'")
	list := &x509.RevocationList{Number: big.NewInt(1), ThisUpdate: own.NotBefore, NextUpdate: own.NotAfter,
		RevokedCertificateEntries: []x509.RevocationListEntry{{SerialNumber: own.SerialNumber, RevocationTime: own.NotBefore}}}
	cert, certKey := ca.Issue("holder")
	return map[string]string{
		"ours": string(ca.PEM()), "theirs": string(authority.PEM()), "cert": string(cert), "key": string(certKey),
		"revoked": string(certtest.Block("X509 CRL", must(x509.CreateRevocationList(rand.Reader, list, ca.Cert, ca.Key)))),
	}
}

func TestURLsHaveTheSameOutcomeAsWithPsql(t *testing.T) {
	s := pgtest.Start(t)
	s.SQL(`CREATE USER app PASSWORD 'secret'; CREATE USER plain; CREATE USER secure; CREATE USER holder; CREATE USER accent PASSWORD U&'a\00a0b';
		SET password_encryption = md5; CREATE USER old PASSWORD 'secret'; CREATE TABLE t (id int PRIMARY KEY)`)
	standby := s.Standby() // it has no TLS
	files := serveTLS(s)
	s.File("data/pg_hba.conf", `hostnossl all plain 127.0.0.1/32 trust
hostssl all secure 127.0.0.1/32 trust
hostssl all holder 127.0.0.1/32 cert
host all old 127.0.0.1/32 md5
host all app,accent,postgres 127.0.0.1/32 scram-sha-256
local all app trust
`)
	s.Restart()
	files["passwords"], files["services"] = "*:*:*:app:secret\n", "[shop]\nhost=127.0.0.1\nport="+s.Port+"\nuser=secure\n"
	_, silent, _ := strings.Cut(listenAnywhere(t).Addr().String(), ":")
	names := strings.NewReplacer("APP", "app:secret@", "PRIMARY", "127.0.0.1:"+s.Port, "STANDBY", "127.0.0.1:"+standby.Port, "SILENT", "127.0.0.1:"+silent,
		"NAMED", "localhost:"+s.Port, "PORT", s.Port, "SOCKET", s.Dir)

	// setup has variables of the environment, and files in the home directory with the names of their texts. A want that begins
	// with ! is a part of the error.
	for _, tt := range []struct{ url, setup, want string }{
		{"APPPRIMARY/postgres", "", "primary app tls"},
		{"APPPRIMARY/postgres?sslmode=require&channel_binding=require", "", "primary app tls"},
		{"APPPRIMARY/postgres?keepalives=1&keepalives_idle=30&keepalives_interval=5&keepalives_count=3&tcp_user_timeout=9000", "", "primary app tls"},
		{"APPPRIMARY/postgres?gssencmode=disable&client_encoding=utf8&sslsni=0&sslcompression=0&fallback_application_name=x", "", "primary app tls"},
		{"APPPRIMARY/postgres?gssencmode=require", "", "!no GSSAPI"},
		{"APPPRIMARY/postgres?pgbouncer=true", "", `!unknown parameter "pgbouncer"`},
		{"app@/postgres?host=SOCKET&port=PORT&sslmode=require", "", "primary app"},
		{"APPNAMED/postgres?hostaddr=127.0.0.1&sslmode=verify-full&sslrootcert=~/ca", "ca<ours", "primary app tls"},
		{"/postgres", "PGSERVICE=shop .pg_service.conf<services", "primary secure tls"},
		{"/postgres?service=none", ".pg_service.conf<services", "!no service file has the section [none]"},

		{"APPPRIMARY/postgres?sslmode=allow", "", "primary app"},
		{"secure@PRIMARY/postgres?sslmode=allow", "", "primary secure tls"},
		{"secure@PRIMARY/postgres?sslmode=disable", "", "!no pg_hba.conf entry"},
		{"plain@PRIMARY/postgres", "", "primary plain"},
		{"plain@PRIMARY/postgres", "PGSSLMODE=require", "!no pg_hba.conf entry"},
		{"APPSTANDBY/postgres", "PGREQUIRESSL=1", "!the server has no TLS"},
		{"APPPRIMARY/postgres", ".postgresql/root.crt<theirs", "primary app"},
		{"APPPRIMARY/postgres?sslmode=require", ".postgresql/root.crt<theirs", "!unknown authority"},
		{"APPPRIMARY/postgres?sslmode=require", ".postgresql/root.crt<ours", "primary app tls"},
		{"APPPRIMARY/postgres?sslmode=require&sslrootcert=~/none", "", "primary app tls"},
		{"APPPRIMARY/postgres?sslmode=verify-ca", "", "!needs the certificate of an authority"},
		{"APPPRIMARY/postgres?sslmode=verify-ca", "PGSSLROOTCERT=~/ca ca<ours", "primary app tls"},
		{"APPPRIMARY/postgres?sslmode=verify-ca", ".postgresql/root.crt<ours .postgresql/root.crl<revoked", "!revoked"},
		{"APPPRIMARY/postgres?sslmode=verify-full", ".postgresql/root.crt<ours", "!127.0.0.1"},
		{"APPNAMED/postgres?sslmode=verify-full", ".postgresql/root.crt<ours", "primary app tls"},
		{"APPNAMED/postgres?sslmode=verify-full", "", "!unknown authority"},
		{"APPPRIMARY/postgres?sslmode=require&ssl_max_protocol_version=TLSv1.1", "", "!is below"},
		{"holder@PRIMARY/postgres", ".postgresql/postgresql.crt<cert .postgresql/postgresql.key<key", "primary holder tls"},
		{"holder@PRIMARY/postgres?sslcert=~/c", "c<cert .postgresql/postgresql.key<key", "primary holder tls"},
		{"holder@PRIMARY/postgres", "", "!requires a valid client certificate"},

		{"APPPRIMARY/postgres?channel_binding=disable", "PGCHANNELBINDING=require", "primary app tls"},
		{"APPSTANDBY/postgres", "PGCHANNELBINDING=require", "!channel_binding=require needs"},
		{"old:secret@PRIMARY/postgres", "PGCHANNELBINDING=require", "!channel_binding=require needs"},
		{"secure@PRIMARY/postgres", "PGCHANNELBINDING=require", "!channel_binding=require needs"},
		{"app@PRIMARY/postgres", ".pgpass<passwords", "primary app tls"},
		{"app@PRIMARY/postgres", "", "!asks for a password"},

		{"APPSTANDBY,PRIMARY/postgres", "", "standby app"},
		{"APPSTANDBY,PRIMARY/postgres?target_session_attrs=read-write", "", "primary app tls"},
		{"APPSTANDBY,PRIMARY/postgres", "PGTARGETSESSIONATTRS=primary", "primary app tls"},
		{"APPPRIMARY,STANDBY/postgres?target_session_attrs=read-only", "", "standby app"},
		{"APPPRIMARY,STANDBY/postgres?target_session_attrs=prefer-standby", "", "standby app"},
		{"APPPRIMARY/postgres?target_session_attrs=prefer-standby", "", "primary app tls"},
		{"APPPRIMARY/postgres?target_session_attrs=standby", "", "!the server is no standby"},
		{"APPSILENT,PRIMARY/postgres", "PGCONNECT_TIMEOUT=2", "primary app tls"},
		{"secure:wrong@STANDBY,PRIMARY/postgres", "", "!password authentication failed"},
	} {
		home := t.TempDir() // that of the subtest would have characters of the URL in its name
		t.Run(tt.url+" "+tt.setup, func(t *testing.T) {
			t.Setenv("HOME", home)
			require.NoError(t, os.Mkdir(filepath.Join(home, ".postgresql"), 0o700))
			for word := range strings.FieldsSeq(strings.ReplaceAll(tt.setup, "~", home)) {
				if name, value, ok := strings.Cut(word, "="); ok {
					t.Setenv(name, value)
				} else if name, text, ok := strings.Cut(word, "<"); ok {
					require.NoError(t, os.WriteFile(filepath.Join(home, name), []byte(files[text]), 0o600))
				}
			}
			url := "postgres://" + strings.ReplaceAll(names.Replace(tt.url), "~", home)
			theirs, refused := s.Psql(url, sessionQuery).CombinedOutput()
			ours := sessionOf(url)
			if reason, fails := strings.CutPrefix(tt.want, "!"); fails {
				assert.Error(t, refused, "psql: %s", theirs)
				assert.ErrorContains(t, ours.err, reason)
			} else {
				assert.Equal(t, tt.want+"\n", string(theirs), "psql")
				assert.Equal(t, tt.want, ours.String())
			}
		})
	}
	assert.ErrorContains(t, sessionOf(names.Replace("postgres://accent:a%C2%A0b@PRIMARY/postgres")).err, "SASLprep")
	assert.Equal(t, "primary app tls", sessionOf(names.Replace("postgres://app@PRIMARY/postgres?passfile=")+s.File("saved", "\ufeff*:*:*:app:secret\r\n")).String())

	// The primary stops to accept writes, and the standby takes its place.
	o := openWriter(t, config.Origin{URL: names.Replace("postgres://postgres:secret@PRIMARY,STANDBY/postgres?target_session_attrs=read-write"), Table: "t"})
	_, err := store(o, "before", 0, 1, set("{}", "1"))
	require.NoError(t, err)
	standby.SQL("SELECT pg_promote()")
	s.SQL("ALTER SYSTEM SET default_transaction_read_only = on; SELECT pg_reload_conf()")
	assert.Eventually(t, func() bool {
		_, err := store(o, rand.Text(), 0, 1, set("{}", "2"))
		return err == nil && standby.SQL("SELECT id FROM t WHERE id = 2") == "2"
	}, time.Minute, 10*time.Millisecond)
}

// sessionOf returns the result of sessionQuery, or the error.
func sessionOf(url string) loaded {
	all, err := netio.OpenOrigins([]config.Origin{{Pattern: "key:*", URL: url, Get: sessionQuery, Timeout: time.Minute, Connections: 1}})
	if err != nil {
		return loaded{origin.Found{}, err}
	}
	defer all[0].Close()
	return loadAll(all[0], keyOf("x"))[0]
}

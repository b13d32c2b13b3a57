package pgurl

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const verified = "?sslmode=verify-full&sslrootcert=system"

// pastedURLs has URLs with their translations. A blank stands for the user, the host and the database.
var pastedURLs = [][2]string{
	{"postgresql ?sslmode=require&channel_binding=require", "postgresql ?sslmode=require&channel_binding=require"},
	{"postgresql ?schema=public&pgbouncer=true&connection_limit=1", "postgres "},
	{"postgresql ?schema=Shop&options=-cx%3D1", "postgres ?options=-cx%3D1%20-csearch_path%3D%22Shop%22"},
	{"postgresql+psycopg2 ", "postgres "},
	{"postgresql+asyncpg ?ssl=require", "postgres ?sslmode=require"},
	{"postgres ?ssl=true&supa=base-pooler.x", "postgres ?sslmode=require"},
	{"postgres ?sslmode=no-verify", "postgres ?sslmode=require"},
	{"jdbc:postgresql ?password=a+b&ssl=true", "postgres ?password=a%20b&sslmode=verify-full"},
	{"jdbc:postgresql ?ssl=true&sslmode=require", "postgres ?sslmode=require"},
	{"jdbc:postgresql ?channelBinding=require", "postgres ?channel_binding=require"},
	{"mysql ?ssl-mode=REQUIRED", "mysql ?sslmode=require"},
	{"mysql2 ?reconnect=true", "mysql "},
	{"mysql ?sslaccept=strict&sslmode=disable", "mysql " + verified},
	{`mysql ?ssl={"rejectUnauthorized":true}`, "mysql " + verified},
	{"mysql ?sslaccept=strict&sslcert=ca.pem", "mysql ?sslmode=verify-full&sslrootcert=ca.pem"},
	{"mysql+pymysql ?charset=utf8mb4&ssl_ca=ca.pem", "mysql ?sslmode=require&sslrootcert=ca.pem"},
	{"jdbc:mysql ?user=a&useSSL=false&serverTimezone=UTC", "mysql ?sslmode=disable&user=a"},
	{"jdbc:mysql ?sslMode=VERIFY_IDENTITY&useSSL=false", "mysql " + verified},
	{"jdbc:mariadb ?useSsl=true", "mysql " + verified},
}

func withPlace(short string) string { return strings.Replace(short, " ", "://app:secret@db/shop", 1) }

func refusal(text string) (err error) {
	if strings.HasPrefix(text, "mysql") {
		_, err = ParseMySQL(text)
	} else {
		_, err = Parse(text, func(string) string { return "" }, "")
	}
	return err
}

func TestPastedURLsAreTranslated(t *testing.T) {
	for _, tt := range pastedURLs {
		got, err := Translate(withPlace(tt[0]))
		require.NoError(t, err, tt[0])
		assert.Equal(t, withPlace(tt[1]), got)
		assert.NoError(t, refusal(got), got)
	}
}

func TestDemandsThatCannotBeMetAreRefused(t *testing.T) {
	for _, short := range []string{
		"mysql+ssl ", "mysql ?tls=custom", "mysql ?sslidentity=a.p12", "jdbc:mysql ?trustCertificateKeyStoreUrl=a",
		"jdbc:postgresql ?sslfactory=a.B", "jdbc:postgresql ?gssEncMode=require", "mysql2 ?useSSL",
		"mysql ?sslmode=verify&useSSL=true", "mysql ?charset=latin1", "jdbc:mysql ?serverTimezone=Asia/Seoul",
	} {
		got, err := Translate(withPlace(short))
		if err == nil {
			err = refusal(got)
		}
		require.Error(t, err, short)
		assert.NotContains(t, err.Error(), "secret")
	}
}

func FuzzTranslate(f *testing.F) {
	for _, tt := range pastedURLs {
		f.Add(withPlace(tt[0]))
	}
	f.Add(withPlace("postgres ?sslmode=no-verify&sslmode=disable"))
	f.Fuzz(func(t *testing.T, text string) {
		got, err := Translate(text)
		if refusal(text) == nil {
			require.NoError(t, err)
			require.Equal(t, text, got, "a valid URL keeps its meaning")
		}
	})
}

package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestARedisURLsParametersSelectItsDatabaseAndTLS(t *testing.T) {
	for address, want := range map[string]string{
		"redis://old?db=1":                          "redis://old/1",
		"valkey://:p%40@old/?Database=2&protocol=3": "redis://:p%40@old/2?protocol=3",
		"redis://old/1?db=1&ssl=false":              "redis://old/1?db=1&ssl=false",
		"redis://old?db=0":                          "redis://old?db=0",
		"redis://old/3?cacert=ca.pem&ssl=True":      "rediss://old/3?cacert=ca.pem",
		"rediss://old?tls=false":                    "rediss://old?tls=false",
	} {
		assert.Equal(t, want, load(t, "--origin", "*", address).Origins[0].URL)
	}
}

func TestARedisURLIsRefusedIfAParameterMayChangeItsDestination(t *testing.T) {
	for address, want := range map[string]string{
		"redis://old/2?db=1":                    "two databases",
		"redis://old?db=1&db=2":                 "two databases",
		"redis://old?db=s3cret":                 "a database number",
		"redis://old?tls=s3cret":                "true or false",
		"redis://old?cacert=ca.pem":             "rediss://",
		"redis://old?ssl_cert_reqs=required":    "rediss://",
		"rediss://old?key=k":                    "requires cert",
		"rediss://old?ssl_ca_certs=ca.pem":      "ssl_ca_certs of the URL is not supported",
		"rediss://old?CACERT=ca.pem":            "CACERT of the URL is not supported",
		"rediss://old?cacert=%s3cret":           "malformed",
		"redis://old?username=a":                "username of the URL is not supported",
		"redis://old?password=s3cret":           "password of the URL is not supported",
		"redis://old?master_name=m&addr=b:6379": "master_name of the URL is not supported",
		"redis://old?keyPrefix=shop":            "keyPrefix of the URL is not supported",
		"redis://old?s3cret":                    "(hidden) of the URL is not supported",
	} {
		_, err := Load([]string{"--origin", "*", address}, nil, nil)
		require.ErrorContains(t, err, want, address)
		assert.NotContains(t, err.Error(), "s3cret")
	}
}

func TestCheckNotesOnlyTheChangesThatAffectAnOrigin(t *testing.T) {
	for line, want := range map[string][]string{
		"* redis://old/1 stale 1h":        nil,
		"* redis://old?db=0 stale 0":      nil,
		"* redis://old":                   {"add `stale 1h`"},
		"* redis://old?db=1&ssl stale 1h": {"wrote database 0", "with TLS"},
		"* http://prices/$1 stale 1h":     {"no-store"},
	} {
		notes := load(t, append([]string{"--origin"}, strings.Fields(line)...)...).Notes
		require.Len(t, notes, len(want), line)
		for i := range want {
			assert.Contains(t, notes[i], want[i])
		}
	}
}

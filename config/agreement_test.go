package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestEachSettingSaysWhetherNodesMustAgree(t *testing.T) {
	for _, s := range Settings {
		assert.Contains(t, []agreement{perNode, compared, shared, enforced}, s.nodes, "%s needs the field nodes", s.Name)
		_, sent := defaults().Compared()[s.Name]
		assert.Equal(t, s.nodes == compared || s.nodes == shared, sent, s.Name)
		assert.False(t, sent && (s.Kind == Secret || s.Kind == Users || s.Kind == renames), "%s is secret", s.Name)
	}
}

func TestOriginsAreComparedWithoutTheirPasswords(t *testing.T) {
	of := func(url string) string { return load(t, "--origin", "a:*", url, "table", "a").Compared()["origin"] }
	assert.Equal(t, of("postgres://app:old@db"), of("postgres://app:new@db"))
	assert.NotEqual(t, of("postgres://app:old@db"), of("postgres://app:old@other"))
}

func TestNodesCompareTheMeaningOfValues(t *testing.T) {
	const web, db = "origin a:* http://a/$1", "origin a:* postgres://db/shop"
	for _, tt := range []struct {
		a, b  string
		equal bool
	}{
		{web + " ttl 60s absent 2s", web + " ABSENT 2000ms ttl 1m", true},
		{web + " ttl 1m", web, true},
		{web + "?a=1&b=2", web + "?b=2&a=1", true},
		{web + "?api_key=1&access_token=1&k1", web + "?api_key=2&access_token=2&k2", true},
		{web + " header X-Key:1", web + " header x-key:2", true},
		{db + "?password=1&application_name=1 table a", db + "?password=2&application_name=2 table a", true},
		{web + "?tenant=a", web + "?tenant=b", false},
		{web + "?key=$1", web + "?key=x$1", false},
		{db + "?schema=a table a", db + "?schema=b table a", false},
		{"backup-to /b", "backup-to /b/", true},
		{"backup-to s3://b/p", "backup-to s3://b/p/", true},
		{"backup-to /", "backup-to .", false},
	} {
		name, _, _ := strings.Cut(tt.a, " ")
		of := func(line string) string { return loadText(t, "s3-endpoint http://s3\n"+line).Compared()[name] }
		assert.Equal(t, tt.equal, of(tt.a) == of(tt.b), "%s, and %s", tt.a, tt.b)
	}
}

func TestEachOptionOfAnOriginIsCompared(t *testing.T) {
	for name, set := range originOptions {
		differs := false
		for _, value := range []string{"7", "7s", "7mb", "yes", "through", "hash", "a://b"} {
			var o Origin
			differs = differs || set(&o, value) == "" && canonicalOrigin(&o) != canonicalOrigin(new(Origin))
		}
		assert.True(t, differs, "canonicalOrigin lacks the option %s", name)
	}
}

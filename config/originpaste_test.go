package config

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const usersOrigin = "origin user:* postgres://db/shop table users"

var wrappedOrigins = []string{
	usersOrigin + "\n    columns id,name\n    timeout 5s\n    write through\n  timeout 7\n",
	usersOrigin + " timeout 5s\r\n\r\n# no password\r\nCOLUMNS id,name\r\nwrite through\r\ntimeout 7",
	usersOrigin + " \\\ntimeout 5s \\\ncolumns id,name write through\ntimeout 7\n",
	"timeout 7\norigin user:*\n\tpostgres://db/shop\n\ttable users columns id,name\n\ttimeout 5s write through\n",
}

func TestAWrappedOriginKeepsItsOptions(t *testing.T) {
	for _, file := range wrappedOrigins {
		for range 2 {
			c := loadText(t, file)
			require.Len(t, c.Origins, 1, file)
			assert.Equal(t, []string{"id", "name"}, c.Origins[0].Columns, file)
			assert.Equal(t, 5*time.Second, c.Origins[0].Timeout, file)
			assert.True(t, c.Origins[0].Through, file)
			assert.Equal(t, "7", value(c, "timeout"), file)
			assert.Empty(t, c.Warnings, file)
			file = string(c.Rewrite([]byte(file)))
		}
	}
	c, err := Load(nil, []string{"DUVA_ORIGIN=u:* postgres://db/shop\n table u\n columns id\nttl http://a/"}, nil)
	require.NoError(t, err)
	require.Len(t, c.Origins, 2)
	assert.Equal(t, []string{"id"}, c.Origins[0].Columns)
}

func TestATTLBelongsToAnOriginOnlyIfItIsIndented(t *testing.T) {
	indented, plain := loadText(t, usersOrigin+"\n ttl 30s"), loadText(t, usersOrigin+"\nttl 30s")
	assert.Equal(t, 30*time.Second, indented.Origins[0].TTL)
	assert.Equal(t, value(defaults(), "ttl"), value(indented, "ttl"))
	assert.Equal(t, time.Minute, plain.Origins[0].TTL)
	assert.Equal(t, value(load(t, "--ttl", "30s"), "ttl"), value(plain, "ttl"))
}

func FuzzWrappedOrigin(f *testing.F) {
	for _, file := range wrappedOrigins {
		_, more, _ := strings.Cut(file, "\n")
		f.Add(more)
	}
	f.Fuzz(func(t *testing.T, more string) {
		c, err := Load([]string{"f"}, nil, disk(map[string]string{"f": usersOrigin + "\n" + more}))
		if err == nil {
			require.NotEmpty(t, c.Origins, "an origin is never skipped")
		}
	})
}

func TestAQuotedParameterIsRefused(t *testing.T) {
	for _, tt := range []struct {
		scheme, condition string
		refused           bool
	}{
		{"postgres", "a = '$1'", true}, {"postgres", "a LIKE '%$1%'", true}, {"postgres", "true -- $1", true},
		{"mysql", `a = "$1"`, true}, {"mysql", `a = 'it\'s $1'`, true},
		{"postgres", `b = '\' AND a = $1::int AND c = '$1'`, false}, {"postgres", "a #>> '{b}' = $1", false},
		{"mysql", `b = '\'' AND a=$1 AND c = ''`, false}, {"postgres", "b = $q$it's$q$ AND a = $1 AND c = ''", false},
		{"mysql", "true\n--\nAND a = $1", false}, {"postgres", "true -- all\rAND a = $1AND true", false},
	} {
		_, err := Load([]string{"--origin", "p:*", tt.scheme + "://app@db/shop", "get",
			"SELECT 1 FROM t WHERE " + tt.condition}, nil, nil)
		if tt.refused {
			assert.ErrorContains(t, err, "get does not use its parameter $1", tt.condition)
		} else {
			assert.NoError(t, err, tt.condition)
		}
	}
}

func TestPastedURLsWorkAndHideTheirPasswords(t *testing.T) {
	const pasted = "jdbc:mysql://db/shop?user=app&password=$ecret"
	c := load(t, "--origin", "u:*", pasted, "table", "u", "follow", "log", "primary", pasted)
	assert.Equal(t, "mysql://db/shop?password=$ecret&user=app", c.Origins[0].URL)
	assert.Equal(t, c.Origins[0].URL, c.Origins[0].FollowURL)
	assert.NotContains(t, value(c, "origin"), "ecret")

	valkey := load(t, "--origin", "*", "valkeys://old").Origins[0]
	assert.Equal(t, "rediss://old", valkey.URL)
	assert.True(t, valkey.KeepsLifetimes())
}

func TestEachUnusedParameterOfAURLGetsAWarning(t *testing.T) {
	for address, want := range map[string]string{
		"redis://old?db=1":                                   "",
		"valkey://old/2?protocol=3&socket_timeout=5":         "protocol socket_timeout",
		"rediss://old?cacert=a&cert=b&key=c&insecure":        "",
		"rediss://old?ssl_cert_reqs=none":                    "ssl_cert_reqs",
		"postgres://db/shop?sslmode=require&schema=shop":     "",
		"postgres://db/shop?pool=5&connection_limit=1":       "pool connection_limit",
		"postgres://db/shop?tcp_user_timeout=5":              "tcp_user_timeout",
		"mysql://app@db/shop?connect_timeout=5":              "",
		"jdbc:mysql://db/shop?user=app&autoReconnect=s3cret": "autoReconnect",
		"http://prices/$1?db=1":                              "",
	} {
		line := []string{"--origin", "u:*", address}
		if strings.Contains(address, "shop") {
			line = append(line, "table", "u")
		}
		var named []string
		for _, warning := range load(t, line...).Warnings {
			assert.NotContains(t, warning, "s3cret")
			_, rest, _ := strings.Cut(warning, "the parameter ")
			name, _, _ := strings.Cut(rest, " ")
			named = append(named, name)
		}
		assert.Equal(t, want, strings.Join(named, " "), address)
	}
	c := load(t, "--origin", "u:*", "postgres://a/b", "table", "u", "follow", "log", "primary", "postgres://c/b?pool=5")
	assert.Contains(t, strings.Join(c.Warnings, "\n"), "the parameter pool ")
}

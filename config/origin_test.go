package config

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestOriginLines(t *testing.T) {
	file := `
origin user:*:orders  postgres://app:pw@db,db2:5433/shop?sslkey=pw  get "SELECT json_agg(o) FROM orders o WHERE user_id = $1"  ttl 30s
origin price:*        http://prices.local/v1/$1  header "Authorization: Bearer t"  timeout 500ms`
	env := []string{"PGSSLCERT=certificate"}
	c, err := Load([]string{"f"}, env, disk(map[string]string{"f": file}))
	require.NoError(t, err)
	require.Len(t, c.Origins, 2)
	orders, price := c.Origins[0], c.Origins[1]
	assert.Equal(t, "user:*:orders", orders.Pattern)
	assert.Equal(t, "postgres://app:pw@db,db2:5433/shop?sslkey=pw", orders.URL)
	assert.Equal(t, "SELECT json_agg(o) FROM orders o WHERE user_id = $1", orders.Get)
	assert.Equal(t, 30*time.Second, orders.TTL)
	assert.Equal(t, []any{[]string{"Authorization: Bearer t"}, 500 * time.Millisecond, time.Minute, 8}, []any{price.Headers, price.Timeout, price.TTL, price.Connections})

	shown := value(c, "origin")
	assert.Contains(t, shown, "postgres://app:xxxxx@db,db2:5433/shop?sslkey=xxxxx")
	assert.Contains(t, shown, "http://prices.local/v1/$1")
	assert.NotContains(t, shown, "Bearer")
	assert.NotContains(t, shown, ":pw@")
	again, err := Load([]string{"f"}, env, disk(map[string]string{"f": string(c.Rewrite([]byte(file)))}))
	require.NoError(t, err)
	assert.Equal(t, c.Origins, again.Origins)

	fromEnv, err := Load(nil, []string{"DUVA_ORIGIN=price:* http://prices.local/v1/$1\nuser:* http://users.local/$1"}, nil)
	require.NoError(t, err)
	assert.Len(t, fromEnv.Origins, 2)
	redis := load(t, "--origin", "*", "redis://:pw@old:6379/3").Origins[0]
	assert.Equal(t, []any{"redis://:xxxxx@old:6379/3", time.Duration(0)}, []any{redis.Shown, redis.TTL})
	assert.Len(t, load(t, "--origin", "a:*", "http://a/$1", "--origin", "b:*", "http://b/$1").Origins, 2)
}

func TestAllFaultsOfOriginsAreReportedAtOnce(t *testing.T) { // origin:O19
	lines := []struct{ line, want string }{
		{"a", "expected a key pattern and a URL"},
		{"b:* nowhere", "expected a URL such as"},
		{"c:* http://c/", "$1 is missing from the URL or query"},
		{"d:* http://d/$1/$2", "$2 has no matching * in the pattern"},
		{"e:* ftp://e/$1", "the URL scheme must be http, https, postgres, mysql, redis or rediss"},
		{"f:* http://f/$1 ttl 5", "ttl must be a duration with a unit, such as 500ms or 30s"},
		{"g:* http://g/$1 tll 5s", "the word after the URL is not an option; did you mean ttl?"},
		{"g:* http://g/$1 tlt 5s", "the word after the URL is not an option; did you mean ttl?"},
		{"h:* http://h/$1 write later connections 0", "write must be no, through or behind; connections must be from 1 to 1000"},
		{"i:* postgres://i/db", "a database URL must be followed by exactly one of table NAME and get QUERY, such as table users"},
		{"i2:* postgres://i/db get $1 write through", "write, set and del must be used together"},
		{"i3:* postgres://i/db table t set $1 del $1", "set and del require get"},
		{"j:* http://j/$1 timeout", "timeout has no value"},
		{"j2:* http://j/$1 ttl 1s header a:b header c:d TTL 2s", "ttl is given twice"},
		{"k:* http://$1/", "with $1 only in the path"},
		{"k2:* http://k:99999/$1", "the port in the URL must be from 1 to 65535"},
		{"k3:* redis://k:99999", "the port in the URL must be from 1 to 65535"},
		{"k5:* redis://k write through ttl 5s", "remove ttl: with write through"},
		{"k4 postgres://k/db table users", "needs one * for each column"},
		{"k5:* postgres://k/db?sslmode=foo table t", "sslmode must be"},
		{"k6:* postgres://u:p%zz@k/db table t", "password in the URL: each % must be followed"},
		{"k7:* postgres://k:99999/db table t", "a port that is not a number from 1 to 65535"},
		{"l:* redis://pw@l/x table t", "expected user:password or :password before the @ of the URL; the path of the URL must be a database number, such as /0; table, get"},
	}
	var file strings.Builder
	for _, l := range lines {
		file.WriteString("origin " + l.line + "\n")
	}
	all := faults(t, []string{"f"}, nil, map[string]string{"f": file.String()})
	require.Len(t, all, len(lines))
	for i, l := range lines {
		assert.Contains(t, all[i].Problem, l.want)
		assert.Equal(t, strings.Fields(l.line)[0], all[i].Value, "faults must not show a URL, which may have a password")
		assert.Regexp(t, `^f:\d+$`, all[i].Source)
	}
}

func TestWrongVariablesOfPostgresAreReportedWithAllOtherFaults(t *testing.T) { // origin:O19
	args := []string{"--port", "99999", "--origin", "user:*", "postgres://db/shop", "table", "users"}
	_, err := Load(args, []string{"PGSSLMODE=always"}, nil)
	assert.ErrorContains(t, err, "invalid port \"99999\"")
	assert.ErrorContains(t, err, `invalid origin "user:*" (environment): a variable such as PGSSLMODE or PGPORT is invalid: sslmode must be disable`)
	_, err = Load(args[2:], []string{"PGSSLMODE=always", "PGSSLMODE=require"}, nil)
	assert.NoError(t, err, "the last one counts")
}

func TestOriginsThatContradictOthers(t *testing.T) {
	all := faults(t, strings.Fields("--origin user:* http://a/$1 --origin user:*:orders http://b/$1"), nil, nil)
	require.Len(t, all, 1)
	assert.Contains(t, all[0].Problem, "the earlier origin user:* already matches all of its keys")
	behind := strings.Fields("--origin user:* http://a/$1 write behind")
	assert.ErrorContains(t, load(t, behind...).CheckWithoutLog(), "write behind requires a write-ahead log: set appendonly yes, or run a cluster")
	assert.NoError(t, load(t, append(behind, "--appendonly", "yes")...).CheckWithoutLog())
	load(t, "--origin", "user:*:orders", "http://b/$1", "--origin", "user:*", "http://a/$1")
	assert.Equal(t, "a database URL must be followed by exactly one of table NAME and get QUERY, such as table users", faults(t, []string{"f"}, nil, map[string]string{"f": "origin user:* postgres://db/shop"})[0].Problem, "without a query nothing can use $1")
}

func TestALineWithoutAPatternDoesNotShowThePassword(t *testing.T) { // origin:O19
	for _, line := range []string{"postgres://app:s3cret@db/shop table users", "postgres://app:s3cret@db/shop", "redis://:s3cret@old \"write"} {
		all := faults(t, []string{"f"}, nil, map[string]string{"f": "port 99999\norigin " + line})
		assert.NotContains(t, fmt.Sprint(all), "s3cret")
	}
	all := faults(t, strings.Fields("--origin postgres://app:s3cret@db/shop table users"), nil, nil)
	require.Len(t, all, 1)
	assert.Equal(t, "postgres://xxxxx@db/shop", all[0].Value)
	assert.Equal(t, "expected a key pattern and a URL, such as 'price:*' 'http://prices.local/v1/$1'", all[0].Problem)
}

func TestConfigSetSaysHowToChangeOrigins(t *testing.T) {
	_, err := defaults().Set("origin", "user:* http://host/$1")
	assert.EqualError(t, err, "CONFIG SET failed (possibly related to argument 'origin') - the server reads these lines only when it starts: restart it with the new ones, and in a cluster one node after the other")
}

func TestATimeOfAnOriginDoesNotOverflow(t *testing.T) {
	all := faults(t, []string{"--origin", "a:*", "http://a/$1", "ttl", "5124096h"}, nil, nil) // 2^64 ns and 25 minutes
	assert.ErrorContains(t, all, "ttl must be")
}

func TestFollowMayHaveAURLOfItsOwn(t *testing.T) {
	c, err := Load([]string{"--origin a:* postgres://pooler/shop table a expires no follow postgres://app:s3cret@db/shop"}, nil, nil)
	require.NoError(t, err)
	o := c.Origins[0]
	assert.Equal(t, []any{true, "postgres://app:s3cret@db/shop", "no"}, []any{o.Follow, o.FollowURL, o.Expires})
	assert.Equal(t, "a:* postgres://pooler/shop table a expires no follow postgres://app:xxxxx@db/shop", o.String())
	for line, want := range map[string]string{
		"a:* postgres://db/shop table a follow redis://db": "follow: the URL must begin with postgres://",
		"a:* redis://old follow postgres://db":             "apply only to SQL databases",
	} {
		assert.Contains(t, faults(t, []string{"--origin " + line}, nil, nil)[0].Problem, want)
	}
}

func TestAPasswordInThePlaceOfAHostOrUserIsNotShown(t *testing.T) {
	for _, line := range []string{
		"* redis://h,password=s3cret", "* redis://s3cret@h", "* h,password=s3cret", "h,password=s3cret *",
		"redis://s3cret@h *", "* postgres://h;Password=s3cret/db table t", "* mysql://u@h;pwd=s3cret/db table t",
	} {
		_, err := LoadFrom([]string{"--origin " + line}, nil, Files{})
		if assert.Error(t, err, line) {
			assert.NotContains(t, err.Error(), "s3cret")
		}
	}
}

func TestARedisOriginWarnsOnlyOfParametersWithoutAnEffect(t *testing.T) {
	for url, want := range map[string]int{
		"redis://h?protocol=3": 1, "rediss://h?cacert=f&pool_size=1": 1, "rediss://h?cacert=f&cert=c&key=k": 0,
	} {
		assert.Len(t, load(t, "--origin", "*", url).Warnings, want, url)
	}
}

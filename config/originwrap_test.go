package config

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAWrongLineStillRestrictsTheColumns(t *testing.T) {
	for _, more := range []string{
		" colums id,name", "column id,name", " COLS id , name", " columns id, name", " columns id name",
		" columns id,name,id,", " columns id,name # not password", " columns id,name stale 5",
		" tll 5s columns id,name", "wirte through\ncolumns id,name", " colums id,name\n write behind",
	} {
		file := usersOrigin + "\n" + more
		for range 2 {
			c := loadText(t, file)
			assert.Equal(t, []string{"id", "name"}, c.Origins[0].Columns, file)
			assert.Regexp(t, `origin user:\* .*a.conf:2.*serves only`, strings.Join(c.Warnings, "\n"), file)
			file = string(c.Rewrite([]byte(file)))
		}
	}
	assert.Equal(t, []string{"id", "ttl"}, loadText(t, usersOrigin+"\n columns id, ttl").Origins[0].Columns)
}

func TestASkippedLineNamesItsOriginAndTheConsequence(t *testing.T) {
	for more, want := range map[string]string{
		" fields secret": "serves all columns",
		" columns ,":     "serves all columns",
		" write thru":    "writes change only the cache",
	} {
		warnings := strings.Join(loadText(t, usersOrigin+"\n"+more).Warnings, "\n")
		assert.Regexp(t, `origin user:\* .*`+want, warnings)
		assert.NotContains(t, warnings, "secret")
	}
}

func TestAnIndentedTTLStaysWithAServerThatNeedsIt(t *testing.T) {
	for _, file := range []string{
		"hf 2s\n" + usersOrigin + "\n ttl 10s",
		"ttl 2s\n" + usersOrigin + "\n ttl 10s\n hf 2s\n write behind",
	} {
		assert.Contains(t, strings.Join(loadText(t, file).Warnings, "\n"), "the ttl below origin user:*")
		for range 2 {
			c := loadText(t, file)
			assert.Equal(t, 10*time.Second, c.TTL, file)
			assert.Equal(t, time.Minute, c.Origins[0].TTL, file)
			file = string(c.Rewrite([]byte(file)))
		}
	}
}

func TestAWrappedWriteBehindDoesNotEndTheStartInMemory(t *testing.T) {
	c := loadText(t, "cluster yes\nstorage memory\njoin a:1,b:1,c:1\n"+usersOrigin+"\n write behind")
	assert.False(t, c.Origins[0].Behind)
	assert.Contains(t, strings.Join(c.Warnings, "\n"), "storage disk")
}

func TestATimeAmongIndentedSettingsStaysWithTheServer(t *testing.T) {
	c := loadText(t, usersOrigin+"\n maxmemory 1gb\n ttl 9s\n timeout 5m\n columns id")
	assert.Equal(t, 9*time.Second, c.TTL)
	assert.Equal(t, "300", value(c, "timeout"))
	assert.Equal(t, usersOrigin+" columns id", "origin "+c.Origins[0].String())
}

func TestAWrongTimeBelowAnOriginDoesNotReachTheServer(t *testing.T) {
	for _, file := range []string{
		usersOrigin + "\n  ttl 300", usersOrigin + "\n  timeout 5", usersOrigin + " ttl 60s\n  ttl 300s",
		"origin user:*\n  ttl 300\n  postgres://db/shop table users", usersOrigin + " \\\nTTL 100",
	} {
		warnings := strings.Join(loadText(t, file).Warnings, "\n")
		assert.Regexp(t, `origin user:\* ignores an invalid line \(a.conf:2\): .*(ttl|timeout)`, warnings, file)
		for range 2 {
			c := loadText(t, file)
			assert.Equal(t, []any{defaults().TTL, defaults().Timeout}, []any{c.TTL, c.Timeout}, file)
			assert.Equal(t, time.Minute, c.Origins[0].TTL, file)
			file = string(c.Rewrite([]byte(file)))
			assert.Contains(t, file, garbledMark)
		}
	}
	c := loadText(t, "hf 2s\n"+usersOrigin+" ttl 5m\n  ttl 10000")
	assert.Equal(t, []any{10 * time.Second, 5 * time.Minute}, []any{c.TTL, c.Origins[0].TTL}, "the server needs it")
	require.Len(t, c.Warnings, 1)
	assert.Contains(t, c.Warnings[0], "applies to the server")
}

func TestATTLOfTheServerBelowAnOriginIsAWarning(t *testing.T) {
	for _, file := range []string{usersOrigin + "\n  maxmemory 10mb\n  ttl 300", usersOrigin + "\n\nttl 300"} {
		c := loadText(t, file)
		assert.Equal(t, 300*time.Millisecond, c.TTL, file)
		assert.Contains(t, strings.Join(c.Warnings, "\n"), "this ttl (a.conf:3) does not apply to the origin", file)
	}
	for _, file := range []string{
		"ttl 300\n" + usersOrigin, usersOrigin + "\nhf 100\nttl 300", usersOrigin + "\n ttl 5s",
	} {
		assert.Empty(t, loadText(t, file).Warnings, file)
	}
}

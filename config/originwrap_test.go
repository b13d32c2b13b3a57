package config

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAnInvalidContinuationLinePreventsStartup(t *testing.T) {
	for more, want := range map[string]string{
		" write thruogh":                         `"user:*" (f:2)`,
		" columns id\n write thru\n stale 1m":    `"user:*" (f:3)`,
		" stale 5\n columns id":                  "stale must be a duration",
		" wirte through":                         "(f:2): it continues the origin user:*, but its first word",
		"colums id,name":                         "did you mean columns?",
		" COLS id,name":                          "did you mean columns?",
		" tll 5s":                                "did you mean ttl?",
		" maxmemroy 1gb":                         "did you mean maxmemory?",
		" s3cret word":                           "neither an origin option nor a setting",
		" columns id, name":                      "(f:2)",
		" columns id # not password":             "(f:2)",
		" columns ,":                             "(f:2)",
		" ttl 300":                               "if you mean the server setting, do not indent it",
		" timeout 5":                             "if you mean the server setting, do not indent it",
		" ttl 10s\nhf 2s":                        "three times the heartbeat interval",
		"port 1\nwrite through":                  "(f:3): write is an origin option; put it directly below",
		" write behind\nstorage memory\ncluster": "write behind",
	} {
		text := faults(t, []string{"f"}, nil, map[string]string{"f": usersOrigin + "\n" + more}).Error()
		assert.Contains(t, text, want, more)
		assert.NotContains(t, text, "s3cret", more)
	}
}

func TestAWrappedWriteBehindIsNeverDropped(t *testing.T) {
	c := loadText(t, usersOrigin+"\n write behind\n search-timeout 5")
	assert.True(t, c.Origins[0].Behind)
	assert.ErrorContains(t, c.CheckWithoutLog(), needsLog)
	assert.Contains(t, strings.Join(c.Notes, "\n"), "write behind below origin user:*")

	c = loadText(t, usersOrigin+"\n write behind stale 1h\nappendonly yes")
	require.NoError(t, c.CheckWithoutLog())
	assert.Empty(t, c.Notes)
}

func TestATimeAmongIndentedSettingsStaysWithTheServer(t *testing.T) {
	c := loadText(t, usersOrigin+"\n maxmemory 1gb\n ttl 9s\n timeout 5m\n columns id")
	assert.Equal(t, 9*time.Second, c.TTL)
	assert.Equal(t, "300", value(c, "timeout"))
	assert.Equal(t, usersOrigin+" columns id", "origin "+c.Origins[0].String())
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

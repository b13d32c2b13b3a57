package script

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestLegacyCallsKeepTheLuaOfRedis70(t *testing.T) {
	for _, tt := range []struct{ text, want, legacy string }{
		{"return redis.call('ECHO', 0.1)", "\n0.1\r", "\n0.10000000000000001\r"},
		{"return redis.call('ECHO', 1e17)", "\n100000000000000000\r", "\n1e+17\r"},
		{"return select(2, pcall(redis.log, 9, 'x'))", "Invalid log level.", "Invalid debug level."},
		{"return server.call('PING') and server == redis", ":1", "nonexistent global variable 'server'"},
		{"local began = os.clock() for i = 1, 1e6 do end return os.clock() > began", ":1", "nonexistent global variable 'os'"},
		{"cjson.decode_array_with_array_mt(true) return cjson.encode(cjson.decode('[]'))", "\n[]\r", "attempt to call field"},
		{"return cjson.encode(setmetatable({}, {__is_cjson_array = true}))", "\n[]\r", "\n{}\r"},
	} {
		s := newServer()
		assert.Contains(t, s.eval(2, tt.text, "0"), tt.want)
		s.level = 3
		assert.Contains(t, s.eval(2, tt.text, "0"), tt.legacy)
	}
}

// A script that seemed to write nothing would not pass the log.
func TestCallsThroughTheNameServerAreExamined(t *testing.T) {
	store := newServer().store
	for text, confined := range map[string]bool{"server.call('SET', KEYS[1], 1)": true, "local s = server s.call('SET', KEYS[1], 1)": false} {
		script, err := store.Load([]byte(text))
		require.NoError(t, err)
		assert.True(t, script.Writes, text)
		assert.Equal(t, confined, script.Confined, text)
	}
}

func TestALibraryKnowsWhetherItRegistersWithTheNameServer(t *testing.T) {
	store := newServer().store
	for name, want := range map[string]bool{"server": true, "redis": false} {
		library, err := store.Library([]byte("#!lua name=l\n" + name + ".register_function('f', function() return 'a server' end)"))
		require.NoError(t, err)
		assert.Equal(t, want, library.UsesServer, name)
	}
}

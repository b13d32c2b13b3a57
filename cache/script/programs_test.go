package script

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cache"
)

// generatedText returns one of many scripts of about 1 KB.
func generatedText(i int) string {
	return strings.Repeat("if ARGV[1] then redis.call('HSET', KEYS[1], 'a', 1) end ", 20) + fmt.Sprint("return ", i)
}

func liveHeap() int {
	runtime.GC()
	runtime.GC() // the Store of an earlier test survives the first collection, because it has a sync.Pool
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int(m.HeapAlloc)
}

func TestGeneratedScriptsTakeLittleMoreMemoryThanTheirTexts(t *testing.T) {
	const count = 1500
	s := newServer()
	hot, err := s.store.Load([]byte("return 'hot'"))
	require.NoError(t, err)
	before := liveHeap()
	for i := range count {
		s.eval(2, generatedText(i), "0")
		require.Same(t, hot, s.store.Find([]byte(hot.Digest)), "a script in use stays compiled")
	}
	taken := liveHeap() - before
	scripts, counted := s.store.Size()
	assert.Less(t, taken, 7<<20)
	assert.InEpsilon(t, taken, counted, 0.25)
	assert.Equal(t, count+1, scripts)
	assert.Zero(t, s.store.Evicted())

	first := []byte(generatedText(0))
	assert.Equal(t, first, s.store.Find([]byte(strings.ToUpper(Digest(first)))).Text)
}

func TestReplacedLibrariesAreForgotten(t *testing.T) {
	store := newServer().store
	before := liveHeap()
	for i := range 1000 {
		text := "#!lua name=l\nredis.register_function('f', function(KEYS, ARGV) " + generatedText(i) + " end)"
		_, err := store.Library([]byte(text))
		require.NoError(t, err)
	}
	assert.Less(t, liveHeap()-before, 6<<20)
	runtime.KeepAlive(store)
}

func TestARunDoesNotDependOnWhetherItsProgramWasDropped(t *testing.T) {
	for _, text := range []string{
		"local t = {a = 1, b = 2, [{}] = 3} return tostring(next(t)) .. tostring(function() end) .. math.random(99)",
		"#!lua flags=no-writes\nreturn redis.call('SET', 'k', 1)",
		"local t = {}\nreturn t.missing.field",
	} {
		s := newServer()
		run := func() string {
			reply := s.eval(2, text, "0")
			state := (*s.space.Attachment(new(cache.Call))).(*Engine).state
			return fmt.Sprint(reply, state.StepsLeft(), state.Held(0))
		}
		first, second := run(), run()
		s.store.dropPrograms(func(*entry) bool { return true })
		require.Zero(t, s.store.programs)
		assert.Equal(t, first, second)
		assert.Equal(t, first, run())
	}
}

func TestAFlushDuringACompilationForgetsTheScript(t *testing.T) {
	store := newServer().store
	script, err := store.Keep([]byte("return 1"))
	require.NoError(t, err)
	store.dropPrograms(func(*entry) bool { return true })
	store.Flush()
	assert.Equal(t, script.Text, store.recompile(script.entry.Load()).Text)
	assert.Nil(t, store.Find([]byte(script.Digest)))
	assert.Zero(t, store.programs)
}

package machine

import (
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/config"
)

// setMemoryHigh changes memory.high until the end of the test.
func setMemoryHigh(t *testing.T, bytes int64) {
	before := memoryHigh
	t.Cleanup(func() { memoryHigh = before })
	memoryHigh = func() int64 { return bytes }
}

func TestMemoryHighOfAParentGroupIsNotAHardLimit(t *testing.T) {
	root := fstest.MapFS{
		"proc/meminfo":                         {Data: []byte("MemTotal: 8 kB\n")},
		"proc/self/cgroup":                     {Data: []byte("0::/slice/duva\n")},
		"sys/fs/cgroup/slice/memory.high":      {Data: []byte("1000\n")},
		"sys/fs/cgroup/slice/duva/memory.high": {Data: []byte("max\n")},
		"sys/fs/cgroup/slice/duva/memory.max":  {Data: []byte("2000\n")},
	}
	assert.EqualValues(t, 1000, memoryOf(root, "memory.high"))
	assert.EqualValues(t, 2000, memoryOf(root, "memory.max"))
}

func TestMemoryHighSizesAPercentageAndOtherwiseOnlyWarns(t *testing.T) {
	const mb = 1 << 20
	for _, tt := range []struct {
		maxMemory  string
		high, want int64
		warns      bool
	}{
		{"50%", 512 * mb, 256 * mb, false},
		{"50%", 4000 * mb, 1000 * mb, false},
		{"50%", 0, 1000 * mb, false},
		{"600mb", 512 * mb, 600 * mb, true},
		{"3000mb", 4000 * mb, 3000 * mb, false},
		{"0", 512 * mb, 0, false},
	} {
		setMemory(t, 2000*mb)
		setMemoryHigh(t, tt.high)
		cfg, err := config.Load([]string{"--maxmemory", tt.maxMemory, "--threads", "2"}, nil, nil)
		require.NoError(t, err)
		require.NoError(t, ResolveMaxMemory(cfg))
		assert.Equal(t, tt.want, cfg.MaxMemory, "%+v", tt)
		assert.Equal(t, tt.warns, strings.Contains(strings.Join(cfg.Warnings, "\n"), "memory.high"), "%+v", tt)
	}
}

func TestGarbageStaysBelowMemoryHigh(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	setMemory(t, 2000<<20)
	setMemoryHigh(t, 1000<<20)
	c := new(Collector)
	c.pace(1, 0)
	assert.EqualValues(t, 974<<20, debug.SetMemoryLimit(-1))
	assert.EqualValues(t, 1000<<20, c.UnthrottledMemory())
	assert.EqualValues(t, 2000<<20, c.Memory(false), "the budgets of commands follow the hard limit")
}

func TestOnlyTheHardLimitExhaustsMemory(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(100))
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(-1))
	live := make([]byte, 32<<20)
	runtime.GC()
	c := new(Collector)
	for _, tt := range []struct {
		memory, high int64
		want         bool
	}{
		{0, 0, false},
		{32 << 20, 0, true},
		{2000 << 20, 32 << 20, false},
	} {
		setMemory(t, tt.memory)
		setMemoryHigh(t, tt.high)
		c.pace(1, 0)
		assert.Equal(t, tt.want, c.Exhausted(), "%+v", tt)
	}
	runtime.KeepAlive(live)
}

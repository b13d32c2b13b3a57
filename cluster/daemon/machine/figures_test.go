package machine

import (
	"io/fs"
	"runtime"
	"syscall"
	"testing"
	"testing/fstest"

	"github.com/stretchr/testify/assert"
)

func TestStatsNameTheSystem(t *testing.T) {
	assert.Regexp(t, "(?i)^"+runtime.GOOS+" .", Stats().Platform)
	assert.NotContains(t, Stats().Platform, "Windows")
}

func TestMemoryIsTheLowestLimit(t *testing.T) {
	for _, tt := range []struct {
		name  string
		files map[string]string
		want  int64
	}{
		{"nothing known", nil, 0},
		{"a machine", map[string]string{"proc/self/cgroup": "0::/user.slice"}, 8 << 30},
		{"a container", map[string]string{"proc/self/cgroup": "0::/", "sys/fs/cgroup/memory.max": "2147483648"}, 2 << 30},
		{"a container without a limit", map[string]string{"proc/self/cgroup": "0::/", "sys/fs/cgroup/memory.max": "max"}, 8 << 30},
		{"a service in a limited slice", map[string]string{"proc/self/cgroup": "0::/a.slice/duva.service",
			"sys/fs/cgroup/a.slice/memory.max": "1000", "sys/fs/cgroup/a.slice/duva.service/memory.max": "2000"}, 1000},
		{"an old container", map[string]string{"proc/self/cgroup": "5:cpu,cpuacct:/docker/1\n4:memory:/docker/1",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "3000"}, 3000},
		{"an old container without a limit", map[string]string{"proc/self/cgroup": "4:memory:/docker/1",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712"}, 8 << 30},
		{"a task of ECS", map[string]string{"proc/self/cgroup": "9:memory:/ecs/task/container",
			"sys/fs/cgroup/memory/memory.limit_in_bytes": "9223372036854771712",
			"sys/fs/cgroup/memory/memory.stat":           "rss 1\nhierarchical_memory_limit 4000\ntotal_rss 1"}, 4000},
		{"a task without a limit", map[string]string{"proc/self/cgroup": "9:memory:/ecs/task/container",
			"sys/fs/cgroup/memory/memory.stat": "rss 1\nhierarchical_memory_limit 9223372036854771712"}, 8 << 30},
	} {
		root := fstest.MapFS{}
		if tt.files != nil {
			root["proc/meminfo"] = &fstest.MapFile{Data: []byte("MemTotal:        8388608 kB\nMemFree: 1 kB\n")}
		}
		for name, text := range tt.files {
			root[name] = &fstest.MapFile{Data: []byte(text + "\n")}
		}
		assert.Equal(t, tt.want, memoryOf(root, "memory.max"), tt.name)
	}
}

// crowdedFS has no file descriptor left for the limit of the container.
type crowdedFS struct{ fs.FS }

func (c crowdedFS) Open(name string) (fs.File, error) {
	if name == "sys/fs/cgroup/memory.max" {
		return nil, syscall.EMFILE
	}
	return c.FS.Open(name)
}

func TestAnUnreadLimitIsNotTakenForNone(t *testing.T) {
	root := fstest.MapFS{"proc/meminfo": {Data: []byte("MemTotal: 8 kB")}, "proc/self/cgroup": {Data: []byte("0::/")}}
	assert.EqualValues(t, 8<<10, memoryOf(root, "memory.max"))
	assert.Zero(t, memoryOf(crowdedFS{root}, "memory.max"))
}

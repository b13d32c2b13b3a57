package json

import (
	"bytes"

	"duva/cache/internal/jsondoc"
	"duva/cache/internal/module"
)

// An estimate cannot run in slices, so it leaves out documents and paths that would take more than about a millisecond.
const (
	estimatedBytes  = 1 << 20
	estimatedEffort = 2 << 20
)

// Growth estimates the bytes that a command with the arguments key, path and values adds beyond these: it stores the values
// once for each match.
func Growth(m *module.Call) int {
	if len(m.Args) < 4 {
		return 0
	}
	return copies(m, 0, m.Args[2], m.Args[3:])
}

// MSetGrowth is Growth for JSON.MSET.
func MSetGrowth(m *module.Call) (n int) {
	const estimated = 16 // triples
	for key, left := 0, estimated; key < (len(m.Args)-1)/3 && left > 0; key++ {
		if path := m.Args[2+3*key]; mayMatchMany(path) {
			n += copies(m, key, path, m.Args[3+3*key:4+3*key])
			left--
		}
	}
	return n
}

// mayMatchMany spares most paths the parser.
func mayMatchMany(path []byte) bool {
	return len(path) > 1 && (bytes.ContainsAny(path, "*?,:") || bytes.Contains(path, []byte("..")))
}

// copies returns the bytes of the values for all matches of a path but one.
func copies(m *module.Call, key int, path []byte, values [][]byte) int {
	if !mayMatchMany(path) {
		return 0
	}
	v, ok := m.Find(key, Type)
	if !ok || !v.Exists() || v.Len() > estimatedBytes {
		return 0
	}
	c := begin(m)
	defer c.end()
	if c.parsePath(path) != nil {
		return 0
	}
	c.w.Restrict(estimatedEffort)
	matches, _ := c.w.Find(&c.path, v.Bytes())
	var each, replaced int64
	for _, value := range values {
		each += int64(len(value))
	}
	if name := m.Args[0]; module.Is(name, "json.set") || module.Is(name, "json.mset") || module.Is(name, "json.merge") {
		replaced = min(totalBytes(v.Bytes(), matches), int64(v.Len()))
	}
	return int(min(max(0, each*int64(len(matches)-1)-replaced), jsondoc.MaxBytes))
}

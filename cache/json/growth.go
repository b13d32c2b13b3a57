package json

import (
	"bytes"

	"duva/cache/json/jsondoc"
	"duva/cache/module"
)

// A growth estimate cannot pause, so it skips documents and paths that would take more than about a millisecond.
const (
	maxEstimateBytes  = 1 << 20
	maxEstimateEffort = 2 << 20
)

// Growth estimates how many bytes a command with key, path and value arguments adds beyond the size of those arguments.
// The excess comes from storing the values once per match. It is 0 if an argument is invalid.
func Growth(m *module.Call) int {
	if len(m.Args) < 4 {
		return 0
	}
	values := m.Args[3:]
	var err error
	switch name := m.Args[0]; {
	case module.Is(name, "json.set"):
		_, err = parseCondition(values[1:])
		values = values[:1]
	case module.Is(name, "json.arrinsert"):
		_, err = parseInteger(values[0])
		values = values[1:]
	case module.Is(name, "json.strappend"):
		if len(values) > 1 || !bytes.HasPrefix(bytes.TrimSpace(values[0]), []byte(`"`)) {
			return 0
		}
	}
	if err != nil {
		return 0
	}
	return copiedBytes(m, 0, m.Args[2], values)
}

// MSetGrowth is Growth for JSON.MSET.
func MSetGrowth(m *module.Call) (n int) {
	if len(m.Args)%3 != 1 {
		return 0
	}
	const estimated = 16 // maximum number of multi-match paths to evaluate
	for key, left := 0, estimated; key < (len(m.Args)-1)/3 && left > 0; key++ {
		if path := m.Args[2+3*key]; mayMatchMany(path) {
			n += copiedBytes(m, key, path, m.Args[3+3*key:4+3*key])
			left--
		}
	}
	return n
}

// mayMatchMany is a quick check for whether path can have several matches. It avoids parsing most paths.
func mayMatchMany(path []byte) bool {
	return len(path) > 1 && (bytes.ContainsAny(path, "*?,:") || bytes.Contains(path, []byte("..")))
}

// copiedBytes estimates the bytes needed to store values at every match of path except the first, minus the bytes that
// they replace.
func copiedBytes(m *module.Call, key int, path []byte, values [][]byte) int {
	if !mayMatchMany(path) {
		return 0
	}
	v, ok := m.Find(key, Type)
	if !ok || !v.Exists() || v.Len() > maxEstimateBytes {
		return 0
	}
	c := begin(m)
	defer c.end()
	if c.parsePath(path) != nil {
		return 0
	}
	var each, replaced int64
	for _, value := range values {
		if each += int64(len(value)); each <= maxEstimateBytes {
			if _, err := c.parseValue(value); err != nil {
				return 0
			}
		}
	}
	c.w.Restrict(maxEstimateEffort)
	matches, _ := c.w.Find(&c.path, v.Bytes())
	if name := m.Args[0]; module.Is(name, "json.set") || module.Is(name, "json.mset") || module.Is(name, "json.merge") {
		replaced = min(totalBytes(v.Bytes(), matches), int64(v.Len()))
	}
	return int(min(max(0, each*int64(len(matches)-1)-replaced), jsondoc.MaxBytes))
}

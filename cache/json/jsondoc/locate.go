package jsondoc

import "strconv"

// Location returns a path of single names and indexes that selects m, such as $["tags"][1].
func (w *Workspace) Location(doc Value, m Match) []byte {
	path := []byte("$")
	for parent := (Match{end: int32(len(doc))}); parent.start != m.start; {
		c, index := w.Children(parent.In(doc)), 0
		for c.Next() && parent.child(&c).end <= m.start {
			index++
		}
		if path = append(path, '['); parent.In(doc).Kind() == Object {
			path = append(path, c.Name()...)
		} else {
			path = strconv.AppendInt(path, int64(index), 10)
		}
		path, parent = append(path, ']'), parent.child(&c)
	}
	return path
}

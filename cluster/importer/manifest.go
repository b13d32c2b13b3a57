package importer

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"duva/resp"
)

// ParseManifest returns the names of the append-only files in a Redis manifest, in the order in which to read them: the
// base file, and then the incremental files. It omits history files (type h), which a rewrite has replaced.
//
//	file appendonly.aof.2.base.rdb seq 2 type b
//	file appendonly.aof.1.incr.aof seq 1 type h
//	file appendonly.aof.2.incr.aof seq 2 type i
func ParseManifest(text string) (files []string, err error) {
	hasBase := false
	for i, line := range strings.Split(text, "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		name, kind := manifestLine(line)
		switch {
		case name == "" || strings.ContainsAny(name, `/\`):
			return nil, fmt.Errorf("line %d does not name a file in the same directory", i+1)
		case kind == "b" && !hasBase:
			files, hasBase = slices.Insert(files, 0, name), true
		case kind == "i":
			files = append(files, name)
		case kind != "h":
			return nil, fmt.Errorf("line %d: the type %.20q is unknown, or a second base", i+1, kind)
		}
	}
	if len(files) == 0 {
		return nil, errors.New("it names no file")
	}
	return files, nil
}

// manifestLine returns the file name and type in a line. Values are quoted as in an inline command.
func manifestLine(line string) (name, kind string) {
	var p resp.Parser
	p.Filled(copy(p.Buffer(), line+"\n"))
	words, _ := p.Next()
	for ; len(words) >= 2; words = words[2:] {
		switch string(words[0]) {
		case "file":
			name = string(words[1])
		case "type":
			kind = string(words[1])
		}
	}
	return name, kind
}

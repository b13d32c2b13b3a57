package config

import (
	"path/filepath"
	"slices"
	"strings"
)

// A settings file that begins with "relative-to file" can be moved together with the files that it names. The relative
// names of the files that the server reads begin at the folder of the settings file then, and not at dir. So does dir
// itself, unless a flag or variable gives it, or the systemd unit passes --state-dir.
//
// Like include, the line is no setting: it says how to read the others.
const relativeTo = "relative-to"

// enterFolder takes the line relative-to.
func (r *fileReader) enterFolder(a assignment) {
	if !slices.Equal(a.words, []string{"file"}) || r.main == "" || r.files > 1 || len(r.result) > 0 {
		const want = `it must read "relative-to file" and come first in the main configuration file`
		r.faults = append(r.faults, Fault{"line", relativeTo, a.source, want})
		return
	}
	r.folder = filepath.Dir(r.main)
}

// Folder returns the directory of the settings file if that has the line relative-to, and otherwise "".
func (c *Config) Folder() string {
	if !c.inFolder {
		return ""
	}
	return filepath.Dir(c.File)
}

// ResolvePaths puts Folder before the relative names that begin there. The caller makes File absolute first.
func (c *Config) ResolvePaths() {
	folder := c.Folder()
	if !c.places.outside[lookup("dir")] && c.StateDir == "" {
		c.Dir = below(folder, c.Dir)
	}
	for i := range Settings {
		if s := &Settings[i]; strings.HasSuffix(s.Name, "-file") || s.Name == "aclfile" || s.Name == "tls-ca-cert-dir" {
			name := s.field(c).(*string)
			*name = below(folder, *name)
		}
	}
}

// below returns the path of a name that begins at a folder. An empty folder leaves the name unchanged.
func below(folder, name string) string {
	if folder == "" || name == "" || filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(folder, name)
}

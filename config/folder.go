package config

import (
	"path/filepath"
	"slices"
	"strings"
)

// A configuration file that begins with "relative-to file" can be moved together with the files that it refers to.
// Relative paths of files that the server reads are then resolved against the configuration file's directory rather
// than against dir. So is dir itself, unless it comes from a flag or environment variable, or the systemd unit passes
// --state-dir.
//
// Like include, this line is a directive rather than a setting: it says how to read the other lines.
const relativeTo = "relative-to"

// enterFolder handles the relative-to line.
func (r *fileReader) enterFolder(a assignment) {
	if !slices.Equal(a.words, []string{"file"}) || r.main == "" || r.files > 1 || len(r.result) > 0 {
		const want = `it must read "relative-to file" and come first in the main configuration file`
		r.faults = append(r.faults, Fault{"line", relativeTo, a.source, want})
		return
	}
	r.folder = filepath.Dir(r.main)
}

// Folder returns the configuration file's directory if the file has a relative-to line, and "" otherwise.
func (c *Config) Folder() string {
	if !c.inFolder {
		return ""
	}
	return filepath.Dir(c.File)
}

// ResolvePaths prepends Folder to the paths that are relative to it. The caller must make File absolute first.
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

// below resolves name against folder. An empty folder leaves the name unchanged.
func below(folder, name string) string {
	if folder == "" || name == "" || filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(folder, name)
}

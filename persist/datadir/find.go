package datadir

import "strings"

// Find returns the row of Files with the given name, or the zero File.
func Find(name string) File {
	for _, f := range Files {
		if f.Name == name {
			return f
		}
	}
	return File{}
}

// OfMember reports whether only cluster nodes write the file.
func (f File) OfMember() bool { return f.Owner == member }

// Secret reports whether a file outside the log contains password hashes or a cluster key.
func Secret(name string) bool {
	return name == Users || name == UserEdits || name == Door || name == Manifest ||
		strings.HasSuffix(name, UsersSuffix)
}

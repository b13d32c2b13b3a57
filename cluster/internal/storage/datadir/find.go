package datadir

// Find returns the row of Files with a name, or the zero File.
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

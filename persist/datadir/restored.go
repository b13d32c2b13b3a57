package datadir

// Suffixes of the files that hold the users and settings that a standalone server restored from a backup. They are
// appended to the RDB file's name, because several servers may share a directory.
const (
	UsersSuffix    = ".users"
	SettingsSuffix = ".settings"
)

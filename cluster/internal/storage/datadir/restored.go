package datadir

// The suffixes of the files with the users and the settings that a standalone server has from a backup. They follow the
// name of the RDB file, because servers may share a directory.
const (
	UsersSuffix    = ".users"
	SettingsSuffix = ".settings"
)

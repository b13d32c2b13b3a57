package cluster

import (
	"errors"
	"fmt"

	"duva/cluster/internal/level/downgrade"
	"duva/persist"
	"duva/persist/vfs"
)

// CheckLevel returns an error if the log on disk needs a newer release. dir is the name of the disk in that error.
// Call it before anything else reads or changes the directory, whose other files may have newer formats, too.
func CheckLevel(dir string, disk vfs.Disk) error { return checkLevel(dir, disk, Level) }

// checkLevel is CheckLevel for a server with Ports.Level.
func checkLevel(dir string, disk vfs.Disk, known int) error {
	stated, err := persist.Level(disk) // persist.Open reports the errors of the disk
	if errors.Is(err, persist.ErrVersion) {
		return unusableLog(dir, fmt.Errorf("%w of Duva: keep all files, and use that release", err))
	}
	if stated <= max(known, Level) {
		return nil
	}
	if _, err := disk.Stat(handOverMark); err == nil && HasJournal(disk) { // the dump has replaced the log
		return nil
	}
	return unusableLog(dir, downgrade.Error{Level: stated})
}

func unusableLog(dir string, why error) error {
	return fmt.Errorf("the log in %s cannot be used: %w", dir, why)
}

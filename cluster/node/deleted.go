package node

import (
	"duva/cluster/findings"
	"duva/persist/vfs"
)

// restoringDisk is a disk that stores deleted files anew, as that of package undelete does.
type restoringDisk interface {
	Loss() (deleted bool, err error)
}

// noteDeletions adds the latest deletion of files to the facts about a disk.
func noteDeletions(facts *findings.Disk, disk vfs.Disk) {
	restoring, ok := disk.(restoringDisk)
	if !ok {
		return
	}
	deleted, err := restoring.Loss()
	facts.Deleted = deleted
	if err != nil {
		facts.Missing = err.Error()
	}
}

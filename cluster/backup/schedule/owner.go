package schedule

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"

	"duva/cluster/backup"
	"duva/config"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

// ownerOf returns the owner ID used in the names of a server's backups. cluster is State.Cluster. A standalone server
// derives its ID from a random string stored in its directory and from dbfilename, since servers may share a directory.
func ownerOf(cfg *config.Config, cluster string) (string, error) {
	identity := []byte(cluster)
	if cluster == "" {
		disk := vfs.OS(cfg.Dir)
		text, err := vfs.ReadFile(disk, datadir.BackupOwner, 1<<10)
		if errors.Is(err, fs.ErrNotExist) {
			text = []byte(rand.Text() + "\n")
			err = vfs.WriteFile(disk, datadir.BackupOwner, text)
		}
		if err != nil {
			return "", fmt.Errorf("the server needs a file in dir to recognize its own backups: %w", err)
		}
		identity = append(text, cfg.DBFilename...)
	}
	hash := sha256.Sum256(identity)
	return hex.EncodeToString(hash[:backup.OwnerBytes]), nil
}

// Package restore brings a backup into a new server or cluster. Fetch makes it the RDB file of the directory, which is
// then loaded like any other: package importio compares the ways. In the restore of a cluster, one node does this:
//
//  1. It waits until the shards are on their nodes, so that no node gets more than its share.
//  2. It restores the users, the shared settings and the division into shards.
//  3. It sends each key to its shard, with package importio.
//
// Clients get -LOADING meanwhile. So nobody else changes a key, and after any failure the restore can begin again.
package restore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"slices"
	"strings"

	"duva/cluster/acl"
	"duva/cluster/internal/importio"
	"duva/cluster/internal/storage/backup"
	"duva/cluster/internal/storage/backup/schedule"
	"duva/cluster/internal/storage/datadir"
	"duva/config"
	"duva/persist/vfs"
)

// Restorer restores the server or cluster of one node.
type Restorer struct {
	*importio.Server
	Config  *config.Config // with which the node has started
	Users   *acl.Users     // those of Config
	Cluster Cluster        // nil: the server is standalone
}

// Fetch puts the backup of restore-from into the directory, unless that has keys of its own. logged reports whether it
// has a log with keys.
func Fetch(ctx context.Context, cfg *config.Config, logged bool, log *slog.Logger) error {
	if cfg.Backup.RestoreFrom == "" {
		return nil
	}
	if why := Ignored(cfg, logged); why != "" {
		log.Warn(why)
		if logged { // the restore of a cluster may be about to begin again
			return nil
		}
		return removeChoice(cfg)
	}
	err := importio.FetchDump(cfg, func(w io.Writer) (bool, error) {
		choice, err := schedule.Fetch(ctx, cfg, w, log)
		if err != nil || choice.File == "" {
			return false, err
		}
		return true, writeNote(vfs.OS(cfg.Dir), datadir.Manifest, choice)
	})
	if err != nil {
		return fmt.Errorf("restore-from: %w", err)
	}
	return nil
}

// Ignored returns the reason why Fetch would ignore restore-from, or "".
func Ignored(cfg *config.Config, logged bool) string {
	if cfg.Backup.RestoreFrom == "" {
		return ""
	}
	own := "a write-ahead log"
	if !logged {
		own = importio.OwnData(cfg)
	}
	if own == "" {
		return ""
	}
	return fmt.Sprintf("restore-from is ignored, because %s already contains %s: to start from the backup, stop all "+
		"nodes and give each an empty data directory; to add the backup's keys instead, upload it to "+
		"/api/restore?skip", cfg.Dir, own)
}

// readNote returns the content of a JSON file: the backup that Fetch has left, or keptItems. It may be missing.
func readNote[T backup.Choice | []backup.Item](disk vfs.Disk, name string) (content T, err error) {
	text, err := vfs.ReadFile(disk, name, 2*backup.MaxManifestBytes)
	if err == nil {
		err = json.Unmarshal(text, &content)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return content, fmt.Errorf("the file %s: %w", name, err)
	}
	return content, nil
}

func writeNote[T backup.Choice | []backup.Item](disk vfs.Disk, name string, content T) error {
	text, err := json.Marshal(content)
	if err != nil {
		return err
	}
	if datadir.Secret(name) {
		disk = vfs.Private(disk)
	}
	return vfs.WriteFile(disk, name, text)
}

func readChoice(cfg *config.Config) (backup.Choice, error) {
	return readNote[backup.Choice](vfs.OS(cfg.Dir), datadir.Manifest)
}

func removeChoice(cfg *config.Config) error { return vfs.Erase(vfs.OS(cfg.Dir), datadir.Manifest) }

// conclude logs the end of a restore, and joins those descriptions of missing data that are not empty.
func (r *Restorer) conclude(missing []string) (problem string) {
	problem = strings.Join(slices.DeleteFunc(missing, func(text string) bool { return text == "" }), "; ")
	if problem != "" {
		r.Log.Warn("the restore finished, but may be incomplete", "reason", problem)
	} else {
		r.Log.Info("the restore is complete")
	}
	return problem
}

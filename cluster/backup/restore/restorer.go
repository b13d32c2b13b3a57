// Package restore loads a backup into a new server or cluster. Fetch saves the backup as the data directory's RDB file,
// which is then loaded like any other; see "Ways to load a file" in package importio. To restore a cluster, one node
// takes these steps:
//
//  1. It waits for the shards to be placed on their nodes, so that no node gets more than its share.
//  2. It restores the users, the shared settings and the shard layout.
//  3. It sends each key to its shard, using package importio.
//
// Clients get -LOADING throughout. Nobody else can change a key, so the restore can start over after any failure.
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
	"duva/cluster/backup"
	"duva/cluster/backup/schedule"
	"duva/cluster/importer/importio"
	"duva/config"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

// Restorer restores the server or cluster that a node belongs to.
type Restorer struct {
	*importio.Server
	Config  *config.Config // the configuration that the node started with
	Users   *acl.Users     // the users defined in Config
	Cluster Cluster        // nil for a standalone server
}

// Fetch copies the backup specified by restore-from into the data directory, unless the directory already has data of
// its own (see Ignored). The argument logged says whether it has a write-ahead log with keys.
func Fetch(ctx context.Context, cfg *config.Config, logged bool, log *slog.Logger) error {
	if cfg.Backup.RestoreFrom == "" {
		return nil
	}
	if why := Ignored(cfg, logged); why != "" {
		log.Warn(why)
		if logged { // keep the saved manifest, because a cluster restore may be about to start over
			return nil
		}
		return removeChoice(cfg)
	}
	err := importio.FetchDump(cfg, func(w io.Writer) error {
		choice, err := schedule.Fetch(ctx, cfg, w, log)
		if err != nil {
			return err
		}
		return writeJSON(vfs.OS(cfg.Dir), datadir.Manifest, choice)
	})
	if err != nil {
		return fmt.Errorf("restore-from: %w", err)
	}
	return nil
}

// Check is schedule.CheckSource, but accepts a location without a backup if the server doesn't need one to start.
func Check(ctx context.Context, cfg *config.Config) error {
	err := schedule.CheckSource(ctx, cfg)
	_, logErr := vfs.OS(cfg.Dir).Stat(datadir.Super)
	if errors.Is(err, schedule.ErrNoBackup) && Ignored(cfg, logErr == nil) != "" {
		cfg.NoteChange("this server has its own data, but it will not start with an empty dir, because restore-from "+
			"%v", err)
		return nil
	}
	return err
}

// Ignored returns the reason why Fetch would ignore restore-from, or "" if it wouldn't.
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

// readJSON decodes a file that holds either the backup chosen by Fetch or keptItems. A missing file is not an error.
func readJSON[T backup.Choice | []backup.Item](disk vfs.Disk, name string) (content T, err error) {
	text, err := vfs.ReadFile(disk, name, 2*backup.MaxManifestBytes)
	if err == nil {
		err = json.Unmarshal(text, &content)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return content, fmt.Errorf("the file %s: %w", name, err)
	}
	return content, nil
}

func writeJSON[T backup.Choice | []backup.Item](disk vfs.Disk, name string, content T) error {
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
	return readJSON[backup.Choice](vfs.OS(cfg.Dir), datadir.Manifest)
}

func removeChoice(cfg *config.Config) error { return vfs.Erase(vfs.OS(cfg.Dir), datadir.Manifest) }

// conclude logs the end of a restore, and returns the non-empty descriptions of missing data, joined together.
func (r *Restorer) conclude(missing []string) (problem string) {
	problem = strings.Join(slices.DeleteFunc(missing, func(text string) bool { return text == "" }), "; ")
	if problem != "" {
		r.Log.Warn("the restore finished, but may be incomplete", "reason", problem)
	} else {
		r.Log.Info("the restore is complete")
	}
	return problem
}

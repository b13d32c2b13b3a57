// Package restore brings a backup into a new server or cluster. Package schedule has chosen it, and the directory has
// its RDB file and its manifest. A standalone server loads the file as at any start. In a cluster, one node does this:
//
//  1. It waits until the shards are on their nodes, so that no node gets more than its share.
//  2. It restores the users, the shared settings and the division into shards.
//  3. It sends each key to its shard, with package migrate.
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
	"duva/cluster/internal/backup"
	"duva/cluster/internal/backup/schedule"
	"duva/cluster/internal/datadir"
	"duva/cluster/internal/migrate"
	"duva/config"
	"duva/persist/vfs"
)

// Restorer restores the server or cluster of one node.
type Restorer struct {
	*migrate.Server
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
	err := migrate.FetchDump(cfg, func(w io.Writer) (bool, error) {
		choice, err := schedule.Fetch(ctx, cfg, w, log)
		if err != nil || choice.File == "" {
			return false, err
		}
		text, err := json.Marshal(choice)
		if err != nil {
			return false, err
		}
		return true, vfs.WriteFile(vfs.OS(cfg.Dir), datadir.Manifest, text)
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
	own := "a log"
	if !logged {
		own = migrate.OwnData(cfg)
	}
	if own == "" {
		return ""
	}
	return fmt.Sprintf("restore-from fetches no backup, because %s has %s already: to start from the backup, stop all "+
		"nodes and give each an empty dir; to add its keys, send it to /api/restore?skip", cfg.Dir, own)
}

// readChoice returns the backup that Fetch has left, or zero if there is none.
func readChoice(cfg *config.Config) (c backup.Choice, err error) {
	text, err := vfs.ReadFile(vfs.OS(cfg.Dir), datadir.Manifest, 2*backup.MaxManifestBytes)
	if err == nil {
		err = json.Unmarshal(text, &c)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return c, fmt.Errorf("the file %s: %w", datadir.Manifest, err)
	}
	return c, nil
}

func removeChoice(cfg *config.Config) error {
	err := vfs.OS(cfg.Dir).Remove(datadir.Manifest)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// conclude logs the end of a restore, and joins those descriptions of missing data that are not empty.
func (r *Restorer) conclude(missing []string) (problem string) {
	problem = strings.Join(slices.DeleteFunc(missing, func(text string) bool { return text == "" }), "; ")
	if problem != "" {
		r.Log.Warn("the restore has ended, but may not have brought everything back", "reason", problem)
	} else {
		r.Log.Info("the restore is complete")
	}
	return problem
}

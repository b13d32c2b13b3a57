package netio

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"duva/cluster/backup/restore"
	"duva/cluster/importer/importio"
	"duva/cluster/recovery/undelete"
	"duva/config"
	"duva/persist/vfs"
)

// inDir adds the working directory to the error about a missing file with a relative name. It is the setting dir, and
// not the directory in which somebody has typed the command.
func inDir(err error) error {
	var at *fs.PathError
	if !errors.As(err, &at) || filepath.IsAbs(at.Path) || !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	dir, _ := os.Getwd()
	return fmt.Errorf("%w; relative names begin at dir, which is %s", err, dir)
}

// ReadSecret returns the file with the secret of the cluster, without blanks and line ends around it. An empty name
// means none. Releases before level 4 use these bytes as the secret, and later ones the result of config.SecretIn.
func ReadSecret(name string) ([]byte, error) {
	if name == "" {
		return nil, nil
	}
	b, err := os.ReadFile(name)
	if err != nil {
		return nil, fmt.Errorf("cluster-secret-file: %w", inDir(err))
	}
	if err := config.CheckSecret(b); err != nil {
		return nil, fmt.Errorf("cluster-secret-file: cannot use %s: %w", name, err)
	}
	return bytes.TrimSpace(b), nil
}

// CheckDirectory returns the warnings and the error of the files that the next start would load. logged reports whether
// there is a log.
func CheckDirectory(cfg *config.Config, logged bool) (warnings []string, err error) {
	warnings, err = importio.CheckDirectory(cfg, logged)
	if why := restore.Ignored(cfg, logged); why != "" {
		warnings = append(warnings, why)
	}
	return warnings, err
}

// EnterDirectory fetches a backup or takes over the files of Redis if that is due, and returns the disk for the
// server's files.
func EnterDirectory(ctx context.Context, cfg *config.Config, logged bool, log *slog.Logger) (vfs.Disk, error) {
	if logged || !cfg.Member() { // in a new cluster, only the node that creates it needs the backup
		err := restore.Fetch(ctx, cfg, logged, log)
		if err != nil {
			return nil, err
		}
	}
	diskAt, err := importio.EnterDirectory(ctx, cfg, logged, log)
	if err != nil {
		return nil, err
	}
	return undelete.New(diskAt, cfg.Dir, log), nil
}

package netio

import (
	"context"
	"log/slog"

	"duva/cluster/netio/internal/migrate"
	"duva/config"
	"duva/persist/vfs"
)

// AppendOnly is a set of append-only files of Redis that the server has to take over.
type AppendOnly = migrate.AppendOnly

// FindAppendOnly returns the append-only files that the next start takes over, or nil. For logged see CheckDirectory.
func FindAppendOnly(cfg *config.Config, logged bool) (a *AppendOnly, warnings []string, err error) {
	return migrate.FindAppendOnly(cfg, logged)
}

// CheckDirectory returns the warnings and the error of the files that the next start would load. logged reports whether there is a log.
func CheckDirectory(cfg *config.Config, logged bool) (warnings []string, err error) {
	return migrate.CheckDirectory(cfg, logged)
}

// EnterDirectory takes over the files of Redis if that is due, and returns the disk for the server's files.
func EnterDirectory(ctx context.Context, cfg *config.Config, logged bool, log *slog.Logger) (vfs.Disk, error) {
	return migrate.EnterDirectory(ctx, cfg, logged, log)
}

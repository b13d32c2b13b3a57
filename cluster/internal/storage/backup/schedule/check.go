package schedule

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"time"

	"duva/cluster/internal/storage/backup/store"
	"duva/config"
)

// checkPatience repeats no request, because a person waits.
var checkPatience = store.Patience{Stall: 10 * time.Second}

// CheckTarget returns the reason why backups to backup-to would fail. It lists the store, and writes, reads and deletes
// a small file.
func CheckTarget(ctx context.Context, cfg *config.Config) error {
	if cfg.Backup.To == "" {
		return nil
	}
	to, err := store.Open(cfg.Backup.To, cfg.S3, checkPatience)
	if err != nil {
		return err
	}
	_, err = to.List(ctx) // first, because some stores create a missing bucket at a write
	if err != nil {
		return err
	}
	name := "duva-check-" + rand.Text()
	err = to.Put(ctx, name, 0, func(w io.Writer) error {
		_, err := io.WriteString(w, name)
		return err
	})
	if err != nil {
		return err
	}
	text, err := readSmall(ctx, to, name)
	if err == nil && string(text) != name {
		err = fmt.Errorf("the test file %s was read back with different contents", name)
	}
	return cmp.Or(err, to.Delete(ctx, name), to.Abort(ctx, func(file string) bool { return file == name }))
}

// CheckSource returns the reason why a new server could not get its backup from restore-from. It writes nothing, and
// adds a warning to cfg if there is no backup, or perhaps a better one.
func CheckSource(ctx context.Context, cfg *config.Config) error {
	if cfg.Backup.RestoreFrom == "" {
		return nil
	}
	m, err := fetch(ctx, cfg, checkPatience, io.Discard, slog.New(slog.DiscardHandler))
	if err == nil && m.File == "" {
		const empty = "restore-from has no backup, so a new server would start empty"
		cfg.Warnings = append(cfg.Warnings, strings.TrimSuffix(empty+"; "+m.Doubt, "; "))
	} else if warning := withoutManifest(m); err == nil && warning != "" {
		cfg.Warnings = append(cfg.Warnings, warning)
	} else if m.Doubt != "" {
		cfg.Warnings = append(cfg.Warnings, "restore-from: "+m.Doubt+"; "+chooseAnother)
	}
	return err
}

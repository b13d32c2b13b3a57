package schedule

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"log/slog"
	"time"

	"duva/cluster/backup/store"
	"duva/config"
)

// checkTimeouts disables retries, because a user is waiting.
var checkTimeouts = store.Timeouts{Stall: 10 * time.Second}

// CheckTarget returns an error if backups to backup-to would fail. It lists the store, and then writes, reads and
// deletes two small files. A bucket may treat large files differently, so the second is written like one.
func CheckTarget(ctx context.Context, cfg *config.Config) error {
	if cfg.Backup.To == "" {
		return nil
	}
	to, err := store.Open(cfg.Backup.To, cfg.S3, checkTimeouts)
	if err != nil {
		return err
	}
	_, err = to.List(ctx) // list first, because some stores create a missing bucket on write
	if err != nil {
		return err
	}
	err = tryFile(ctx, to, func(name string) error {
		return to.Put(ctx, name, 0, func(w io.Writer) error {
			_, err := io.WriteString(w, name)
			return err
		})
	})
	if err != nil {
		return err
	}
	return tryFile(ctx, to, func(name string) error { return to.PutInParts(ctx, name, []byte(name)) })
}

// tryFile calls put to create a file that contains its own name, and then reads and deletes that file.
func tryFile(ctx context.Context, to store.Store, put func(name string) error) error {
	name := "duva-check-" + rand.Text()
	err := put(name)
	if err != nil {
		return err
	}
	text, err := readSmall(ctx, to, name)
	if err == nil && string(text) != name {
		err = fmt.Errorf("the test file %s was read back with different contents", name)
	}
	return cmp.Or(err, to.Delete(ctx, name), to.Abort(ctx, func(file string) bool { return file == name }))
}

// CheckSource returns an error if a new server could not fetch its backup from restore-from. It writes nothing. It adds
// a warning to cfg if the backup has no manifest, or if another backup may be a better choice.
func CheckSource(ctx context.Context, cfg *config.Config) error {
	if cfg.Backup.RestoreFrom == "" {
		return nil
	}
	m, err := fetch(ctx, cfg, checkTimeouts, io.Discard, slog.New(slog.DiscardHandler))
	if warning := withoutManifest(m); err == nil && warning != "" {
		cfg.Warnings = append(cfg.Warnings, warning)
	} else if m.Doubt != "" {
		cfg.Warnings = append(cfg.Warnings, "restore-from: "+m.Doubt+"; "+chooseAnother)
	}
	return err
}

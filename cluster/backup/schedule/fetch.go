package schedule

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"duva/cluster/backup"
	"duva/cluster/backup/store"
	"duva/cluster/netio/outbound"
	"duva/config"
)

// ErrNoBackup stops a startup, because a volume that is not mounted yet looks the same as a new one. A server that
// started without keys would ignore restore-from from then on.
var ErrNoBackup = errors.New("has no backup")

// Fetch writes the backup specified by restore-from to w, and verifies it. It fails if there is no backup.
func Fetch(ctx context.Context, cfg *config.Config, w io.Writer, log *slog.Logger) (backup.Choice, error) {
	return fetch(ctx, cfg, defaultTimeouts, w, log)
}

func fetch(ctx context.Context, cfg *config.Config, p store.Timeouts, w io.Writer,
	log *slog.Logger) (backup.Choice, error) {
	log.Info("looking for a backup", "location", cfg.Backup.RestoreFrom)
	from, want, err := find(ctx, cfg, p)
	if err != nil {
		return backup.Choice{}, err
	}
	if want.File == "" {
		advice := "check the location and its mount, or remove the setting to start without keys"
		if file := searchSubfolders(ctx, from); file != "" {
			advice = "its subfolders have RDB files, such as " + file + ": add the right subfolder to the setting"
		}
		return want, fmt.Errorf("%s %w; %s", cfg.Backup.RestoreFrom, ErrNoBackup, advice)
	}
	progress := outbound.NewProgress(log.With("file", want.File), "still fetching the backup")
	got, err := verify(ctx, from, want.File, want.SHA256, io.MultiWriter(w, progress))
	if errors.Is(err, fs.ErrPermission) {
		return want, fmt.Errorf("%w; give the server's user read access to the file and its manifest", err)
	}
	if err != nil {
		return want, fmt.Errorf("%w; %s", err, chooseAnother)
	}
	log.Info("backup fetched", "file", got.File, "keys", got.Keys, "bytes", got.Bytes)
	if warning := withoutManifest(want); warning != "" {
		log.Warn(warning)
	}
	return want, nil
}

// withoutManifest returns a warning if the chosen file has no manifest, or else "".
func withoutManifest(c backup.Choice) string {
	if c.SHA256 != "" {
		return ""
	}
	return fmt.Sprintf("restore-from restores no users or settings, because %s is missing or unreadable; if a "+
		"scheduled backup or --recover wrote that manifest, put it next to %s", backup.ManifestOf(c.File), c.File)
}

const chooseAnother = "to start from another backup, set restore-from to the full path of its RDB file"

// searchTime limits the search of subfolders, which may be huge or on a hung volume. On timeout, it finds nothing.
const searchTime = 5 * time.Second

// searchSubfolders returns the path of any RDB file in a store or its subfolders, or "".
func searchSubfolders(ctx context.Context, from store.Store) string {
	ctx, cancel := context.WithTimeout(ctx, searchTime)
	defer cancel()
	found := make(chan string, 1)
	go func() { found <- from.Search(ctx, backup.DataSuffix) }()
	select {
	case file := <-found:
		return file
	case <-ctx.Done():
		return ""
	}
}

// find returns the store for restore-from and the manifest of the chosen backup, which is zero if there is none. If the
// setting specifies a file that has no manifest, only File is set.
func find(ctx context.Context, cfg *config.Config, p store.Timeouts) (from store.Store, m backup.Choice, err error) {
	location := cfg.Backup.RestoreFrom
	if strings.HasSuffix(location, backup.DataSuffix) {
		location, m.File = filepath.Split(location)
	}
	from, err = store.Open(cmp.Or(location, "."), cfg.S3, p)
	if err != nil {
		return nil, m, err
	}
	files, err := from.List(ctx)
	if err != nil {
		return nil, m, err
	}
	read := func(name backup.Name) (backup.Manifest, error) {
		m, err := readManifest(ctx, from, name)
		if err != nil {
			err = fmt.Errorf("%w; %s", err, chooseAnother)
		}
		return m, err
	}
	switch name, ok := backup.ParseName(m.File); {
	case m.File == "":
		m, err = backup.NewCatalog(files).Choose(read)
	case !slices.Contains(files, m.File):
		err = fmt.Errorf("%s does not exist; check the path (a relative path is resolved against dir)",
			cfg.Backup.RestoreFrom)
	case ok && slices.Contains(files, name.Manifest()):
		m.Manifest, err = read(name)
	case slices.Contains(files, backup.ManifestOf(m.File)):
		m, err = readRecovered(ctx, from, m.File)
	}
	return from, m, err
}

// isForeign reports whether an RDB file lacks the header field that Duva writes.
func isForeign(ctx context.Context, from store.Store, file string) bool {
	content, _, err := from.Get(ctx, file)
	if err != nil {
		return true // fetching the file reports the error
	}
	defer content.Close()
	const headBytes = 1 << 10
	head, _ := io.ReadAll(io.LimitReader(content, headBytes)) // likewise
	return !bytes.Contains(head, []byte("duva-version"))
}

// readRecovered returns the manifest that --recover wrote next to a file. If that JSON file is something else, or the
// server may not read it and another program wrote the RDB file, the manifest has only File set.
func readRecovered(ctx context.Context, from store.Store, file string) (c backup.Choice, err error) {
	c.File = file
	text, err := readSmall(ctx, from, backup.ManifestOf(file))
	switch {
	case errors.Is(err, fs.ErrPermission) && isForeign(ctx, from, file):
		c.Doubt, err = "the server cannot read "+backup.ManifestOf(file)+", so users and settings may be missing", nil
	case errors.Is(err, fs.ErrPermission):
		err = fmt.Errorf("%w; give the server's user read access to %s, or move it away to restore no users and "+
			"settings", err, backup.ManifestOf(file))
	case err == nil && backup.Describes(file, text):
		c.Manifest, err = backup.ParseManifestOf(file, text)
	}
	return c, err
}

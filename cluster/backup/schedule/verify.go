package schedule

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"math"

	"duva/cache"
	"duva/cluster/backup"
	"duva/cluster/backup/store"
	"duva/cluster/importer"
)

// verify parses an RDB file in a store while copying it to w. Unless want is "", it also checks the file's SHA-256.
func verify(ctx context.Context, from store.Store, file, want string, w io.Writer) (m backup.Manifest, err error) {
	content, size, err := from.Get(ctx, file)
	if err != nil {
		return m, err
	}
	defer content.Close()
	hash := sha256.New()
	in := io.TeeReader(content, io.MultiWriter(w, hash))
	anyServer := importer.Target{Layout: &cache.Layout{Databases: math.MaxInt}, SkipUnknown: true}
	m.Keys, _, err = importer.Check(in, size, anyServer, func(int, []byte) error { return nil })
	if err == nil {
		_, err = io.Copy(io.Discard, in)
	}
	m.File, m.Bytes, m.SHA256 = file, size, hex.EncodeToString(hash.Sum(nil))
	switch {
	case err != nil:
		return m, fmt.Errorf("%s: %w", file, err)
	case want != "" && m.SHA256 != want:
		return m, fmt.Errorf("%s is damaged: its SHA-256 is %s, and was %s when it was written", file, m.SHA256, want)
	}
	return m, nil
}

func readManifest(ctx context.Context, from store.Store, name backup.Name) (backup.Manifest, error) {
	text, err := readSmall(ctx, from, name.Manifest())
	if err != nil {
		return backup.Manifest{}, err
	}
	return backup.ParseManifest(name, text)
}

func readSmall(ctx context.Context, from store.Store, file string) ([]byte, error) {
	content, _, err := from.Get(ctx, file)
	if err != nil {
		return nil, err
	}
	defer content.Close()
	return io.ReadAll(io.LimitReader(content, backup.MaxManifestBytes))
}

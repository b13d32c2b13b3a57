package schedule

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"time"

	"duva/cluster/backup"
	"duva/cluster/backup/store"
	"duva/cluster/netio/outbound"
)

// take takes a backup whose estimated size is sizeHint bytes.
func (k *Keeper) take(ctx context.Context, sizeHint int64) error {
	name := k.catalog.Next(k.owner, k.now(), rand.Uint32())
	m, err := k.write(ctx, name, sizeHint)
	if err != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), store.CleanupTime)
		defer cancel()
		_ = k.delete(ctx, name) // if this fails, a later sweep retries
		return err
	}
	k.last = m
	k.log.Info("backup taken", "file", m.File, "keys", m.Keys, "bytes", m.Bytes,
		"took", time.Duration(m.Millis)*time.Millisecond)
	return nil
}

// write writes the RDB file, verifies it, and writes the manifest.
func (k *Keeper) write(ctx context.Context, name backup.Name, sizeHint int64) (m backup.Manifest, err error) {
	began, hash := time.Now(), sha256.New()
	err = k.store.Put(ctx, name.Data(), sizeHint, func(w io.Writer) error {
		return k.source.Dump(ctx, io.MultiWriter(w, hash))
	})
	if err != nil {
		return m, err
	}
	progress := outbound.NewProgress(k.log, "still verifying a backup")
	m, err = verify(ctx, k.store, name.Data(), hex.EncodeToString(hash.Sum(nil)), progress)
	if err != nil {
		return m, fmt.Errorf("read back: %w", err)
	}
	m.Millis = time.Since(began).Milliseconds()
	m.Setup = k.source.Setup()
	m.InheritLoss(k.previous(ctx))
	return m, k.store.Put(ctx, name.Manifest(), 0, func(w io.Writer) error { return json.NewEncoder(w).Encode(m) })
}

// previous returns the last backup of this cluster or server (the owner). If there is none yet, it returns the backup
// that a new server would restore from this store, so that losing all disks is detected like any other loss of keys.
func (k *Keeper) previous(ctx context.Context) backup.Manifest {
	if k.last.File != "" {
		return k.last
	}
	read := func(name backup.Name) (backup.Manifest, error) { return readManifest(ctx, k.store, name) }
	choice, _ := k.catalog.Choose(read) // ignore errors, so that other owners' files can't prevent a backup
	return choice.Manifest
}

// sweep deletes the files left by the owner's interrupted attempts.
func (k *Keeper) sweep(ctx context.Context) error {
	err := k.store.Abort(ctx, func(file string) bool {
		name, ok := backup.ParseName(file)
		return ok && name.Owner == k.owner
	})
	for _, file := range k.catalog.Leftovers(k.owner, k.now()) {
		err = cmp.Or(err, k.store.Delete(ctx, file))
	}
	return err
}

// prune deletes the backups that have expired now that a new one exists.
func (k *Keeper) prune(ctx context.Context) error {
	err := k.refresh(ctx)
	if err != nil {
		return err
	}
	keep := backup.Retention{Newest: k.cfg.Backup.Keep, Days: k.cfg.Backup.KeepDays}
	for _, name := range k.catalog.Expired(k.last, keep) {
		err = cmp.Or(err, k.delete(ctx, name))
	}
	return err
}

func (k *Keeper) delete(ctx context.Context, name backup.Name) error {
	err := k.store.Delete(ctx, name.Manifest())
	if err != nil {
		return err
	}
	return k.store.Delete(ctx, name.Data())
}

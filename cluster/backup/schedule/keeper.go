// Package schedule takes a node's scheduled backups, and fetches the backup that a new server starts from. The policy
// is in package backup, and file access is in package store. A backup can safely be interrupted after any of its steps:
//
//  1. Delete the leftovers of earlier attempts, which could fill the store.
//  2. Write the RDB file under a new name.
//  3. Read it back, parse it, and compare its hash.
//  4. Write the manifest. Only now does the backup exist.
//  5. Delete the expired backups, removing each one's manifest first.
//
// The store is the only shared state. Every node reads it, so all nodes report the last backup, and any of them can
// take the next one.
package schedule

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"time"

	"duva/cluster/backup"
	"duva/cluster/backup/store"
	"duva/cluster/findings"
	"duva/cluster/netio/outbound"
	"duva/config"
)

// Source is the node whose keys a Keeper backs up.
type Source interface {
	// State returns the node's current state.
	State() State
	// Dump writes an RDB file with all keys of the server or cluster.
	Dump(ctx context.Context, w io.Writer) error
	// Setup returns the users and settings.
	Setup() backup.Setup
	// Report publishes the state of the backups.
	Report(findings.Backups)
}

// State is the state of a Source.
type State struct {
	Ready   bool   // the node has loaded its keys and is serving clients
	Leads   bool   // this node is responsible for taking backups
	Cluster string // the cluster's permanent identity, the same on all nodes; "" if standalone
	Bytes   int64  // the approximate size of a dump
}

// defaultTimeouts applies to backups and restores.
var defaultTimeouts = store.Timeouts{Stall: time.Minute, Retry: time.Minute, Backoff: 200 * time.Millisecond}

// Keeper takes a node's scheduled backups. A simple timer would skip or repeat backups across restarts and failovers.
// Instead, a Keeper checks the store for the current period's backup, and takes it only if it is missing and this node
// is responsible. A Keeper is owned by a single goroutine.
type Keeper struct {
	cfg      *config.Config
	source   Source
	log      *slog.Logger
	timeouts store.Timeouts
	now      func() time.Time

	store   store.Store
	owner   string
	catalog backup.Catalog
	last    backup.Manifest // zero if the owner has no backup
	status  findings.Backups
	misses  int // consecutive checks without a new backup; see backup.Pause
}

// New returns a Keeper for a configuration that has backup-to set.
func New(cfg *config.Config, source Source, log *slog.Logger) *Keeper {
	return &Keeper{cfg: cfg, source: source, log: log, timeouts: defaultTimeouts, now: time.Now}
}

// Run takes backups until ctx is done.
func (k *Keeper) Run(ctx context.Context) {
	for ctx.Err() == nil {
		k.step(ctx)
		outbound.Sleep(ctx, backup.Pause(k.misses, k.cfg.Backup.Every))
	}
}

// step checks the store if the current period has no backup yet, and reports the result.
func (k *Keeper) step(ctx context.Context) {
	if !k.due() {
		return
	}
	state, before := k.source.State(), k.last.File
	if !state.Ready {
		return
	}
	err := k.visit(ctx, state)
	if ctx.Err() != nil {
		return
	}
	k.misses++
	if k.last.File != before {
		k.misses = 0
	}
	k.report(err)
}

func (k *Keeper) due() bool { return backup.Due(k.last.Time(), k.now(), k.cfg.Backup.Every) }

// visit looks for the current period's backup, and takes it if it is missing and this node is responsible.
func (k *Keeper) visit(ctx context.Context, state State) (err error) {
	k.owner, err = ownerOf(k.cfg, state.Cluster)
	if err != nil {
		return err
	}
	k.store, err = store.Open(k.cfg.Backup.To, k.cfg.S3, k.timeouts)
	if err != nil {
		return err
	}
	err = k.refresh(ctx)
	if err != nil || !state.Leads || !k.due() {
		return err
	}
	unswept := k.sweep(ctx)
	err = k.take(ctx, max(state.Bytes, k.last.Bytes))
	if err != nil {
		return err
	}
	err = cmp.Or(k.prune(ctx), unswept)
	if err != nil {
		return fmt.Errorf("the new backup is complete, but older files remain: %w", err)
	}
	return nil
}

// refresh reads the listing and the last manifest. It skips damaged manifests, so that they don't prevent the next
// backup.
func (k *Keeper) refresh(ctx context.Context) error {
	files, err := k.store.List(ctx)
	if err != nil {
		return err
	}
	k.catalog = backup.NewCatalog(files)
	for _, name := range k.catalog.Of(k.owner) {
		if name.Data() == k.last.File {
			return nil
		}
		m, err := readManifest(ctx, k.store, name)
		if err == nil {
			k.last = m
		}
		if !errors.Is(err, backup.ErrDamaged) {
			return err
		}
		k.log.Warn("ignoring a damaged backup", "error", err)
	}
	k.last = backup.Manifest{}
	return nil
}

func (k *Keeper) report(err error) {
	s := findings.Backups{
		File: k.last.File, Keys: k.last.Keys, Bytes: k.last.Bytes,
		Took:       time.Duration(k.last.Millis) * time.Millisecond,
		BeforeLoss: k.last.BeforeLoss.File, Rival: k.catalog.Rival(k.owner), Failures: k.status.Failures,
	}
	if s.File != "" {
		s.Began = k.last.Time().UnixMilli()
	}
	if err != nil {
		s.Fault, s.Failures = err.Error(), s.Failures+1
		k.log.Warn("backup failed", "error", err)
	}
	k.status = s
	k.source.Report(s)
}

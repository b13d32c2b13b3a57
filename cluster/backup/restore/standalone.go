package restore

import (
	"cmp"
	"context"
	"fmt"
	"strconv"

	"duva/cluster/backup"
	"duva/cluster/findings"
	"duva/cluster/importer"
	"duva/cluster/netio/outbound"
)

// Standalone applies the users and settings from the backup that a standalone server fetched during this or an earlier
// startup. Call it before the first client connects. The result of the restore is published once the server has loaded
// its keys.
func (r *Restorer) Standalone(ctx context.Context) error {
	if r.Config.Backup.RestoreFrom == "" {
		return r.restoreKept(ctx)
	}
	choice, err := readChoice(r.Config)
	if err != nil {
		return err
	}
	if choice.File == "" {
		return r.restoreKept(ctx)
	}
	began := r.Node.Now()
	choice.Setup.Users = r.usersToRestore(choice.Setup)
	refused, err := r.restoreSetup(ctx, choice.Setup)
	if err == nil {
		err = cmp.Or(r.keptUsers().keep(choice.Setup.Users), r.keptSettings().keep(choice.Setup.Settings))
	}
	if err != nil {
		return fmt.Errorf("restore-from: %w", err)
	}
	r.Group.Go(func() {
		for r.Node.Obstacle() != "" {
			if !outbound.Sleep(ctx, pollPeriod) {
				return
			}
		}
		problem := r.conclude(append([]string{choice.Doubt, r.shortage(ctx)}, refused...))
		r.Node.ShowRestore(findings.Restore{Began: began, Ended: r.Node.Now(), Problem: problem})
	})
	return removeChoice(r.Config)
}

// restoreKept reapplies the users and settings from an earlier restore.
func (r *Restorer) restoreKept(ctx context.Context) error {
	users, err := r.keptUsers().load()
	if err != nil {
		return err
	}
	settings, err := r.keptSettings().load()
	if err != nil {
		return err
	}
	refused, err := r.restoreSetup(ctx, backup.Setup{Users: users, Settings: settings})
	for _, reason := range refused {
		r.Log.Warn("part of an earlier restore could not be applied", "reason", reason)
	}
	return err
}

// shortage returns a message saying how much memory a standalone server needs for the keys it has loaded, or "" if they
// fit.
func (r *Restorer) shortage(ctx context.Context) string {
	info, err := r.ask(ctx, 0, "INFO", "memory", "stats", "persistence")
	if err != nil {
		return "could not check whether the keys fit: " + err.Error()
	}
	facts := importer.Facts(info)
	figure := func(name string) int64 {
		n, _ := strconv.ParseInt(facts[name], 10, 64) // INFO always includes these fields
		return n
	}
	limit, used := figure("maxmemory"), figure("used_memory")-figure("mem_not_counted_for_evict")
	keys, evicted := figure("rdb_last_load_keys_loaded"), figure("evicted_keys")
	if limit == 0 || used <= limit && evicted == 0 {
		return ""
	}
	return fmt.Sprintf("%d of %d keys were evicted so far; the server needs a maxmemory of about %dmb",
		evicted, keys, (used>>20+1)*keys/max(1, keys-evicted))
}

package daemon

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"

	"duva/cluster"
	"duva/cluster/acl"
	"duva/cluster/internal/storage/datadir"
	"duva/cluster/machine"
	"duva/cluster/netio"
	"duva/cluster/node"
	"duva/config"
	"duva/persist"
	"duva/persist/vfs"
)

// inspect runs the checks of the directory and the users, with which both a start and --check begin. It changes no
// file. The level of the directory must have passed cluster.CheckLevel, because inspect would misjudge newer files.
func inspect(cfg *config.Config, disk vfs.Disk) (users *acl.Users, warnings []string, err error) {
	users, usersFault := node.LoadUsers(cfg, findFile)
	warnings, passwordFault := cluster.CheckPassword(cfg, users, disk)
	filesFault := cmp.Or(cluster.CheckStorage(cfg, disk), cluster.CheckLog(*cfg, disk))
	return users, warnings, errors.Join(usersFault, passwordFault, filesFault)
}

// check reports all faults of the settings, and of the files, names and memory that they need. err is the error of config.Load.
func check(cfg *config.Config, err error, stdout, stderr io.Writer) int {
	faults := []error{err, settle(cfg)}
	disk := vfs.OS(cfg.Dir)
	if err := cluster.CheckLevel(cfg.Dir, disk); err != nil {
		fmt.Fprintln(stderr, errors.Join(append(faults, err)...))
		return exitUsage
	}
	users, warnings, err := inspect(cfg, disk)
	ofKeys, keysFault := netio.CheckDirectory(cfg, cluster.HasKeys(disk))
	cfg.Warnings = slices.Concat(cfg.Warnings, cluster.CheckDoor(cfg, users, disk), warnings, ofKeys)
	if !cfg.Member() && cluster.HasMembersLog(disk) {
		cfg.Cluster = true // the log makes it a member, which opens the cluster port
	}
	faults = slices.Concat(faults, []error{err, keysFault, checkRights(cfg, disk)}, netio.Check(cfg, machine.Memory()))
	for _, w := range cfg.Warnings {
		fmt.Fprintf(stderr, "warning: %s\n", w)
	}
	for _, note := range cfg.Notes {
		fmt.Fprintln(stdout, note)
	}
	if err := errors.Join(faults...); err != nil {
		fmt.Fprintln(stderr, err)
		return exitUsage
	}
	fmt.Fprintln(stdout, "the settings are valid")
	return 0
}

// checkRights returns an error if this user may not use a file of the log in the working directory. A start finds that
// out when it opens the log, which --check must not do beside a running server.
func checkRights(cfg *config.Config, disk vfs.Disk) error {
	if cfg.InMemory() || !cfg.AppendOnly && !cfg.Member() && persist.Exists(disk) != nil {
		return nil
	}
	for _, files := range []struct {
		pattern string
		written bool
	}{
		{"lock", true}, {datadir.Super, true}, {datadir.Log, true}, {datadir.Log + "/*.seg", false},
		{datadir.Snap, true}, {datadir.Snap + "/[0-9]*", true}, {datadir.Snap + "/[0-9]*/*", false},
	} {
		names, _ := filepath.Glob(files.pattern) // the patterns are valid
		for _, name := range names {
			if errors.Is(access(name, files.written), fs.ErrPermission) {
				return fmt.Errorf("dir: this user may not use %s: run the server as the owner of that file, or give "+
					"the directory to this user with chown -R", filepath.Join(cfg.Dir, name))
			}
		}
	}
	return nil
}

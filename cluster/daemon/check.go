package daemon

import (
	"errors"
	"fmt"
	"io"
	"slices"

	"duva/cluster"
	"duva/cluster/machine"
	"duva/cluster/netio"
	"duva/cluster/node"
	"duva/config"
	"duva/persist/vfs"
)

// check reports all faults of the settings, and of the files, names and memory that they need. err is the error of config.Load.
func check(cfg *config.Config, err error, stdout, stderr io.Writer) int {
	faults := []error{err, settle(cfg)}
	users, err := node.LoadUsers(cfg, findFile)
	faults = append(faults, err)
	disk := vfs.OS(cfg.Dir)
	if err := cluster.CheckLevel(cfg.Dir, disk); err != nil { // the other checks would misjudge its files
		fmt.Fprintln(stderr, errors.Join(append(faults, err)...))
		return exitUsage
	}
	ofPassword, passwordFault := cluster.CheckPassword(cfg, users, disk)
	ofKeys, keysFault := netio.CheckDirectory(cfg, cluster.HasKeys(disk))
	cfg.Warnings = slices.Concat(cfg.Warnings, cluster.CheckDoor(cfg, users, disk), ofPassword, ofKeys)
	faults = append(faults, passwordFault, keysFault, cluster.CheckLog(*cfg, disk), cluster.CheckStorage(cfg, disk))
	faults = append(faults, netio.Check(cfg, machine.Memory())...)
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

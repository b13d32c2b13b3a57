package daemon

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"duva/cluster"
	"duva/cluster/acl"
	"duva/cluster/cli/check"
	"duva/cluster/daemon/machine"
	"duva/cluster/netio"
	"duva/cluster/node"
	"duva/config"
	"duva/persist"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

// inspect checks the data directory and the users. Both startup and --check begin with it. It changes no files. The
// directory must already have passed cluster.CheckLevel, because inspect would misjudge files from a newer release.
func inspect(cfg *config.Config, disk vfs.Disk) (users *acl.Users, warnings []string, err error) {
	users, usersErr := node.LoadUsers(cfg, findFile)
	if usersErr != nil { // ACL LOAD replies with the same errors, so add the advice only here
		usersErr = fmt.Errorf("cannot load the users; check aclfile, user and rename-command:\n%s",
			acl.StartupMessage(usersErr))
	}
	warnings, passwordErr := cluster.CheckPassword(cfg, users, disk)
	joined := cluster.HasMembersLog(disk)
	if warning := cfg.TTLWarning(cfg.Member() || joined); warning != "" {
		warnings = append(warnings, warning)
	}
	warnings = slices.Concat(warnings, cfg.UnusedSettingWarnings(joined), netio.JoinWarnings(cfg, joined),
		check.CertificateWarnings(cfg))
	filesErr := cmp.Or(cluster.CheckStorage(cfg, disk), cluster.CheckLog(*cfg, disk))
	unread, unreadErr := cfg.CheckVariables(cluster.IsOpen(users, disk), persist.Exists(disk) == nil)
	warnings = append(warnings, unread...)
	noteExposedFiles(cfg)
	return users, warnings, errors.Join(usersErr, passwordErr, unreadErr, filesErr, checkRedisCluster(cfg, disk),
		checkMembers(cfg, users, disk))
}

// checkRedisCluster refuses to create a single-node cluster in place of a Redis Cluster node that has peers.
func checkRedisCluster(cfg *config.Config, disk vfs.Disk) error {
	if !cfg.Cluster || len(cfg.Join) > 0 || persist.Exists(disk) == nil {
		return nil
	}
	name := cfg.RedisClusterFile()
	if !filepath.IsAbs(name) {
		name = filepath.Join(cfg.Dir, name)
	}
	nodes, _ := os.ReadFile(name) // if the file is unreadable, assume that there are no peers
	if len(redisNode.FindAll(nodes, 2)) < 2 {
		return nil
	}
	return fmt.Errorf("%s shows that this server was one of several nodes in a Redis Cluster. Without the join "+
		"setting, each node would become a separate cluster, and clients would find only some of their keys. "+
		`Follow "From a Redis Cluster" in migrate.md, or move that file away to create a new cluster here`, name)
}

// redisNode matches the ID at the start of each node's line in a Redis cluster-config-file.
var redisNode = regexp.MustCompile(`(?m)^[0-9a-f]{40} `)

const checkFailed = "duva: the check failed:\n%v\n"

// runCheck implements --check. It reports problems with the configuration, and with the files, host names and memory
// that the server would need. err is the error from loading the configuration.
func runCheck(cfg *config.Config, err error, stdout, stderr io.Writer) int {
	errs := []error{err, completeConfig(cfg)}
	disk := vfs.OS(cfg.Dir)
	if err := cluster.CheckLevel(cfg.Dir, disk); err != nil {
		fmt.Fprintf(stderr, checkFailed, errors.Join(append(errs, err)...))
		return exitUsage
	}
	users, warnings, err := inspect(cfg, disk)
	keyWarnings, keysErr := netio.CheckDirectory(cfg, cluster.HasKeys(disk))
	cfg.Warnings = slices.Concat(cfg.Warnings, cluster.CheckDoor(cfg, users, disk), warnings, keyWarnings)
	cluster.NoteUserChanges(cfg, users, disk, func() string { return netio.AskRunning(cfg, "ACL", "LIST") })
	if !cfg.Member() && cluster.HasMembersLog(disk) {
		cfg.Cluster = true // the write-ahead log is a member's, so the server would open the cluster port
	}
	errs = slices.Concat(errs, []error{err, keysErr, checkPermissions(cfg, disk)}, check.Run(cfg, machine.Memory()))
	noteRunningChanges(cfg, netio.AskRunning(cfg, "INFO", "everything"))
	if cfg.Member() {
		cluster.CheckFloor(cfg, disk)
		cluster.NotePairs(cfg, disk)
		netio.NotePolicies(cfg)
	}
	for _, w := range cfg.Warnings {
		fmt.Fprintf(stderr, "warning: %s\n", w)
	}
	for _, note := range cfg.Notes {
		fmt.Fprintln(stdout, note)
	}
	if cfg.Strict && len(cfg.Warnings) > 0 {
		errs = append(errs, fmt.Errorf("--strict allows no warnings, but found %d", len(cfg.Warnings)))
	}
	if err := errors.Join(errs...); err != nil {
		fmt.Fprintf(stderr, checkFailed, err)
		return exitUsage
	}
	switch n := len(cfg.Warnings); n {
	case 0:
		fmt.Fprintln(stdout, "the settings are valid")
	case 1:
		fmt.Fprintln(stdout, "the settings are valid, with 1 warning")
	default:
		fmt.Fprintf(stdout, "the settings are valid, with %d warnings\n", n)
	}
	return 0
}

// checkPermissions returns an error if this user may not access one of the write-ahead log's files in the working
// directory. Startup finds that out by opening the log, which --check must not do while a server may be running.
func checkPermissions(cfg *config.Config, disk vfs.Disk) error {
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
				return fmt.Errorf("dir: permission denied for %s: run the server as that file's owner, or change "+
					"the directory's owner with chown -R", filepath.Join(cfg.Dir, name))
			}
		}
	}
	return nil
}

package machine

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"duva/config"
	"duva/persist/datadir"
	"duva/persist/vfs"
)

// pinFile is a marker file that makes a service ignore dir and keep using its state directory. The systemd units before
// 0.5.0 overrode dir, so the configuration of such a server may contain any value for it. The Debian package creates
// the file when it replaces one of those units.
const pinFile = "ignore-dir"

// PlaceService chooses the data directory for a server started with --state-dir, which the systemd unit passes. Unless
// the server is diskless, it must not start empty in another directory while the state directory holds data. The
// writable callback checks that a directory can be written to.
func PlaceService(cfg *config.Config, writable func(dir string) error) error {
	state, pin := cfg.StateDir, filepath.Join(cfg.StateDir, pinFile)
	if state == "" {
		return nil
	}
	if !filepath.IsAbs(cfg.Dir) {
		cfg.Dir = filepath.Join(state, cfg.Dir)
	}
	dir := cfg.Dir
	for _, byHand := range []string{cfg.Folder(), filepath.Join(cfg.Folder(), datadir.Subfolder)} {
		if cfg.Folder() != "" && hasData(cfg, byHand) && !hasData(cfg, dir) {
			return errElsewhere(dir, byHand)
		}
	}
	switch {
	case sameFile(dir, state):
		if !cfg.Check {
			_ = os.Remove(pin) // honor future changes to dir; if removal fails, a later startup warns about it
		}
		return nil
	case exists(pin):
		cfg.Dir = state
		cfg.Warnings = append(cfg.Warnings, fmt.Sprintf("dir %s is ignored, as before the upgrade, and the data stays "+
			"in %s: remove the setting, or stop the server, move the data and delete %s", dir, state, pin))
		return nil
	case cfg.InMemory():
		return nil
	}
	if mounts, _ := os.ReadFile("/proc/self/mountinfo"); inPrivateTmp(string(mounts), dir) {
		return fmt.Errorf("dir: systemd deletes %s whenever the service stops: choose another directory", dir)
	}
	if err := writable(dir); err != nil {
		return fmt.Errorf("dir: %w", AdviseService(cfg, dir, err))
	}
	if !hasData(cfg, state) {
		return nil
	}
	if !hasData(cfg, dir) {
		return errElsewhere(dir, state)
	}
	cfg.Warnings = append(cfg.Warnings, fmt.Sprintf("the data in %s is not used, because dir is %s; "+
		"delete it if you no longer need it", state, dir))
	return nil
}

// PlaceInFolder chooses the data directory of a node that was set up with --init, and creates it if necessary. A
// systemd service uses its state directory instead.
func PlaceInFolder(cfg *config.Config) error {
	folder := cfg.Folder()
	switch {
	case folder == "" || filepath.Base(cfg.Dir) != datadir.Subfolder:
	case cfg.StateDir != "":
		if cfg.Dir == datadir.Subfolder && !exists(filepath.Join(cfg.StateDir, cfg.Dir)) {
			cfg.Dir = cfg.StateDir
		}
	case exists(cfg.Dir) || !sameFile(filepath.Dir(cfg.Dir), folder):
	case cfg.Do != nil || cfg.HealthCheck || cfg.ScaleTo != nil || cfg.InMemory(): // these need no data
		cfg.Dir = folder
	case hasData(cfg, folder): // 0.6.0 kept the data directly in the folder
		cfg.Warnings = append(cfg.Warnings, "dir is "+folder+", because it has data, and "+cfg.Dir+" does not exist")
		cfg.Dir = folder
	case cfg.Check: // a configuration check must not create anything
		cfg.Dir = folder
	default:
		return vfs.OS(folder).MakeDir(datadir.Subfolder)
	}
	return nil
}

// errElsewhere returns the error for a server that would start empty in dir although the other directory has data.
func errElsewhere(dir, other string) error {
	return fmt.Errorf("dir: %s has no data, but %s does, so the server would start without those keys: "+
		"move the files to %[1]s, or delete them", dir, other)
}

// AdviseService extends err with instructions for giving the systemd service write access to dir. It returns err
// unchanged if the error is not about access, or if the server was started without --state-dir.
func AdviseService(cfg *config.Config, dir string, err error) error {
	denied := errors.Is(err, syscall.EROFS) || errors.Is(err, fs.ErrPermission) || errors.Is(err, fs.ErrNotExist)
	if cfg.StateDir == "" || !denied || !filepath.IsAbs(dir) {
		return err
	}
	const edit = "run 'systemctl edit duva', and add below [Service]:"
	if name, ok := strings.CutPrefix(strings.TrimPrefix(dir, "/var"), "/run/"); ok { // a reboot empties /run
		return fmt.Errorf("%w; use /run/duva, or %s RuntimeDirectory=%s", err, edit, name)
	}
	lines := "ReadWritePaths=" + dir
	switch {
	case within(dir, "/home"), within(dir, "/root"):
		lines = "ProtectHome=tmpfs and BindPaths=" + dir
	case within(dir, "/tmp"), within(dir, "/var/tmp"):
		lines = "BindPaths=" + dir
	}
	return fmt.Errorf("%w; make sure that %s exists and that the user duva can write to it, then %s %s",
		err, dir, edit, lines)
}

// inPrivateTmp reports whether dir is on a mount created by systemd's PrivateTmp=. mounts is in the mountinfo format
// described in proc(5).
func inPrivateTmp(mounts, dir string) (private bool) {
	const source, target = 3, 4
	nearest := ""
	for line := range strings.Lines(mounts) {
		f := strings.Fields(line)
		if len(f) > target && within(dir, f[target]) && len(f[target]) >= len(nearest) {
			nearest, private = f[target], strings.Contains(f[source], "/systemd-private-")
		}
	}
	return private
}

// hasData reports whether dir contains files from which the server would load keys.
func hasData(cfg *config.Config, dir string) bool {
	names := []string{datadir.Super, cfg.DBFilename, cfg.AppendDirName, cfg.AppendFileName}
	return slices.ContainsFunc(names, func(name string) bool { return name != "" && exists(filepath.Join(dir, name)) })
}

func within(path, dir string) bool { return strings.HasPrefix(path+"/", dir+"/") }

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func sameFile(a, b string) bool {
	first, _ := os.Stat(a)
	second, _ := os.Stat(b)
	return os.SameFile(first, second) // false if either is missing
}

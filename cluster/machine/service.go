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

	"duva/cluster/internal/storage/datadir"
	"duva/config"
	"duva/persist/vfs"
)

// pinFile keeps a service in its state directory. The units before 0.5.0 overrode dir, so the settings of such a server
// may name any directory. The Debian package creates the file when it replaces one of these units.
const pinFile = "ignore-dir"

// PlaceService sets the directory of a server with --state-dir, which the systemd unit passes. It never lets a server
// begin without keys in another directory while the state directory has some. writable probes a directory.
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
			_ = os.Remove(pin) // a later dir is meant; if the file stays, the warning below names it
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

// PlaceInFolder creates the dir of a node from --init, if that is missing. A service uses its state directory instead.
func PlaceInFolder(cfg *config.Config) error {
	folder := cfg.Folder()
	switch {
	case folder == "" || filepath.Base(cfg.Dir) != datadir.Subfolder:
	case cfg.StateDir != "":
		if cfg.Dir == datadir.Subfolder && !exists(filepath.Join(cfg.StateDir, cfg.Dir)) {
			cfg.Dir = cfg.StateDir
		}
	case exists(cfg.Dir) || !sameFile(filepath.Dir(cfg.Dir), folder):
	case cfg.Do != nil || cfg.HealthCheck || cfg.ScaleTo != nil || cfg.InMemory(): // these use no data
		cfg.Dir = folder
	case hasData(cfg, folder): // as the folders of 0.6.0 do
		cfg.Warnings = append(cfg.Warnings, "dir is "+folder+", because it has data, and "+cfg.Dir+" does not exist")
		cfg.Dir = folder
	case cfg.Check: // it changes nothing
		cfg.Dir = folder
	default:
		return vfs.OS(folder).MakeDir(datadir.Subfolder)
	}
	return nil
}

// errElsewhere is the error of a server that would begin without the keys in another directory.
func errElsewhere(dir, other string) error {
	return fmt.Errorf("dir: %s has no data, but %s does, so the server would start without those keys: "+
		"move the files to %[1]s, or delete them", dir, other)
}

// AdviseService adds to an error the steps that let the systemd service write to a directory. It leaves other errors
// unchanged, and so those of a server without --state-dir.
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

// inPrivateTmp reports whether a directory lies in a mount of PrivateTmp=. mounts has the form of mountinfo in proc(5).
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

// hasData reports whether a directory has files from which a server would load keys.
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
	return os.SameFile(first, second) // false if one is missing
}

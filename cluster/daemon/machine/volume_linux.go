package machine

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"

	"duva/config"
	"duva/persist/datadir"
)

// nobody is the user ID that the plain container image runs as.
const nobody = 65534

// account is a user ID and a group ID.
type account struct{ user, group int }

// TakeVolume drops root privileges when the server starts as root in the Compose image, and tries to keep the data
// directory writable. In all other cases it does nothing.
//
// The server switches to the user who owns the directory, such as the redis user, so that it can also read certificates
// and other files that were prepared for that user. A directory owned by root, which is how Docker creates it, is
// handed over to the user "nobody".
func TakeVolume(cfg *config.Config) error {
	if cfg.Image != config.ComposeImage || os.Geteuid() != 0 {
		return nil
	}
	dir, err := os.Stat(cfg.Dir)
	if err != nil {
		return fmt.Errorf("dir: %w", err)
	}
	server := ownerOf(dir).unprivileged()
	if err := server.chownData(cfg); err != nil { // only warn: the volume may be read-only or world-writable
		cfg.Warnings = append(cfg.Warnings, fmt.Sprintf("cannot change the owner of %s to user %d: %v", cfg.Dir,
			server.user, err))
	}
	if err := server.become(); err != nil {
		return fmt.Errorf("cannot drop root privileges: %w; start the container as the user %d:%d, "+
			"or with the capabilities SETUID and SETGID", err, server.user, server.group)
	}
	return nil
}

func ownerOf(file fs.FileInfo) account {
	stat := file.Sys().(*syscall.Stat_t)
	return account{int(stat.Uid), int(stat.Gid)}
}

// unprivileged returns the account with the root user replaced by "nobody", and the root group replaced by the user's
// ID.
func (a account) unprivileged() account {
	user := cmp.Or(a.user, nobody)
	return account{user, cmp.Or(a.group, user)}
}

// chownData makes the account the owner of dir and of the Duva and Redis files in it. Other files keep their owner,
// because people sometimes mount a whole project directory. It does not follow symlinks, and returns the first error.
func (a account) chownData(cfg *config.Config) error {
	root, err := os.OpenRoot(cfg.Dir)
	if err != nil {
		return err
	}
	defer root.Close()
	var first error
	_ = fs.WalkDir(root.FS(), ".", func(path string, entry fs.DirEntry, err error) error {
		switch top, _, _ := strings.Cut(path, "/"); {
		case top == "." || isServerFile(cfg, top):
			first = cmp.Or(first, err, a.chownFile(root, path))
		case entry.IsDir():
			return fs.SkipDir
		}
		return nil
	})
	return first
}

func (a account) chownFile(root *os.Root, path string) error {
	file, err := root.Lstat(path)
	if err != nil || ownerOf(file).user == a.user {
		return err
	}
	return root.Lchown(path, a.user, a.group)
}

// isServerFile reports whether name is a file or directory in dir that the server reads or writes.
func isServerFile(cfg *config.Config, name string) bool {
	named := []string{cfg.DBFilename, cfg.AppendDirName, cfg.AppendFileName, cfg.ACLFile, cfg.LogFile, cfg.UnixSocket}
	return slices.Contains(named, name) || slices.Contains(named, cfg.Dir+"/"+name) ||
		strings.HasPrefix(name, cfg.DBFilename+".") ||
		slices.ContainsFunc(datadir.Files, func(f datadir.File) bool { return f.Name == name })
}

// become permanently switches all threads to the account. The process keeps the supplementary groups that the container
// added, except for root's.
func (a account) become() error {
	groups, err := syscall.Getgroups()
	if err != nil {
		return err
	}
	groups = slices.DeleteFunc(groups, func(id int) bool { return id == 0 })
	return cmp.Or(syscall.Setgroups(groups), syscall.Setgid(a.group), syscall.Setuid(a.user))
}

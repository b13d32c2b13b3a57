package machine

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"

	"duva/cluster/internal/storage/datadir"
	"duva/config"
)

// nobody is the user of the plain image.
const nobody = 65534

// account is a user with a group.
type account struct{ user, group int }

// TakeVolume makes a server that starts as root in the image for Compose an unprivileged one that can write to dir.
// In all other cases it does nothing.
//
// The server becomes the owner of the directory, such as the user of Redis, so it can also read the certificates and
// other files that were prepared for that user. A directory of root, as Docker creates it, is given to nobody.
func TakeVolume(cfg *config.Config) error {
	if cfg.Image != config.ComposeImage || os.Geteuid() != 0 {
		return nil
	}
	dir, err := os.Stat(cfg.Dir)
	if err != nil {
		return fmt.Errorf("dir: %w", err)
	}
	server := ownerOf(dir).unprivileged()
	if err := server.take(cfg); err != nil { // the volume may be read-only, or writable for everybody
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

// unprivileged returns the account without the user and the group of root.
func (a account) unprivileged() account {
	user := cmp.Or(a.user, nobody)
	return account{user, cmp.Or(a.group, user)}
}

// take makes the account the owner of dir, and of the files of Duva and Redis in it. Other files keep their owner,
// because people also mount the directory of a whole project. It follows no link, and returns the first error.
func (a account) take(cfg *config.Config) error {
	root, err := os.OpenRoot(cfg.Dir)
	if err != nil {
		return err
	}
	defer root.Close()
	var first error
	_ = fs.WalkDir(root.FS(), ".", func(path string, entry fs.DirEntry, err error) error {
		switch top, _, _ := strings.Cut(path, "/"); {
		case top == "." || isServersFile(cfg, top):
			first = cmp.Or(first, err, a.takeFile(root, path))
		case entry.IsDir():
			return fs.SkipDir
		}
		return nil
	})
	return first
}

func (a account) takeFile(root *os.Root, path string) error {
	file, err := root.Lstat(path)
	if err != nil || ownerOf(file).user == a.user {
		return err
	}
	return root.Lchown(path, a.user, a.group)
}

// isServersFile reports whether the server reads or writes a file or directory with this name in dir.
func isServersFile(cfg *config.Config, name string) bool {
	named := []string{cfg.DBFilename, cfg.AppendDirName, cfg.AppendFileName, cfg.ACLFile, cfg.LogFile, cfg.UnixSocket}
	return slices.Contains(named, name) || slices.Contains(named, cfg.Dir+"/"+name) ||
		strings.HasPrefix(name, cfg.DBFilename+".") ||
		slices.ContainsFunc(datadir.Files, func(f datadir.File) bool { return f.Name == name })
}

// become changes the account of all threads for good. The process keeps the groups that the container has added.
func (a account) become() error {
	groups, err := syscall.Getgroups()
	if err != nil {
		return err
	}
	groups = slices.DeleteFunc(groups, func(id int) bool { return id == 0 })
	return cmp.Or(syscall.Setgroups(groups), syscall.Setgid(a.group), syscall.Setuid(a.user))
}

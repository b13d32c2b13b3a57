package setup

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"duva/config"
	"duva/persist/vfs"
)

// ErrRefused is wrapped in the error from a run that cannot make a plan, for example because its flags are invalid or
// inconsistent with the directory.
var ErrRefused = errors.New("nothing was written")

// Run implements --init.
func Run(cfg *config.Config, stdout, stderr io.Writer) error {
	dir := cfg.Init.Dir
	if _, err := os.Lstat(dir); errors.Is(err, fs.ErrNotExist) {
		defer os.Remove(dir) // succeeds only if dir is still empty
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("--init: %w", err)
	}
	unlock, err := vfs.OS(dir).Lock(".")
	if err != nil {
		return fmt.Errorf("--init: %w", err)
	}
	defer unlock()
	p, err := makePlan(cfg, os.DirFS(dir), time.Now(), rand.Reader)
	if err != nil {
		return fmt.Errorf("--init %s: %w: %w", dir, ErrRefused, err)
	}
	written := []string{"none"}
	for i, f := range p.files {
		if err := write(dir, f); err != nil {
			return fmt.Errorf("--init: %w; fix the problem and run the same command again. Files written so far: %s",
				err, strings.Join(written, ", "))
		}
		written = append(written[:i], f.name)
	}
	for _, w := range p.warnings {
		fmt.Fprintf(stderr, "warning: %s\n", w)
	}
	_, err = io.WriteString(stdout, p.advice(filepath.ToSlash(dir)))
	return err
}

// write writes a file durably. Only the owner can access the file and its folder.
func write(dir string, f file) error {
	disk := vfs.Private(vfs.OS(dir))
	if err := os.MkdirAll(filepath.Join(dir, path.Dir(f.name)), 0o700); err != nil {
		return err
	}
	if err := disk.MakeDir(path.Dir(f.name)); err != nil { // this syncs the new folder
		return err
	}
	return vfs.WriteFile(disk, f.name, f.content)
}

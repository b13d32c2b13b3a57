package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"

	"duva/cluster/cli/check"
	"duva/cluster/daemon/machine"
	"duva/config"
	"duva/persist"
	"duva/persist/vfs"
)

// locate makes the paths of the configuration file, and of the files relative to it, independent of the working
// directory.
func locate(cfg *config.Config) error {
	for _, name := range []*string{&cfg.File, &cfg.PasswordFile} {
		if *name == "" {
			continue
		}
		file, err := filepath.Abs(*name)
		if err != nil {
			return fmt.Errorf("%s: %w", *name, err)
		}
		*name = file
	}
	cfg.ResolvePaths()
	return nil
}

// completeConfig fills in the values that only the operating system knows.
func completeConfig(cfg *config.Config) error {
	if err := locate(cfg); err != nil {
		return err
	}
	if err := machine.PlaceInFolder(cfg); err != nil {
		return err
	}
	if err := machine.PlaceService(cfg, check.Writable); err != nil {
		return err
	}
	if err := os.Chdir(cfg.Dir); err != nil {
		if dir, e := filepath.Abs(cfg.Dir); e == nil && errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("dir: the directory %s does not exist: create it, or choose another one with --dir", dir)
		}
		return fmt.Errorf("dir: %w; set --dir to a directory that this user can access", err)
	}
	dir, err := filepath.Abs(".")
	if err != nil {
		return fmt.Errorf("dir: %w", err)
	}
	cfg.Dir = dir
	if processors := runtime.GOMAXPROCS(0); cfg.Threads > processors {
		cfg.Warnings = append(cfg.Warnings,
			fmt.Sprintf("threads lowered from %d to %d, the number of processors", cfg.Threads, processors))
		cfg.Threads = processors
	}
	if limit := machine.MaxClients(); limit > 0 && (cfg.MaxClients == 0 || cfg.MaxClients > limit) {
		if cfg.MaxClients > limit {
			cfg.Warnings = append(cfg.Warnings,
				fmt.Sprintf("maxclients lowered from %d to %d because of the open file limit; "+
					"raise it with ulimit -n, or LimitNOFILE under systemd", cfg.MaxClients, limit))
		}
		cfg.MaxClients = limit
	}
	err = machine.ResolveMaxMemory(cfg)
	if persist.Exists(vfs.OS(dir)) != nil {
		err = errors.Join(err, cfg.CheckWithoutLog())
	}
	return err
}

// findFile returns a file's directory and base name, following symlinks. A missing file is not an error, because CONFIG
// REWRITE and ACL SAVE create it.
func findFile(name string) (dir vfs.Disk, base string, err error) {
	file, err := filepath.EvalSymlinks(name)
	if errors.Is(err, fs.ErrNotExist) {
		file, err = name, nil
	}
	return vfs.Operators(filepath.Dir(file)), filepath.Base(file), err
}

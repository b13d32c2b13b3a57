package netio

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"duva/cluster/netio/secrets"
	"duva/config"
)

// NextSettings returns the function for node.Ports.NextSettings, which loads the configuration that a restart would
// use. cfg is the configuration that was loaded from args and env. Call NextSettings before the process changes its
// working directory or user.
func NextSettings(cfg *config.Config, args, env []string) func() (*config.Config, error) {
	dir, _ := os.Getwd() // if this fails, startup cannot have read any file by a relative path
	uid := os.Getuid()
	absolute := func(name string) string {
		if filepath.IsAbs(name) {
			return name
		}
		return filepath.Join(dir, name)
	}
	// onlyAtStart reports whether err means that a file was readable only at startup, because it is a pipe or the
	// process has since dropped privileges.
	onlyAtStart := func(err error) bool {
		return errors.Is(err, errors.ErrUnsupported) || errors.Is(err, fs.ErrPermission) && os.Getuid() != uid
	}
	return func() (*config.Config, error) {
		unknown := false
		read := func(name string) ([]byte, error) {
			text, err := secrets.ReadRegular(absolute(name))
			unknown = unknown || onlyAtStart(err)
			return text, err
		}
		glob := func(pattern string) ([]string, error) { return filepath.Glob(absolute(pattern)) }
		next, err := config.LoadFrom(args, env, config.Files{Read: read, Glob: glob})
		// LoadFrom hides the name of an unreadable file, in case the name is really a password. This file was read at
		// startup, so its name is safe to show.
		if err != nil && cfg.PasswordFile != "" {
			if _, err := cfg.ReadPassword(read); err != nil && !onlyAtStart(err) {
				return nil, fmt.Errorf("the password file %s: %w", cfg.PasswordFile, err)
			}
		}
		if unknown {
			return nil, errors.ErrUnsupported
		}
		if err != nil {
			return nil, err
		}
		next.File = cfg.File
		next.ResolvePaths()
		if _, err := secrets.ReadRegular(next.ACLFile); onlyAtStart(err) {
			return nil, errors.ErrUnsupported
		}
		if _, readErr := secrets.ReadRegular(next.ClusterSecretFile); next.Member() && !onlyAtStart(readErr) {
			_, err = ReadSecret(next.ClusterSecretFile)
		}
		return next, err
	}
}

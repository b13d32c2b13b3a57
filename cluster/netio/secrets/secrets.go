// Package secrets watches the password file and the cluster secret file while a server is running.
//
// Kubernetes replaces these files in running pods. A restarted node, --do and --scale-to know only the new value, while
// applications and other nodes may know only the old one. So a server accepts both until it restarts.
package secrets

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"time"

	"duva/config"
)

// Period is the interval at which the files are read.
const Period = 500 * time.Millisecond

// maxLater limits the length of Known.Later. Beyond that, the oldest secret is dropped.
const maxLater = 4

// Known holds the values that have been read from the files.
type Known struct {
	Password string   // the most recent password
	First    []byte   // the cluster secret at startup, or empty if there is none
	Later    [][]byte // secrets read since then, newest last; nil while the file contains First
}

// Read reads the files again and returns the updated values. It ignores a missing or empty file, and an invalid
// password or secret. It also ignores the secret file if there was no secret at startup.
func (k Known) Read(cfg *config.Config) Known {
	password, err := cfg.ReadPassword(ReadRegular)
	if err == nil {
		k.Password = password
	}
	text, err := ReadRegular(cfg.ClusterSecretFile)
	switch secret := config.SecretIn(text); {
	case err != nil || config.CheckSecret(text) != nil || len(k.First) == 0:
	case bytes.Equal(secret, k.First):
		k.Later = nil
	default:
		others := slices.DeleteFunc(slices.Clone(k.Later), func(s []byte) bool { return bytes.Equal(s, secret) })
		k.Later = append(others[max(0, len(others)+1-maxLater):], secret)
	}
	return k
}

// ReadRegular reads a regular file. It returns errors.ErrUnsupported for anything else, such as a pipe, which can be
// read only once.
func ReadRegular(name string) ([]byte, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, errors.ErrUnsupported
	}
	return os.ReadFile(name)
}

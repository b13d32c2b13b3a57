// Package secrets follows the files with the password and the secret of the cluster while a server runs.
//
// Kubernetes replaces these files under running pods. A restarted node, --do and --scale-to know only the new content,
// and applications and other nodes perhaps only the old one. So a server accepts both until it restarts.
package secrets

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"time"

	"duva/config"
)

// Period is the time between two readings.
const Period = 500 * time.Millisecond

// maxLater limits Known.Later. Beyond it the oldest secret is dropped.
const maxLater = 4

// Known is the content that the files have had.
type Known struct {
	Password string   // the last one
	First    []byte   // the secret of the cluster at the start; empty: there is none
	Later    [][]byte // the secrets since then, the newest last; nil while the file has First
}

// Read returns what is known after another reading. A missing, empty or malformed file changes nothing.
func (k Known) Read(cfg *config.Config) Known {
	password, err := cfg.ReadPassword(ReadRegular)
	if err == nil {
		k.Password = password
	}
	text, err := ReadRegular(cfg.ClusterSecretFile)
	switch secret := config.SecretIn(text); {
	case err != nil || len(secret) == 0 || len(k.First) == 0:
	case bytes.Equal(secret, k.First):
		k.Later = nil
	default:
		others := slices.DeleteFunc(slices.Clone(k.Later), func(s []byte) bool { return bytes.Equal(s, secret) })
		k.Later = append(others[max(0, len(others)+1-maxLater):], secret)
	}
	return k
}

// ReadRegular refuses a pipe, which gives its content only once.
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

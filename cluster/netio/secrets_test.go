package netio

import (
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/actor"
	"duva/cluster/netio/secrets"
	"duva/cluster/node"
	"duva/config"
)

func TestLaterPasswordsOfTheFileWorkBesideTheFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg, err := config.Load([]string{"--requirepass", "first"}, nil, nil)
		require.NoError(t, err)
		cfg.PasswordFile = filepath.Join(t.TempDir(), "password")
		sys := actor.New(actor.Options{})
		defer sys.Stop()
		s := &Server{node: node.New(sys, cfg, node.Ports{Cores: 1}), running: t.Context()}
		go s.followSecrets(cfg)
		for _, password := range []string{"second", "third"} {
			require.NoError(t, os.WriteFile(cfg.PasswordFile, []byte(password), 0o600))
			<-time.After(secrets.Period) // of the virtual clock
			synctest.Wait()
		}
		for password, works := range map[string]bool{"first": true, "second": true, "third": true, "other": false} {
			assert.Equal(t, works, s.node.Users().Authenticate("default", []byte(password)) != nil, password)
		}
	})
}

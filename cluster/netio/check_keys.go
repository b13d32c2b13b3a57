package netio

import (
	"fmt"
	"time"

	"duva/cluster/netio/outbound"
	"duva/config"
)

// CheckKeys returns an error if the files for TLS are unusable, or the certificate is not valid now.
func CheckKeys(cfg *config.Config, now time.Time) error {
	m, err := (&keys{files: outbound.TLSFilesOf(cfg)}).load()
	switch {
	case err != nil:
		return err
	case now.After(m.pair.Leaf.NotAfter):
		return fmt.Errorf("the certificate expired on %s; renew it", m.pair.Leaf.NotAfter.Format(time.DateOnly))
	case now.Before(m.pair.Leaf.NotBefore):
		return fmt.Errorf("the certificate is not valid until %s; check the system clock",
			m.pair.Leaf.NotBefore.Format(time.DateOnly))
	}
	return nil
}

// CheckPeerKeys returns an error if the files for TLS are unusable between nodes.
func CheckPeerKeys(cfg *config.Config) error {
	_, err := peerKeys(cfg, nil)
	return err
}

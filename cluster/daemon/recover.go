package daemon

import (
	"fmt"
	"io"
	"path/filepath"

	"duva/cluster"
	"duva/cluster/node"
	"duva/config"
)

// recoverKeys implements --recover.
func recoverKeys(cfg *config.Config, stdout, stderr io.Writer) int {
	if err := locate(cfg); err != nil {
		fmt.Fprintf(stderr, "duva: %v\n", err)
		return exitUsage
	}
	if cfg.ACLFile != "" && !filepath.IsAbs(cfg.ACLFile) { // it is relative to the server's directory
		cfg.ACLFile = filepath.Join(cfg.Recovery.From[0], cfg.ACLFile)
	}
	users, err := node.LoadUsers(cfg, findFile)
	if err != nil {
		fmt.Fprintf(stderr, "duva: %v\n", err)
		return exitUsage
	}
	switch complete, err := cluster.Recover(cfg, users, stdout, stderr); {
	case err != nil:
		fmt.Fprintf(stderr, "duva: %v\n", err)
		return exitFailed
	case !complete:
		return exitPartial
	}
	return 0
}

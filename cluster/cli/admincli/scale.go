package admincli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"duva/cluster/cli/admincli/scale"
	"duva/cluster/netio/outbound"
	"duva/config"
)

const (
	scalePause   = 500 * time.Millisecond // delay between steps
	scaleTimeout = 30 * time.Second       // Scale gives up after this long of errors other than scale.ErrMoving
	scaleLimit   = time.Hour              // Scale gives up after this time even if replicas are still moving
)

// Scale repeats the steps of a scale.Job until it is done, and prints its progress.
func Scale(cfg *config.Config, out io.Writer) error {
	job := scale.Job{Nodes: cfg.ScaleTo, Ask: func(address string, command ...string) (string, error) {
		return askMember(cfg, address, command)
	}}
	began := time.Now()
	moving, shown := began, ""
	for err := job.Step(); err != nil; err = job.Step() {
		if errors.Is(err, scale.ErrMoving) {
			moving = time.Now()
		}
		if time.Since(moving) > scaleTimeout || time.Since(began) > scaleLimit {
			return fmt.Errorf("stop no node yet, and run this command again when the cause is resolved: %w", err)
		}
		if err.Error() != shown {
			shown = err.Error()
			fmt.Fprintln(out, "waiting:", shown)
		}
		time.Sleep(scalePause)
	}
	_, err := fmt.Fprintf(out, "the cluster is prepared for these %d nodes; others may be stopped\n", len(cfg.ScaleTo))
	return err
}

// askMember runs a command on a node, using the password and TLS settings in cfg.
func askMember(cfg *config.Config, address string, command []string) (string, error) {
	server := outbound.RedisServer{Address: address}
	if cfg.TLSPort != 0 && cfg.Port == 0 {
		settings, err := outbound.TLSFilesOf(cfg).Client()
		if err != nil {
			return "", err
		}
		if cfg.TLSCluster { // with tls-cluster, any certificate from the CA is trusted as a node
			outbound.AcceptAnyName(settings)
		}
		server.Encrypt(settings)
	}
	conn, err := server.Dial(context.Background())
	if err != nil {
		return "", err
	}
	defer conn.Close()
	if cfg.RequirePass != "" {
		if _, err := conn.Ask("AUTH", cfg.RequirePass); err != nil {
			return "", err
		}
	}
	reply, err := conn.Ask(command...)
	return string(reply.Text), err
}

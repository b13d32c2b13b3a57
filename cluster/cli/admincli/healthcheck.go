package admincli

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"duva/cluster/netio/outbound"
	"duva/config"
	"duva/resp"
)

// HealthCheck sends a PING. A NOAUTH error also counts as healthy.
func HealthCheck(cfg *config.Config) error {
	reply, err := ping(cfg)
	switch {
	case err != nil:
		return err
	case string(reply.Text) == "PONG", needsPassword(reply):
		return nil
	case reply.Err() != "":
		return errors.New("-" + reply.Err())
	}
	return outbound.ErrUnexpected
}

// Responds reports whether the server replies to a PING at all, even if only with an error such as LOADING.
func Responds(cfg *config.Config) bool {
	_, err := ping(cfg)
	return err == nil
}

// ping sends a PING without authenticating.
func ping(cfg *config.Config) (reply resp.Value, err error) {
	nc, err := dialOwn(cfg)
	if err != nil {
		return reply, err
	}
	conn := redisConn(nc)
	defer conn.Close()
	reply, err = conn.Do(time.Now().Add(outbound.ConnectTime), "PING")
	if err != nil {
		return reply, fmt.Errorf("no reply: %w", err)
	}
	return reply, nil
}

// dialOwn connects to the local server, using the first of these that is configured: the plain port, the Unix socket,
// the TLS port.
func dialOwn(cfg *config.Config) (net.Conn, error) {
	d := net.Dialer{Timeout: outbound.ConnectTime}
	host := ownHost(cfg.Bind[0])
	switch {
	case cfg.Port != 0:
		return d.Dial("tcp", net.JoinHostPort(host, strconv.Itoa(cfg.Port)))
	case cfg.UnixSocket != "":
		return d.Dial("unix", outbound.FileAddress(cfg.UnixSocket))
	case cfg.TLSPort != 0:
		return tls.DialWithDialer(&d, "tcp", net.JoinHostPort(host, strconv.Itoa(cfg.TLSPort)), ownTLS(cfg))
	}
	return nil, errors.New("port is 0, so the server chose its own port; find it in the server log, and pass --port")
}

// ownHost returns the address at which this host reaches a server that listens on bind.
func ownHost(bind string) string {
	switch bind = strings.TrimPrefix(bind, "-"); bind {
	case "*", "0.0.0.0":
		return "127.0.0.1"
	case "::*", "::":
		return "::1"
	}
	return bind
}

// ownTLS returns the TLS configuration for connecting to the local server. It presents tls-client-cert-file, or else
// the server's own certificate, in case the server requires one from clients. It does not verify the server's
// certificate, because that is issued for the name that other hosts use, and the connection never leaves this host.
func ownTLS(cfg *config.Config) *tls.Config {
	c, _ := outbound.TLSFilesOf(cfg).Client() // ignore errors, because the server may not require a certificate
	c.InsecureSkipVerify = true
	return c
}

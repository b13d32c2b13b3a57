package admincli

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"duva/cluster/netio/outbound"
	"duva/cluster/netio/secrets"
	"duva/config"
	"duva/resp"
)

// Do runs the --do command, follows at most one MOVED redirect, and prints the reply.
func Do(cfg *config.Config, out io.Writer) error {
	nc, err := dialOwn(cfg)
	if outbound.NobodyListens(err) {
		return fmt.Errorf("no server is listening at this address; start it, "+
			"or put its configuration file or --port before --do: %w", err)
	}
	if err != nil {
		return err
	}
	reply, err := doAt(nc, cfg)
	if address, moved := movedTo(reply); moved {
		if nc, err = dialOther(cfg, address); err != nil {
			return fmt.Errorf("follow the redirect to %s: %w", address, err)
		}
		reply, err = doAt(nc, cfg)
	}
	switch {
	case err != nil:
		return err
	case needsPassword(reply) && cfg.RequirePass == "" && cfg.DoPassword != "":
		return fmt.Errorf("%s The server rejected the password in REDISCLI_AUTH or VALKEYCLI_AUTH", reply.Err())
	case needsPassword(reply):
		return fmt.Errorf("%s Put the server's configuration file or --requirepass before --do, or set REDISCLI_AUTH",
			reply.Err())
	case reply.Err() != "":
		return errors.New(reply.Err())
	}
	return printReply(out, cfg.Do, reply, time.Now())
}

// dialOther connects to another node. With TLS it verifies the certificate, because that node will get the password.
func dialOther(cfg *config.Config, address string) (net.Conn, error) {
	d := net.Dialer{Timeout: outbound.ConnectTime}
	if cfg.Port != 0 && cfg.AnnouncedPort() != cfg.TLSPort {
		return d.Dial("tcp", address)
	}
	settings, err := outbound.TLSFilesOf(cfg).Client()
	if err != nil {
		return nil, err
	}
	return tls.DialWithDialer(&d, "tcp", address, settings)
}

// movedTo returns the address in a MOVED error reply.
func movedTo(reply resp.Value) (address string, moved bool) {
	to, moved := strings.CutPrefix(reply.Err(), "MOVED ")
	_, address, _ = strings.Cut(to, " ")
	return bracketed(address), moved
}

// bracketed returns an address from a server in the form that net.Dial accepts. An IPv6 host may or may not be in
// brackets, depending on the server's release.
func bracketed(address string) string {
	host, port, ok := strings.CutLast(address, ":")
	if !ok {
		return address
	}
	return net.JoinHostPort(strings.Trim(host, "[]"), port)
}

// doAt authenticates, runs the command, and closes the connection.
func doAt(nc net.Conn, cfg *config.Config) (reply resp.Value, err error) {
	conn := redisConn(nc)
	defer conn.Close()
	if cfg.RequirePass == "" {
		if err := authenticateIfAsked(conn, cfg.DoPassword); err != nil {
			return reply, err
		}
	} else {
		login, err := conn.Do(time.Time{}, "AUTH", cfg.RequirePass)
		if err == nil && cfg.PasswordFile != "" && strings.HasPrefix(login.Err(), "WRONGPASS") {
			time.Sleep(2 * secrets.Period) // the server may not have reloaded the file yet
			login, err = conn.Do(time.Time{}, "AUTH", cfg.RequirePass)
		}
		if err == nil && strings.HasPrefix(login.Err(), "WRONGPASS") {
			err = errors.New("the server rejected the password; " +
				"put its configuration file or the right --requirepass before --do")
		}
		if err != nil {
			return reply, err
		}
	}
	return send(conn, cfg.Do)
}

// authenticateIfAsked authenticates with a password from the environment. That may be meant for another server, so it
// is sent only if this one requires a password.
func authenticateIfAsked(conn *outbound.RedisConn, password string) error {
	if password == "" {
		return nil
	}
	reply, err := conn.Do(time.Time{}, "PING")
	if err != nil || !needsPassword(reply) {
		return err
	}
	_, err = conn.Do(time.Time{}, "AUTH", password) // if this fails, a command that needs a password gets NOAUTH
	return err
}

func needsPassword(reply resp.Value) bool { return strings.HasPrefix(reply.Err(), "NOAUTH ") }

// send runs the user's command and returns its reply.
func send(conn *outbound.RedisConn, command []string) (resp.Value, error) {
	reply, err := conn.Do(time.Time{}, command...) // no timeout, because the command may block; the user can interrupt
	switch {
	case err == outbound.ErrClosed && strings.EqualFold(command[0], "shutdown"):
		return resp.Value{Kind: resp.KindArray}, nil
	case err != nil:
		return reply, fmt.Errorf("no reply: %w", err)
	}
	return reply, nil
}

func redisConn(nc net.Conn) *outbound.RedisConn {
	return &outbound.RedisConn{Conn: outbound.NewConn(context.Background(), nc), Name: "the server"}
}

package netio

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"

	"duva/cluster/netio/internal/wire"
	"duva/config"
	"duva/resp"
)

// Do runs the command of --do on the server that runs with the same settings, and prints the reply. An error reply is returned as an
// error. If another node leads the key, the command runs there.
func Do(cfg *config.Config, out io.Writer) error {
	nc, err := dialOwn(cfg)
	if errors.Is(err, errNobodyListens) {
		return fmt.Errorf("no server runs at this address; put the settings of the server, such as --port, before --do: %w", err)
	}
	if err != nil {
		return err
	}
	reply, err := doAt(nc, cfg)
	// With TLS the command stays on this host, because ownTLS does not verify the certificates of others.
	if to, moved := strings.CutPrefix(reply.Err(), "MOVED "); moved && cfg.Port != 0 {
		_, address, _ := strings.Cut(to, " ")
		if colon := strings.LastIndexByte(address, ':'); colon >= 0 { // only earlier releases send brackets
			address = net.JoinHostPort(strings.Trim(address[:colon], "[]"), address[colon+1:])
		}
		if nc, err = net.DialTimeout("tcp", address, healthLimit); err != nil {
			return err
		}
		reply, err = doAt(nc, cfg)
	}
	switch {
	case err != nil:
		return err
	case reply.Err() != "":
		return errors.New(reply.Err())
	}
	return wire.Print(out, reply)
}

// doAt logs in at a server, runs the command there, and closes the connection.
func doAt(nc net.Conn, cfg *config.Config) (reply resp.Value, err error) {
	defer nc.Close()
	in := bufio.NewReader(nc)
	if cfg.RequirePass != "" {
		login, err := askOwn(nc, in, "AUTH", cfg.RequirePass)
		if err == nil && strings.HasPrefix(login.Err(), "WRONGPASS") {
			err = errors.New("the server has another password than these settings")
		}
		if err != nil {
			return reply, err
		}
	}
	reply, err = askOwn(nc, in, cfg.Do...)
	switch {
	case err == io.EOF && strings.EqualFold(cfg.Do[0], "shutdown"):
		return resp.Value{Kind: resp.KindArray}, nil
	case err != nil:
		return reply, fmt.Errorf("no reply: %w", err)
	}
	return reply, nil
}

// askOwn sends a command and returns its reply. A command may wait as long as it wants: the user can interrupt the program.
func askOwn(nc io.Writer, in *bufio.Reader, command ...string) (v resp.Value, err error) {
	if _, err := nc.Write(resp.AppendCommandString(nil, command...)); err != nil {
		return v, err
	}
	var reply []byte
	var s resp.Scanner
	for done := false; !done; {
		if _, err := in.Peek(1); err != nil {
			return v, err
		}
		piece, _ := in.Peek(in.Buffered())
		n := 0
		if n, done, err = s.Scan(piece); err != nil {
			return v, err
		}
		reply = append(reply, piece[:n]...)
		_, _ = in.Discard(n)
	}
	v, _, err = resp.Decode(reply)
	return v, err
}

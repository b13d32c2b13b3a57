package postgres

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"

	"duva/cluster/netio/outbound"
	"duva/cluster/origin/driver/dbtls"
	"duva/cluster/origin/postgres/pgwire"
	"duva/config/pgurl"
)

func tlsFiles() dbtls.Files { return dbtls.Files{Dir: inHome(".postgresql")} }

// RootsFile returns the name of the file with the CAs for a URL, or "" if there is none or the URL is invalid.
func RootsFile(url string) string {
	target, err := parseTarget(url)
	if err != nil {
		return ""
	}
	return tlsFiles().RootsFile(target)
}

// upgrade requests TLS and performs the handshake. It returns nc itself if the server has no TLS and the URL doesn't
// require it.
func (p *database) upgrade(ctx context.Context, nc net.Conn, h pgurl.Host) (_ net.Conn, binding []byte, err error) {
	defer outbound.Interrupt(ctx, nc)()
	if !p.target.DirectTLS {
		if _, err := nc.Write(pgwire.AppendTLSRequest(nil)); err != nil {
			return nil, nil, outbound.Reason(err)
		}
		var answer [1]byte // reading more could accept plaintext injected before the handshake
		switch _, err := io.ReadFull(nc, answer[:]); {
		case err != nil:
			return nil, nil, outbound.Reason(err)
		case answer[0] == 'S':
		case p.target.TLS == "prefer" || p.target.TLS == "allow":
			return nc, nil, nil
		default:
			return nil, nil, fmt.Errorf("the server has no TLS, but sslmode=%s demands it", p.target.TLS)
		}
	}
	cfg, err := tlsFiles().Config(p.target, h)
	if err != nil {
		return nil, nil, tlsModeError{err}
	}
	cfg.NextProtos = []string{"postgresql"}
	presented := false
	// By default, crypto/tls withholds the client certificate unless the server lists its issuer.
	if own := cfg.Certificates; own != nil {
		cfg.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			presented = true
			return &own[0], nil
		}
	}
	t := tls.Client(nc, cfg)
	switch err := outbound.Reason(t.HandshakeContext(ctx)); {
	case err == outbound.ErrNoAnswer:
		return nil, nil, err
	case err != nil:
		return nil, nil, tlsModeError{err}
	case p.target.CertificateMode == "require" && !presented:
		return nil, nil, errors.New(
			"sslcertmode=require needs a certificate of the client, and a server that asks for it")
	}
	return t, pgwire.CertificateHash(t.ConnectionState().PeerCertificates[0]), nil
}

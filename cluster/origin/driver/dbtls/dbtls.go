// Package dbtls builds TLS configurations from the parameters in a database URL, such as sslmode.
package dbtls

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"

	"duva/cluster/netio/outbound"
	"duva/config/pgurl"
)

// Files finds certificates and keys.
type Files struct {
	Dir string // holds libpq's default files, such as root.crt; if empty, there are no defaults
}

// fileOf returns the file name given in the URL, or else the path of the default file. ok reports whether the file may
// exist.
func (f Files) fileOf(given, usual string) (name string, ok bool) {
	if name = given; name == "" && f.Dir != "" {
		name = filepath.Join(f.Dir, usual)
	}
	_, err := os.Stat(name)
	return name, err == nil || given != "" && !errors.Is(err, os.ErrNotExist)
}

// RootsFile returns the name of the file with the CAs for t, or "" if there is none.
func (f Files) RootsFile(t *pgurl.Target) string {
	if name, ok := f.fileOf(t.Roots, "root.crt"); ok && !t.SystemRoots && t.TLS != "disable" {
		return name
	}
	return ""
}

// Config returns the TLS configuration for one handshake. It rereads the files each time, so a renewed certificate
// needs no restart.
func (f Files) Config(t *pgurl.Target, h pgurl.Host) (cfg *tls.Config, err error) {
	cfg = &tls.Config{MinVersion: cmp.Or(t.LeastTLS, tls.VersionTLS12), MaxVersion: t.MostTLS}
	if !t.NoServerName {
		cfg.ServerName = h.Name
	}
	cfg.InsecureSkipVerify = true // VerifyConnection replaces the standard verification
	if cfg.VerifyConnection, err = f.serverCheck(t, h); err != nil {
		return nil, err
	}
	certificate, ok := f.fileOf(t.Certificate, "postgresql.crt")
	if !ok || t.CertificateMode == "disable" {
		return cfg, nil
	}
	key, _ := f.fileOf(t.Key, "postgresql.key")
	pair, err := outbound.ReadKeyPair(certificate, key)
	if err != nil {
		return nil, fmt.Errorf("read the certificate %s and its key %s, which must not be encrypted: %w",
			certificate, key, err)
	}
	cfg.Certificates = []tls.Certificate{pair}
	return cfg, nil
}

// serverCheck returns the function that verifies the server's certificate, or nil if none is needed. Given a CA file,
// every sslmode verifies the chain. Only verify-full checks the host name, so only that mode can fall back on the
// system roots: anyone can get a public certificate for some name.
func (f Files) serverCheck(t *pgurl.Target, h pgurl.Host) (check func(tls.ConnectionState) error, err error) {
	var roots *x509.CertPool // nil means the system roots
	var revoked []*x509.RevocationList
	switch name, ok := f.fileOf(t.Roots, "root.crt"); {
	case t.SystemRoots, !ok && t.Roots == "" && t.TLS == "verify-full":
	case ok:
		if roots, err = outbound.ReadRoots(name); err != nil {
			return nil, err
		}
		if revoked, err = f.readRevoked(t); err != nil {
			return nil, err
		}
	case t.TLS == "verify-ca" || t.TLS == "verify-full":
		return nil, fmt.Errorf("sslmode=%s needs the certificate of an authority, "+
			"but there is no such file as %q; set sslrootcert", t.TLS, name)
	default:
		return nil, nil
	}
	return func(s tls.ConnectionState) error {
		between := x509.NewCertPool()
		for _, c := range s.PeerCertificates[1:] {
			between.AddCert(c)
		}
		chains, err := s.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: between})
		switch {
		case err != nil:
			return err
		case isRevoked(chains[0], revoked):
			return errors.New("the certificate of the server, or that of its authority, has been revoked")
		case t.TLS == "verify-full":
			return verifyName(s.PeerCertificates[0], h.Name)
		}
		return nil
	}, nil
}

// verifyName checks that c was issued for host. As in libpq, the common name counts if there is no subject alternative
// name of the host's type, and an IP address may appear as a DNS name.
func verifyName(c *x509.Certificate, host string) error {
	numeric := net.ParseIP(host) != nil
	names := c.DNSNames
	if numeric && len(c.IPAddresses) == 0 || !numeric && len(names) == 0 {
		names = append(slices.Clip(names), c.Subject.CommonName)
	}
	if numeric && slices.Contains(names, host) {
		return nil
	}
	named := *c
	named.DNSNames = names
	return named.VerifyHostname(host)
}

// readRevoked reads the certificate revocation lists.
func (f Files) readRevoked(t *pgurl.Target) (lists []*x509.RevocationList, err error) {
	var names []string
	if t.RevokedDir != "" {
		names, _ = filepath.Glob(filepath.Join(t.RevokedDir, "*.r[0-9]*")) // as openssl rehash names them
	}
	if name, ok := f.fileOf(t.Revoked, "root.crl"); ok && (t.Revoked != "" || t.RevokedDir == "") {
		names = append(names, name)
	}
	for _, name := range names {
		text, err := outbound.ReadPEM(name)
		if err != nil {
			return nil, err
		}
		for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
			list, err := x509.ParseRevocationList(block.Bytes)
			if err != nil {
				return nil, fmt.Errorf("read the revoked certificates in %s: %w", name, err)
			}
			lists = append(lists, list)
		}
	}
	return lists, nil
}

// isRevoked reports whether any certificate in chain is on its issuer's revocation list.
func isRevoked(chain []*x509.Certificate, lists []*x509.RevocationList) bool {
	for _, c := range chain {
		listed := func(e x509.RevocationListEntry) bool { return e.SerialNumber.Cmp(c.SerialNumber) == 0 }
		for _, list := range lists {
			if bytes.Equal(list.RawIssuer, c.RawIssuer) && slices.ContainsFunc(list.RevokedCertificateEntries, listed) {
				return true
			}
		}
	}
	return false
}

// Package dbtls makes the TLS settings for the parameters in the URL of a database, such as sslmode.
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

	"duva/cluster/internal/outbound"
	"duva/config/pgurl"
)

// Files finds certificates and keys.
type Files struct {
	Dir string // has the files that a URL does not name, as libpq calls them; "": there are no such defaults
}

// fileOf returns the name of a file that the URL gives, or else that of its default. ok reports whether the file may
// exist.
func (f Files) fileOf(given, usual string) (name string, ok bool) {
	if name = given; name == "" && f.Dir != "" {
		name = filepath.Join(f.Dir, usual)
	}
	_, err := os.Stat(name)
	return name, err == nil || given != "" && !errors.Is(err, os.ErrNotExist)
}

// Config returns the settings of a handshake. The files are read each time, so a renewed certificate needs no restart.
func (f Files) Config(t *pgurl.Target, h pgurl.Host) (cfg *tls.Config, err error) {
	cfg = &tls.Config{MinVersion: cmp.Or(t.LeastTLS, tls.VersionTLS12), MaxVersion: t.MostTLS}
	if !t.NoServerName {
		cfg.ServerName = h.Name
	}
	cfg.InsecureSkipVerify = true // VerifyConnection takes the place of the usual check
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

// serverCheck returns the check of the server's certificate, or nil if there is none. With a file of authorities, each
// mode checks that one of them has signed the certificate. Only verify-full checks the name, so only it can trust the
// authorities of the system: anybody can get a certificate from them for some name.
func (f Files) serverCheck(t *pgurl.Target, h pgurl.Host) (check func(tls.ConnectionState) error, err error) {
	var roots *x509.CertPool // nil: those of the system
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

// verifyName checks that a certificate is that of a host. As in libpq, its common name counts if it has no alternative
// names of the host's kind, and an address may be among the names.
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

// readRevoked returns the lists of revoked certificates.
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

// isRevoked reports whether a certificate of a chain is in a list of its issuer.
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

package outbound

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"duva/config"
)

// TLSFiles names the certificate and key files in a server's configuration. It is comparable.
type TLSFiles struct {
	server, client  keyFiles
	roots, rootsDir string
}

// TLSFilesOf returns the files that cfg names.
func TLSFilesOf(cfg *config.Config) TLSFiles {
	f := TLSFiles{
		server: keyFiles{cfg.TLSCertFile, cfg.TLSKeyFile, cfg.TLSKeyPass},
		client: keyFiles{cfg.TLSClientCertFile, cfg.TLSClientKeyFile, cfg.TLSClientKeyPass},
		roots:  cfg.TLSCACertFile, rootsDir: cfg.TLSCACertDir,
	}
	if f.client.cert == "" {
		f.client = f.server
	}
	return f
}

// HasRoots reports whether a CA file or directory is configured.
func (f TLSFiles) HasRoots() bool { return f.roots != "" || f.rootsDir != "" }

// Names returns the files that Server reads.
func (f TLSFiles) Names() []string {
	return append(f.RootNames(), f.server.cert, f.server.key)
}

// RootNames returns the files with CAs.
func (f TLSFiles) RootNames() []string { return append(f.inRootsDir(), f.roots) }

// Warnings describes the certificates in the files that are skipped or unusable.
func (f TLSFiles) Warnings() []string {
	_, warnings := ReviewRoots(f.RootNames()...)
	for _, name := range slices.Compact([]string{f.server.cert, f.client.cert}) {
		warnings = append(warnings, chainWarnings(name)...)
	}
	return warnings
}

// inRootsDir returns the files in the CA directory. As in Redis, only those named by openssl rehash count.
func (f TLSFiles) inRootsDir() (names []string) {
	entries, _ := os.ReadDir(f.rootsDir) // readRoots reports an error if there are no certificates
	for _, e := range entries {
		if hashedName.MatchString(e.Name()) {
			names = append(names, filepath.Join(f.rootsDir, e.Name()))
		}
	}
	return names
}

var hashedName = regexp.MustCompile(`^[0-9a-f]{8}\.[0-9]+$`)

// Server reads the server's certificate and the CAs. roots is nil if there are no CAs.
func (f TLSFiles) Server() (pair tls.Certificate, roots *x509.CertPool, err error) {
	return f.read(f.server)
}

// Client returns the TLS configuration for connecting to another server. On error, it has no client certificate.
func (f TLSFiles) Client() (*tls.Config, error) {
	c := &tls.Config{MinVersion: tls.VersionTLS12}
	if f.client.cert == "" {
		roots, err := f.readRoots()
		c.RootCAs = poolOf(roots)
		return c, err
	}
	pair, roots, err := f.read(f.client)
	if err == nil {
		c.RootCAs, c.Certificates = roots, []tls.Certificate{pair}
	}
	return c, err
}

// read reads a certificate and the CAs. Like OpenSSL, it takes intermediate certificates from the CAs if the
// certificate's file has none.
func (f TLSFiles) read(own keyFiles) (tls.Certificate, *x509.CertPool, error) {
	pair, err := own.read()
	if err != nil {
		return pair, nil, err
	}
	roots, err := f.readRoots()
	if len(pair.Certificate) == 1 {
		pair.Certificate = append(pair.Certificate, intermediates(pair.Leaf, roots)...)
	}
	return pair, poolOf(roots), err
}

// intermediates returns the chain of cert's issuers, without the root.
func intermediates(cert *x509.Certificate, authorities []*x509.Certificate) (chain [][]byte) {
	for range authorities { // bounded, in case of a cycle
		at := slices.IndexFunc(authorities, func(c *x509.Certificate) bool {
			return bytes.Equal(c.RawSubject, cert.RawIssuer) && cert.CheckSignatureFrom(c) == nil &&
				time.Now().Before(c.NotAfter)
		})
		if at < 0 || bytes.Equal(authorities[at].RawSubject, authorities[at].RawIssuer) {
			break
		}
		cert = authorities[at]
		chain = append(chain, cert.Raw)
	}
	return chain
}

// Expiry returns the earliest expiry of the certificate in pair and of the CAs that it depends on. pair must come from
// Server.
func (f TLSFiles) Expiry(pair tls.Certificate) time.Time {
	sent, _ := x509.ParseCertificates(slices.Concat(pair.Certificate[1:]...)) // clients reject a malformed chain anyway
	roots, _ := f.readRoots()
	own, ofChain := pair.Leaf.NotAfter, chainExpiry(pair.Leaf, slices.Concat(sent, roots))
	if ofChain.Before(own) {
		// A public CA may include an expired cross-signature, which clients that use the system roots don't need.
		if _, err := pair.Leaf.Verify(x509.VerifyOptions{Intermediates: poolOf(sent), CurrentTime: own}); err == nil {
			return own
		}
	}
	return ofChain
}

// chainExpiry returns the earliest expiry in the chain from c to its root. If there are several chains, as with a
// renewed CA, it uses the one that lasts longest.
func chainExpiry(c *x509.Certificate, authorities []*x509.Certificate) time.Time {
	if c.CheckSignatureFrom(c) == nil {
		return c.NotAfter
	}
	var ends []time.Time
	for _, ca := range authorities {
		if bytes.Equal(ca.RawSubject, c.RawIssuer) && c.CheckSignatureFrom(ca) == nil {
			ends = append(ends, chainExpiry(ca, slices.DeleteFunc(slices.Clone(authorities), ca.Equal)))
		}
	}
	if ends == nil || slices.ContainsFunc(ends, c.NotAfter.Before) {
		return c.NotAfter
	}
	return slices.MaxFunc(ends, time.Time.Compare)
}

func (f TLSFiles) readRoots() (all []*x509.Certificate, err error) {
	if f.roots != "" {
		all, err = readCertificates(f.roots)
	}
	for _, name := range f.inRootsDir() {
		more, _ := readCertificates(name) // Warnings reports the error
		all = append(all, more...)
	}
	if err == nil && f.HasRoots() && len(all) == 0 {
		err = fmt.Errorf("%s: no certificate can be read there: run openssl rehash on the directory", f.rootsDir)
	}
	return all, err
}

// AcceptAnyName makes a client verify the server's certificate chain, but not its host name.
func AcceptAnyName(c *tls.Config) {
	c.InsecureSkipVerify = true // VerifyConnection replaces the standard verification
	c.VerifyConnection = func(s tls.ConnectionState) error { return VerifyServer(s.PeerCertificates, c.RootCAs) }
}

// VerifyServer checks that chain is a server certificate signed by one of roots, for any host name. It never falls back
// to the system roots, because anyone can get a certificate from those.
func VerifyServer(chain []*x509.Certificate, roots *x509.CertPool) error {
	if len(chain) == 0 || roots == nil {
		return errors.New("there is no certificate, or no CA for it")
	}
	_, err := chain[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: poolOf(chain[1:])})
	return err
}

// Encrypt makes connections to s use TLS. It sets c.ServerName to s's host.
func (s *RedisServer) Encrypt(c *tls.Config) {
	c.ServerName, _, _ = net.SplitHostPort(s.Address)
	s.tls = c
}

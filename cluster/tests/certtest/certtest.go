// Package certtest issues certificates for tests.
package certtest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"time"
)

// Signer is a certificate authority for tests.
type Signer struct {
	Key  *ecdsa.PrivateKey
	Cert *x509.Certificate
}

// NewSigner returns a new certificate authority.
func NewSigner(name string) *Signer {
	s := &Signer{Key: Must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))}
	s.Cert = Must(x509.ParseCertificate(s.Sign(&x509.Certificate{Subject: pkix.Name{CommonName: name},
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}, &s.Key.PublicKey, nil)))
	return s
}

// Sign returns a DER certificate that is valid for an hour. If parent is nil, it is self-signed.
func (s *Signer) Sign(c *x509.Certificate, key *ecdsa.PublicKey, parent *x509.Certificate) []byte {
	c.SerialNumber = Must(rand.Int(rand.Reader, big.NewInt(1<<62)))
	c.NotBefore, c.NotAfter = time.Now().Add(-time.Hour), time.Now().Add(time.Hour)
	if parent == nil {
		parent = c
	}
	return Must(x509.CreateCertificate(rand.Reader, c, parent, key, s.Key))
}

// Issue returns a certificate for name and 127.0.0.1, and its key, both in PEM.
func (s *Signer) Issue(name string) (cert, key []byte) {
	k := Must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	der := s.Sign(&x509.Certificate{Subject: pkix.Name{CommonName: name},
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}}, &k.PublicKey, s.Cert)
	return Block("CERTIFICATE", der), Block("PRIVATE KEY", Must(x509.MarshalPKCS8PrivateKey(k)))
}

// Block returns a PEM block.
func Block(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

// PEM returns the signer's own certificate.
func (s *Signer) PEM() []byte { return Block("CERTIFICATE", s.Cert.Raw) }

// Client returns a configuration for a client that trusts the signer and has a certificate from it.
func (s *Signer) Client() *tls.Config {
	c := s.Stranger()
	c.Certificates = []tls.Certificate{Must(tls.X509KeyPair(s.Issue("client")))}
	return c
}

// Stranger returns a configuration for a client that trusts the signer but has no certificate.
func (s *Signer) Stranger() *tls.Config {
	c := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "127.0.0.1"}
	c.RootCAs.AddCert(s.Cert)
	return c
}

// Certify returns a certificate with the template's fields, together with its key.
func (s *Signer) Certify(template *x509.Certificate) tls.Certificate {
	key := NewSigner("").Key
	return tls.Certificate{Certificate: [][]byte{s.Sign(template, &key.PublicKey, s.Cert)}, PrivateKey: key}
}

// Must returns v, or panics if err is not nil.
func Must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

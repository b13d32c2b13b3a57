package setup

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"time"
)

const (
	day           = 24 * time.Hour
	authorityLife = 30 * 365 * day // long, because a new CA would require changing every client
	nodeLife      = 730 * day      // Apple systems reject more than 825 days
	renewBefore   = 90 * day       // well before a server starts to warn about the expiry
	backdating    = day            // for machines whose clocks are behind
)

// authority is the certificate authority (CA) that signs the nodes' certificates.
type authority struct {
	certificate *x509.Certificate
	key         crypto.PrivateKey
}

// newAuthority creates a CA, and returns its key and certificate as the contents of ca.key.
func newAuthority(now time.Time, random io.Reader) ([]byte, error) {
	text, err := newKey(random)
	if err != nil {
		return nil, err
	}
	key, err := parseKey(text)
	if err != nil {
		return nil, err
	}
	// The name differs between deployments, so that a client can trust several of them.
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "Duva authority " + now.UTC().Format(time.RFC3339Nano)},
		NotBefore: now.Add(-backdating), NotAfter: now.Add(authorityLife),
		KeyUsage: x509.KeyUsageCertSign | x509.KeyUsageCRLSign,
		IsCA:     true, BasicConstraintsValid: true, MaxPathLenZero: true,
	}
	der, err := x509.CreateCertificate(random, template, template, key.Public(), key)
	return append(text, certificateText(der)...), err
}

// parseAuthority parses ca.key. It returns an error unless the CA can sign a certificate now.
func parseAuthority(text []byte, now time.Time) (authority, error) {
	pair, err := tls.X509KeyPair(text, text)
	if err != nil || !pair.Leaf.IsCA {
		return authority{}, errors.New(authorityFile + " does not contain a CA key and certificate: restore it from " +
			"a backup")
	}
	if c := pair.Leaf; now.Before(c.NotBefore) || now.Add(nodeLife).After(c.NotAfter) {
		return authority{}, fmt.Errorf("the CA in %s is valid from %s to %s, and cannot sign a certificate on %s: "+
			"fix the system clock, or start over in a new directory", authorityFile, date(c.NotBefore),
			date(c.NotAfter), date(now))
	}
	return authority{pair.Leaf, pair.PrivateKey}, nil
}

// issue returns a certificate for hosts. A node presents it to clients, and to other nodes as both client and server.
// With no hosts, it is a client certificate, which the cluster port rejects.
func (a authority) issue(hosts []string, key crypto.Signer, now time.Time, random io.Reader) ([]byte, error) {
	template := &x509.Certificate{
		Subject:   pkix.Name{CommonName: "Duva node"},
		NotBefore: now.Add(-backdating), NotAfter: now.Add(nodeLife),
		KeyUsage: x509.KeyUsageDigitalSignature, BasicConstraintsValid: true,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}
	if len(hosts) == 0 {
		template.Subject.CommonName = "Duva client"
		template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	}
	der, err := x509.CreateCertificate(random, template, a.certificate, key.Public(), a.key)
	return certificateText(der), err
}

// hostsIn returns a certificate's DNS names and IP addresses.
func hostsIn(c *x509.Certificate) []string {
	hosts := c.DNSNames
	for _, ip := range c.IPAddresses {
		hosts = union(hosts, ip.String())
	}
	return hosts
}

// newKey returns a new private key in PEM.
func newKey(random io.Reader) ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), random)
	if err != nil {
		return nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), err
}

// parseKey parses a key returned by newKey.
func parseKey(text []byte) (crypto.Signer, error) {
	if block, _ := pem.Decode(text); block != nil {
		parsed, _ := x509.ParsePKCS8PrivateKey(block.Bytes)
		if key, ok := parsed.(crypto.Signer); ok {
			return key, nil
		}
	}
	return nil, errors.New("no private key found")
}

func certificateText(der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}

func date(t time.Time) string { return t.UTC().Format(time.DateOnly) }

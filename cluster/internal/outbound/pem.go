package outbound

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"

	"duva/config"
)

// ReadRoots returns the certificates of the authorities in a file.
func ReadRoots(name string) (*x509.CertPool, error) {
	all, err := readCertificates(name)
	return poolOf(all), err
}

// readCertificates returns the valid certificates in a file, or an error if there is none.
func readCertificates(name string) (all []*x509.Certificate, err error) {
	text, err := ReadPEM(name)
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if c, err := x509.ParseCertificate(block.Bytes); err == nil && block.Type == "CERTIFICATE" {
			all = append(all, c)
		}
	}
	if err == nil && all == nil {
		err = errors.New(name + ": the file has no certificate")
	}
	return all, err
}

// poolOf returns a pool with some certificates, or nil for none.
func poolOf(all []*x509.Certificate) *x509.CertPool {
	if len(all) == 0 {
		return nil
	}
	pool := x509.NewCertPool()
	for _, c := range all {
		pool.AddCert(c)
	}
	return pool
}

// zeroAfterBlock matches the zero byte with which MySQL ends its PEM files. Concatenated files have one for each part.
var zeroAfterBlock = regexp.MustCompile(`-----\s*\x00+`)

// ReadPEM returns a file with certificates or a key in the strict form that package pem needs.
func ReadPEM(name string) ([]byte, error) {
	data, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	text, err := config.PlainText(zeroAfterBlock.ReplaceAll(data, []byte("-----\n")))
	if err != nil {
		return nil, fmt.Errorf("%s: want a text in PEM, but %w", name, err)
	}
	var strict []byte
	for line := range strings.Lines(text) {
		strict = append(strict, strings.TrimSpace(line)+"\n"...)
	}
	return strict, nil
}

// ReadKeyPair reads the certificate of a client and its key.
func ReadKeyPair(certificate, key string) (tls.Certificate, error) {
	return keyFiles{cert: certificate, key: key}.read()
}

// keyFiles names a certificate and its key.
type keyFiles struct{ cert, key, passphrase string }

func (f keyFiles) read() (tls.Certificate, error) {
	certificateText, err := ReadPEM(f.cert)
	if err != nil {
		return tls.Certificate{}, err
	}
	keyText, err := ReadPEM(f.key)
	if err != nil {
		return tls.Certificate{}, err
	}
	keyText, err = decryptKey(keyText, f.passphrase)
	if err != nil {
		return tls.Certificate{}, fmt.Errorf("%s: %w", f.key, err)
	}
	pair, err := tls.X509KeyPair(certificateText, keyText)
	if err != nil {
		err = fmt.Errorf("want a certificate in %s, and its key in %s: %w", f.cert, f.key, err)
	}
	return pair, err
}

package wire

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"strings"

	"duva/config"
)

// ReadRoots returns the certificates of the authorities in a file.
func ReadRoots(name string) (*x509.CertPool, error) {
	text, err := ReadPEM(name)
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return nil, errors.New(name + ": the file has no certificate")
	}
	return roots, nil
}

// ReadPEM returns a file with certificates or a key in the strict form that package pem needs.
func ReadPEM(name string) ([]byte, error) {
	data, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	text, err := config.PlainText(data)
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
	certificateText, err := ReadPEM(certificate)
	if err != nil {
		return tls.Certificate{}, err
	}
	keyText, err := ReadPEM(key)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(certificateText, keyText)
}

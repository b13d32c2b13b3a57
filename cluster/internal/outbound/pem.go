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
	if tool := derTool(data); tool != "" {
		return nil, fmt.Errorf("%[1]s: the file is in the binary DER format, but PEM is required; convert it with: "+
			"openssl %[2]s -inform der -in %[1]s -out FILE.pem", name, tool)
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

// derTool returns the openssl command that converts data if it is a certificate or a private key in DER, or else "".
func derTool(data []byte) string {
	if _, err := x509.ParseCertificate(data); err == nil {
		return "x509"
	}
	_, notPKCS8 := x509.ParsePKCS8PrivateKey(data)
	_, notRSA := x509.ParsePKCS1PrivateKey(data)
	_, notEC := x509.ParseECPrivateKey(data)
	if notPKCS8 == nil || notRSA == nil || notEC == nil {
		return "pkey"
	}
	return ""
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

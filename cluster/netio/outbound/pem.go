package outbound

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"regexp"
	"strings"

	"duva/config"
)

// ReadRoots reads the CA certificates in a file.
func ReadRoots(name string) (*x509.CertPool, error) {
	all, err := readCertificates(name)
	return poolOf(all), err
}

// poolOf returns a pool of the certificates, or nil if there are none.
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

// zeroAfterBlock matches the NUL byte that MySQL writes at the end of its PEM files. A concatenation of such files has
// several.
var zeroAfterBlock = regexp.MustCompile(`-----\s*\x00+`)

// ReadPEM reads a certificate or key file, and normalizes it to the strict form that encoding/pem needs.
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
		line = strings.TrimPrefix(line, "\ufeff") // a bundle is a concatenation of files, each with its own mark
		strict = append(strict, strings.TrimSpace(line)+"\n"...)
	}
	return strict, nil
}

// derTool returns the openssl subcommand that converts data if it is a DER certificate or private key, and ""
// otherwise.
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

// ReadKeyPair reads a client certificate and its key.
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
		return pair, fmt.Errorf("want a certificate in %s, and its key in %s: %w", f.cert, f.key, err)
	}
	if reason := whyNoHandshake(pair.Leaf); reason != "" {
		return tls.Certificate{}, fmt.Errorf("%s: TLS cannot use this certificate, because %s; "+
			"reissue it with a P-256 or 2048-bit RSA key", f.cert, reason)
	}
	return pair, nil
}

package daemon

import (
	"bytes"
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"duva/cluster/tests/certtest"
	"duva/cluster/tests/porttest"
)

// oddAuthority returns a CA certificate in DER, with the serial number 0x7eadbeef and the changes that edit makes.
func oddAuthority(edit func(*x509.Certificate)) []byte {
	s := certtest.NewSigner("odd")
	c := &x509.Certificate{Subject: s.Cert.Subject, SerialNumber: big.NewInt(0x7eadbeef), PublicKey: &s.Key.PublicKey,
		NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
	edit(c)
	return certtest.Must(x509.CreateCertificate(rand.Reader, c, s.Cert, c.PublicKey, s.Key))
}

func addCriticalExtension(c *x509.Certificate) {
	c.ExtraExtensions = []pkix.Extension{{Id: asn1.ObjectIdentifier{1, 2, 3, 4}, Critical: true}}
}

// checkWithTLS runs --check for a server with a TLS port, in a directory that has server.pem and the given file.
func checkWithTLS(t *testing.T, name string, text []byte, flags string) (status int, output string) {
	dir, ca := t.TempDir(), certtest.NewSigner("good")
	cert, key := ca.Issue("server")
	require.NoError(t, os.Mkdir(filepath.Join(dir, "roots"), 0o700))
	for name, text := range map[string][]byte{
		"server.pem": slices.Concat(cert, key), "good.pem": ca.PEM(), "roots/00000000.0": ca.PEM(), name: text,
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), text, 0o600))
	}
	ports := porttest.Free(t, 2)
	flags = "--check --bind 127.0.0.1 --maxmemory 10mb --port 0 --tls-cert-file server.pem --tls-key-file server.pem " +
		strings.ReplaceAll(flags, "CLOSED", porttest.Address(ports[1]))
	return runOnce(t, append(strings.Fields(flags), "--dir", dir, "--tls-port", strconv.Itoa(ports[0]))...)
}

func TestCheckNamesEachCertificateThatIsSkippedOrUnusable(t *testing.T) {
	block := func(der []byte) []byte { return certtest.Block("CERTIFICATE", der) }
	edited := func(edit func(*x509.Certificate)) []byte { return block(oddAuthority(edit)) }
	der := oddAuthority(func(*x509.Certificate) {})
	edwards := oddAuthority(func(c *x509.Certificate) { c.PublicKey = make(ed25519.PublicKey, ed25519.PublicKeySize) })
	ed448 := bytes.Replace(edwards, []byte{3, 43, 101, 112}, []byte{3, 43, 101, 113}, 1) // the algorithm's identifier
	for want, odd := range map[string][]byte{
		"critical extension 1.2.3.4": edited(addCriticalExtension),
		"basic constraint":           edited(func(c *x509.Certificate) { c.BasicConstraintsValid = false }),
		"lacks keyCertSign":          edited(func(c *x509.Certificate) { c.KeyUsage = x509.KeyUsageCRLSign }),
		"only 512 bits": edited(func(c *x509.Certificate) {
			c.PublicKey = &rsa.PublicKey{N: new(big.Int).Lsh(big.NewInt(1), 511), E: 3}
		}),
		"type of key":           block(ed448),
		"certificate 2 is":      block(der[:100]),
		"openssl x509":          certtest.Block("TRUSTED CERTIFICATE", der),
		"1 of 2 certificates ":  block(der)[:200],
		"1 of 2 certificates a": block(der)[len("-----BEGIN CERTIFICATE-----"):],
		"2 of 3 certificates ":  slices.Concat(bytes.TrimSpace(block(der)), block(der)),
	} {
		bundle := slices.Concat(block(der), odd)
		status, out := checkWithTLS(t, "ca.pem", bundle, "--tls-ca-cert-file ca.pem")
		assert.Zero(t, status, "the other CA still works: %s", out)
		assert.Regexp(t, "warning: ca.pem: .*"+want, out)
	}
}

func TestCheckReviewsEveryFileWithCertificates(t *testing.T) {
	const good = "--tls-ca-cert-file good.pem "
	bundle := slices.Concat(certtest.NewSigner("other").PEM(), []byte("-----BEGIN CERTIFICATE-----\n"))
	for flags, name := range map[string]string{
		"--tls-ca-cert-dir roots": "roots/00000001.0",
		good + "--tls-client-cert-file a.pem --tls-client-key-file server.pem":     "a.pem",
		good + "--s3-ca-cert-file a.pem":                                           "a.pem",
		good + "--origin a:* rediss://CLOSED?cacert=a.pem":                         "a.pem",
		good + "--origin a:* postgres://u@CLOSED/d?sslrootcert=a.pem table things": "a.pem",
		good + "--origin a:* mysql://u@CLOSED/d?sslrootcert=a.pem table things":    "a.pem",
	} {
		_, out := checkWithTLS(t, name, bundle, flags)
		assert.Contains(t, out, "warning: "+name+": 1 of 2 certificates are skipped", flags)
	}
}

func TestCheckFailsIfNoCACanVerifyAClient(t *testing.T) {
	for _, edit := range []func(*x509.Certificate){
		addCriticalExtension, func(c *x509.Certificate) { c.NotAfter = time.Now().Add(-time.Hour) },
		func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth} },
	} {
		ca := certtest.Block("CERTIFICATE", oddAuthority(edit))
		status, out := checkWithTLS(t, "ca.pem", ca, "--tls-ca-cert-file ca.pem")
		assert.Equal(t, exitUsage, status)
		assert.Contains(t, out, "every client would be rejected")
		status, out = checkWithTLS(t, "ca.pem", ca, "--tls-ca-cert-file ca.pem --tls-auth-clients no")
		assert.Zero(t, status, out)
	}
}

func TestCheckFailsIfTheKeyCannotSignAHandshake(t *testing.T) {
	t.Setenv("GODEBUG", "rsa1024min=0") // only to generate the key
	short := certtest.Must(rsa.GenerateKey(rand.Reader, 768))
	t.Setenv("GODEBUG", "")
	for want, key := range map[string]crypto.Signer{
		"only 768 bits": short, "P-224": certtest.Must(ecdsa.GenerateKey(elliptic.P224(), rand.Reader)),
	} {
		cert := oddAuthority(func(c *x509.Certificate) { c.PublicKey = key.Public() })
		pair := slices.Concat(certtest.Block("CERTIFICATE", cert),
			certtest.Block("PRIVATE KEY", certtest.Must(x509.MarshalPKCS8PrivateKey(key))))
		status, out := checkWithTLS(t, "server.pem", pair, "--tls-ca-cert-file good.pem")
		assert.Equal(t, exitUsage, status, out)
		assert.Regexp(t, "server.pem: .*"+want, out)
	}
}

func TestACAMayHaveANegativeSerialNumber(t *testing.T) {
	der := oddAuthority(func(*x509.Certificate) {})
	der = bytes.Replace(der, []byte("\x7e\xad\xbe\xef"), []byte("\xde\xad\xbe\xef"), 1)
	status, out := checkWithTLS(t, "ca.pem", certtest.Block("CERTIFICATE", der), "--tls-ca-cert-file ca.pem")
	assert.Zero(t, status, out)
	assert.Contains(t, out, `changed in 2.0.0: the CA "CN=odd" is trusted`)
	assert.NotContains(t, out, "warning: ca.pem")
}

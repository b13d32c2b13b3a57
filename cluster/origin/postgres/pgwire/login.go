package pgwire

import (
	"cmp"
	"crypto/md5"
	"crypto/sha256"
	"crypto/sha512"
	"crypto/x509"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"duva/config/pgurl"
	"duva/persist/binreader"
)

const (
	protocolVersion = 3 << 16
	cancelCode      = 1234<<16 | 5678
	tlsCode         = 1234<<16 | 5679
)

// AppendTLSRequest appends the question whether the server speaks TLS. It answers with the byte S for yes or N for no.
func AppendTLSRequest(out []byte) []byte { return appendInt32(appendInt32(out, 8), tlsCode) }

// Login opens a session. It ends when the server is ready for the first statement.
type Login struct {
	Target   *pgurl.Target
	Password string

	// Nonce is 24 random bytes, for SCRAM.
	Nonce []byte

	// Binding is the result of CertificateHash for the server's certificate. SCRAM then proves to the server that nobody
	// intercepts the connection. nil means that there is no TLS, or no hash.
	Binding []byte

	Replication bool // the session is for logical replication

	Accepted bool // the server has accepted the user

	scram  *scram
	method string // of the authentication, as in pgurl.Target.Accepts; "": the server has asked for none
	bound  bool   // SCRAM uses the Binding
	key    []byte // process id and secret, for a request to cancel a statement
}

// Begin implements Talk.
func (l *Login) Begin(out []byte) []byte {
	at := len(out)
	out = appendInt32(append(out, 0, 0, 0, 0), protocolVersion)
	for _, p := range [][2]string{
		{"user", l.Target.User}, {"database", l.Target.Database}, {"client_encoding", cmp.Or(l.Target.Encoding, "UTF8")},
		{"application_name", l.Target.Application}, {"options", l.Target.Options},
		{"timezone", l.Target.TimeZone}, {"datestyle", l.Target.DateStyle},
	} {
		if p[1] != "" {
			out = appendText(appendText(out, p[0]), p[1])
		}
	}
	if l.Replication {
		out = appendText(appendText(out, "replication"), "database")
	}
	out = append(out, 0)
	binary.BigEndian.PutUint32(out[at:], uint32(len(out)-at))
	return out
}

// Receive implements Talk.
func (l *Login) Receive(kind byte, body, out []byte) ([]byte, bool, error) {
	switch kind {
	case kindAuthentication:
		out, err := l.authenticate(body, out)
		return out, false, err
	case kindBackendKey:
		if len(body) > 256 {
			return out, false, errors.New("the server sent a key of more than 256 bytes")
		}
		l.key = slices.Clone(body)
	case kindNegotiate: // the server knows a lower minor version, and we need none
	case kindReady:
		return out, true, nil
	case kindError:
		return out, false, parseError(body)
	default:
		return out, false, unexpected(kind)
	}
	return out, false, nil
}

// Kinds of authentication.
const (
	authOK           = 0
	authCleartext    = 3
	authMD5          = 5
	authSASL         = 10
	authSASLContinue = 11
	authSASLFinal    = 12
)

func (l *Login) authenticate(body, out []byte) ([]byte, error) {
	f := fields{binreader.At(body)}
	method := f.int32()
	if f.Bad {
		return out, f.err(kindAuthentication)
	}
	if err := l.allow(method); err != nil {
		return out, err
	}
	if l.Password == "" && method != authOK {
		return out, ErrNoPassword
	}
	switch method {
	case authOK:
		if l.scram != nil && !l.scram.proved {
			return out, errors.New("the server did not prove that it knows the password")
		}
		l.Accepted = true
		return out, nil
	case authCleartext:
		return l.appendPassword(out, l.Password), nil
	case authMD5:
		salt := f.Take(4)
		if f.Bad {
			return out, f.err(kindAuthentication)
		}
		return l.appendPassword(out, "md5"+md5Text(md5Text(l.Password+l.Target.User)+string(salt))), nil
	case authSASL:
		return l.beginSCRAM(&f, out)
	case authSASLContinue, authSASLFinal:
		if l.scram == nil {
			return out, errors.New("the server continued an authentication that had not begun")
		}
		if method == authSASLFinal {
			return out, l.scram.check(string(f.Rest))
		}
		answer, err := l.scram.answer(string(f.Rest))
		return l.appendPassword(out, answer), err
	}
	return out, fmt.Errorf("the server wants the authentication method %d (GSSAPI or SSPI); want password, md5 or scram-sha-256", method)
}

// ErrNoPassword is the error of a Login without a password if the server wants one.
var ErrNoPassword = errors.New("the server asks for a password, but neither the URL nor PGPASSWORD nor the password file has one")

var errUnbound = errors.New("channel_binding=require needs TLS and the authentication SCRAM-SHA-256-PLUS, which the server does not offer")

// methodNames has the names of the kinds of authentication in the parameter require_auth.
var methodNames = map[int32]string{authCleartext: "password", authMD5: "md5", authSASL: "scram-sha-256"}

// allow returns an error if the settings forbid the next step of the authentication. The server has not received a password then.
func (l *Login) allow(step int32) error {
	if name, ok := methodNames[step]; ok {
		l.method = name
	} else if step != authOK {
		return nil
	}
	if method := cmp.Or(l.method, "none"); !l.Target.Accepts(method) {
		return fmt.Errorf("the server wants the authentication %s, which require_auth does not allow", method)
	}
	if l.Target.Binding == "require" && step != authSASL && (step != authOK || !l.bound) {
		return errUnbound
	}
	return nil
}

// Explain adds the probable cause to an error of the login if the server's message does not name it.
func (l *Login) Explain(err error) error {
	const wrongPassword = "28P01"
	e, ok := err.(*Error)
	if !ok || e.Code != wrongPassword || l.scram == nil || utf8.RuneCountInString(l.Password) == len(l.Password) {
		return err
	}
	return fmt.Errorf("%w; the password has characters outside ASCII, which Duva does not normalize with SASLprep as psql does: "+
		"write it in the Unicode form NFKC, without special spaces and invisible characters", err)
}

// appendPassword appends a message with the next step of the authentication.
func (l *Login) appendPassword(out []byte, text string) []byte {
	at := len(out)
	out = append(begin(out, 'p'), text...)
	if l.scram == nil {
		out = append(out, 0)
	}
	return end(out, at)
}

func (l *Login) beginSCRAM(f *fields, out []byte) ([]byte, error) {
	var offered []string
	for name := f.text(); name != ""; name = f.text() {
		offered = append(offered, name)
	}
	const plain, plus = "SCRAM-SHA-256", "SCRAM-SHA-256-PLUS"
	l.scram = &scram{password: l.Password, nonce: hex.EncodeToString(l.Nonce)}
	name := plain
	able := l.Binding != nil && l.Target.Binding != "disable"
	switch {
	case able && slices.Contains(offered, plus):
		name, l.scram.header, l.scram.binding, l.bound = plus, "p=tls-server-end-point,,", l.Binding, true
	case l.Target.Binding == "require":
		return out, errUnbound
	case !slices.Contains(offered, plain):
		return out, fmt.Errorf("the server wants the authentication %s; want %s", oneLine(strings.Join(offered, ", ")), plain)
	case able:
		l.scram.header = "y,,"
	default:
		l.scram.header = "n,,"
	}
	at, first := len(out), l.scram.first()
	out = appendText(begin(out, 'p'), name)
	return end(append(appendInt32(out, len(first)), first...), at), nil
}

// Cancel returns the message that cancels the session's statement. It is sent on a connection of its own. nil means that
// the server does not support this.
func (l *Login) Cancel() []byte {
	if l.key == nil {
		return nil
	}
	return append(appendInt32(appendInt32(nil, 8+len(l.key)), cancelCode), l.key...)
}

func md5Text(text string) string {
	sum := md5.Sum([]byte(text))
	return hex.EncodeToString(sum[:])
}

// CertificateHash returns the hash of a server's certificate for SCRAM, by RFC 5929, section 4.1. It is nil if the RFC
// defines none for the certificate's signature.
func CertificateHash(c *x509.Certificate) []byte {
	switch c.SignatureAlgorithm {
	case x509.MD5WithRSA, x509.SHA1WithRSA, x509.ECDSAWithSHA1, x509.SHA256WithRSA, x509.ECDSAWithSHA256, x509.SHA256WithRSAPSS:
		sum := sha256.Sum256(c.Raw)
		return sum[:]
	case x509.SHA384WithRSA, x509.ECDSAWithSHA384, x509.SHA384WithRSAPSS:
		sum := sha512.Sum384(c.Raw)
		return sum[:]
	case x509.SHA512WithRSA, x509.ECDSAWithSHA512, x509.SHA512WithRSAPSS:
		sum := sha512.Sum512(c.Raw)
		return sum[:]
	}
	return nil
}

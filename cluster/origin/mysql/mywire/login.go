package mywire

import (
	"crypto/rsa"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/x509"
	"encoding/binary"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"slices"

	"duva/persist/binreader"
)

// Capability flags for the handshake.
const (
	foundRows        = 1 << 1 // UPDATE reports the rows matched, rather than the rows changed
	withDatabase     = 1 << 3
	protocol41       = 1 << 9
	withTLS          = 1 << 11
	transactions     = 1 << 13
	secureConnection = 1 << 15
	pluginAuth       = 1 << 19

	extendedMetadata = 1 << 3 // MariaDB only: column definitions say whether a column is JSON
)

const (
	nativePlugin = "mysql_native_password"
	sha2Plugin   = "caching_sha2_password"
	nonceBytes   = 20
	utf8mb4      = 45 // collation ID
)

// Greeting is the server's initial handshake packet.
type Greeting struct {
	Version string
	ID      uint64 // connection ID, for KILL
	TLS     bool   // the server offers TLS

	extensions uint32 // MariaDB capabilities that both sides support
	plugin     string
	nonce      []byte
}

// ParseGreeting decodes the server's first packet.
func ParseGreeting(payload []byte) (g Greeting, err error) {
	if err := ParseError(payload); err != nil {
		return g, err
	}
	f := fields{binreader.At(payload)}
	protocol := f.Little(1)
	g.Version, g.ID = f.name(), f.Little(4)
	first := f.Take(8)
	f.Take(1)
	g.TLS = f.Little(2)&withTLS != 0
	f.Take(12) // collation, status, more capabilities, nonce length and filler
	g.extensions = uint32(f.Little(4)) & extendedMetadata
	g.nonce = slices.Concat(first, f.Take(nonceBytes-8))
	f.Take(1)
	if g.plugin = f.name(); g.plugin != sha2Plugin {
		g.plugin = nativePlugin // the server requests a switch if the user needs another plugin
	}
	if protocol != 10 {
		return g, errMalformed
	}
	return g, f.err()
}

// Login performs the client's side of authentication.
type Login struct {
	Greeting                 Greeting
	User, Password, Database string

	TLS      bool
	Private  bool      // the connection is confidential, so the password may be sent as is
	TrustKey bool      // if not Private, the password may be encrypted with the server's public key
	Random   io.Reader // randomness for that encryption

	awaitsKey bool
}

// Header returns the first part of Response. Sent on its own, it requests TLS.
func (l *Login) Header() []byte {
	capabilities := uint32(foundRows | withDatabase | protocol41 | transactions | secureConnection | pluginAuth)
	if l.TLS {
		capabilities |= withTLS
	}
	header := make([]byte, 32)
	binary.LittleEndian.PutUint32(header, capabilities)
	binary.LittleEndian.PutUint32(header[4:], MaxPacketBytes)
	header[8] = utf8mb4
	binary.LittleEndian.PutUint32(header[28:], l.Greeting.extensions)
	return header
}

// Response returns the handshake response packet.
func (l *Login) Response() []byte {
	out := appendText(append(l.Header(), l.User+"\x00"...), l.proof())
	return append(out, l.Database+"\x00"+l.Greeting.plugin+"\x00"...)
}

// Receive handles the server's next packet. The caller must send answer unless it is nil.
func (l *Login) Receive(payload []byte) (answer []byte, done bool, err error) {
	if err := ParseError(payload); err != nil {
		return nil, false, err
	}
	switch payload[0] {
	case markOK:
		return nil, true, nil
	case markEnd:
		answer, err = l.switchPlugin(fields{binreader.At(payload[1:])})
	case markMore:
		answer, err = l.continueSHA2(payload[1:])
	default:
		err = errMalformed
	}
	return answer, false, err
}

func (l *Login) switchPlugin(f fields) ([]byte, error) {
	g := &l.Greeting
	if g.plugin = f.name(); g.plugin != nativePlugin && g.plugin != sha2Plugin {
		return nil, fmt.Errorf("the server wants the login method %.40q; check the name of the user, "+
			"or give it %s or %s with ALTER USER", g.plugin, sha2Plugin, nativePlugin)
	}
	g.nonce = slices.Clone(f.Take(nonceBytes))
	return l.proof(), f.err()
}

// continueSHA2 sends the password if the server has not cached its hash, as after a restart.
func (l *Login) continueSHA2(data []byte) ([]byte, error) {
	const sendKey, cached, notCached = "\x02", "\x03", "\x04"
	password := []byte(l.Password + "\x00")
	switch {
	case l.awaitsKey:
		return l.encrypt(password, data)
	case string(data) == cached:
		return nil, nil
	case string(data) != notCached:
		return nil, errMalformed
	case l.Private:
		return password, nil
	case l.TrustKey:
		l.awaitsKey = true
		return []byte(sendKey), nil
	}
	return nil, errors.New("the server wants the password, but has no TLS; enable TLS there, " +
		"or add sslmode=disable to the URL if the network is safe")
}

func (l *Login) encrypt(password, key []byte) ([]byte, error) {
	block, _ := pem.Decode(key)
	if block == nil {
		return nil, errMalformed
	}
	parsed, err := x509.ParsePKIXPublicKey(block.Bytes)
	public, ok := parsed.(*rsa.PublicKey)
	if err != nil || !ok {
		return nil, errMalformed
	}
	return rsa.EncryptOAEP(sha1.New(), l.Random, public, mask(password, l.Greeting.nonce), nil)
}

// proof returns the password, scrambled with the server's nonce.
func (l *Login) proof() []byte {
	switch {
	case l.Password == "":
		return []byte{}
	case l.Greeting.plugin == nativePlugin:
		once := sha1.Sum([]byte(l.Password))
		twice := sha1.Sum(once[:])
		salted := sha1.Sum(slices.Concat(l.Greeting.nonce, twice[:]))
		return mask(once[:], salted[:])
	}
	once := sha256.Sum256([]byte(l.Password))
	twice := sha256.Sum256(once[:])
	salted := sha256.Sum256(slices.Concat(twice[:], l.Greeting.nonce))
	return mask(once[:], salted[:])
}

// mask XORs data in place with a repeating key.
func mask(data, key []byte) []byte {
	for i := range data {
		data[i] ^= key[i%len(key)]
	}
	return data
}

package pgwire

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// scram is the client's side of SCRAM-SHA-256, RFC 5802 and 7677. A password with characters outside ASCII is
// used as it is, without the normalization of RFC 4013.
type scram struct {
	user     string // "": PostgreSQL ignores it
	password string
	nonce    string
	header   string // whether the authentication is bound to the TLS connection
	binding  []byte

	signature []byte // the proof that the server has to send
	proved    bool
}

// maxIterations bounds the work that a server can demand. PostgreSQL's default is 4096.
const maxIterations = 1_000_000

func (s *scram) bare() string { return "n=" + s.user + ",r=" + s.nonce }

func (s *scram) first() string { return s.header + s.bare() }

// answer returns the client's proof for the server's first message: r=<nonce>,s=<salt>,i=<iterations>.
func (s *scram) answer(message string) (string, error) {
	parts := strings.SplitN(message, ",", 4)
	if len(parts) < 3 || !strings.HasPrefix(parts[0], "r="+s.nonce) || len(parts[0]) == len("r="+s.nonce) {
		return "", errors.New("the server sent a wrong challenge for SCRAM")
	}
	salt, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(parts[1], "s="))
	iterations, err2 := strconv.Atoi(strings.TrimPrefix(parts[2], "i="))
	if err != nil || err2 != nil || iterations < 1 || iterations > maxIterations {
		return "", fmt.Errorf("the server sent a wrong challenge for SCRAM; want a salt, and 1 to %d iterations", maxIterations)
	}
	salted, err := pbkdf2.Key(sha256.New, s.password, salt, iterations, sha256.Size)
	if err != nil {
		return "", err
	}
	final := "c=" + base64.StdEncoding.EncodeToString(append([]byte(s.header), s.binding...)) + "," + parts[0]
	transcript := s.bare() + "," + message + "," + final
	s.signature = sign(sign(salted, "Server Key"), transcript)
	clientKey := sign(salted, "Client Key")
	stored := sha256.Sum256(clientKey)
	proof := sign(stored[:], transcript)
	subtle.XORBytes(proof, proof, clientKey)
	return final + ",p=" + base64.StdEncoding.EncodeToString(proof), nil
}

// check checks the server's proof: v=<signature>.
func (s *scram) check(message string) error {
	signature, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(message, "v="))
	if err != nil || s.signature == nil || !hmac.Equal(signature, s.signature) {
		return errors.New("the server did not prove that it knows the password")
	}
	s.proved = true
	return nil
}

func sign(key []byte, text string) []byte {
	h := hmac.New(sha256.New, key)
	h.Write([]byte(text))
	return h.Sum(nil)
}

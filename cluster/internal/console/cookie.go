package console

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"net"
	"net/http"
	"time"

	"duva/config"
)

const (
	loginTime  = 12 * time.Hour   // a user who has logged in must do so again after this time
	unlockTime = 10 * time.Minute // from an unlock until the page is read-only again

	maxCredentials = 2000 // bytes of a name and a password together; browsers drop cookies of more than 4096 bytes
)

// cookie is the content by which a browser stays logged in. The server stores no sessions: each request authenticates
// again with the name and the password. So a new password or the deletion of the user also ends the login.
type cookie struct {
	User, Password string // both empty: the server asks for no password
	Until          int64  // Unix time in seconds
	WritesUntil    int64  // Unix time until which commands may change something
}

// cookieCipher encrypts cookies. All nodes with the same secret can read them.
type cookieCipher struct{ aead cipher.AEAD }

// newCookieCipher derives the key from the secret of the cluster. Without one, the key is random, so only this run of the server can read
// its cookies.
func newCookieCipher(secret []byte) cookieCipher {
	if secret = config.SecretIn(secret); len(secret) == 0 {
		secret = make([]byte, 32)
		_, _ = rand.Read(secret) // it never fails
	}
	key := must(hkdf.Key(sha256.New, secret, nil, "duva: cookies of the console", 32))
	return cookieCipher{must(cipher.NewGCMWithRandomNonce(must(aes.NewCipher(key))))}
}

// must returns the result of a call that cannot fail.
func must[T any](v T, err error) T {
	if err != nil {
		panic("admin: " + err.Error())
	}
	return v
}

// set sets the cookie.
func (s cookieCipher) set(w http.ResponseWriter, r *http.Request, p cookie) {
	text := must(json.Marshal(p))
	c := httpCookie(r)
	c.Value = base64.RawURLEncoding.EncodeToString(s.aead.Seal(nil, nil, text, nil))
	c.MaxAge = int(p.Until - time.Now().Unix())
	http.SetCookie(w, c)
}

// read returns the content of the request's cookie. ok is false if there is none, or if it is not valid any more.
func (s cookieCipher) read(r *http.Request) (p cookie, ok bool) {
	c, err := r.Cookie(cookieName(r))
	if err != nil {
		return p, false
	}
	sealed, err := base64.RawURLEncoding.DecodeString(c.Value)
	if err != nil {
		return p, false
	}
	text, err := s.aead.Open(nil, nil, sealed, nil)
	if err != nil || json.Unmarshal(text, &p) != nil || time.Now().Unix() >= p.Until {
		return cookie{}, false
	}
	return p, true
}

// remove removes the cookie.
func (s cookieCipher) remove(w http.ResponseWriter, r *http.Request) {
	c := httpCookie(r)
	c.MaxAge = -1
	http.SetCookie(w, c)
}

// httpCookie returns the attributes of the cookie.
func httpCookie(r *http.Request) *http.Cookie {
	return &http.Cookie{Name: cookieName(r), Path: "/", HttpOnly: true, SameSite: http.SameSiteStrictMode, Secure: r.TLS != nil}
}

// cookieName returns a name with the port, because browsers send the same cookies to all ports of a host.
func cookieName(r *http.Request) string {
	_, port, _ := net.SplitHostPort(r.Host)
	return "duva" + port
}

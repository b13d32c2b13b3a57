package console

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	mathrand "math/rand/v2"
	"net"
	"net/http"
	"time"

	"duva/config"
)

const (
	loginTime  = 12 * time.Hour   // how long a login lasts
	unlockTime = 10 * time.Minute // how long the page allows changes after an unlock

	maxCredentials = 2000 // combined bytes of user name and password; browsers drop cookies over 4096 bytes
)

// cookie is the content of the cookie that keeps a browser logged in. The server stores only logouts: every request
// authenticates again with the user name and password. Changing the password or deleting the user therefore ends the
// login.
type cookie struct {
	login
	User, Password string // both empty if the browser has not logged in
	WritesUntil    int64  // Unix time until which changes are allowed
}

// newLogin returns a login that begins now.
func (h *Handler) newLogin() login {
	return login{Until: h.now().Add(loginTime).Unix(), ID: mathrand.Uint64()}
}

// cookieOf returns the contents of the request's cookie. ok is false if there is none, if it is invalid or expired, or
// if the user has logged out.
func (h *Handler) cookieOf(r *http.Request) (p cookie, ok bool) {
	if p, ok = h.cookies.read(r); !ok || h.now().Unix() >= p.Until || h.hasEnded(p.login) {
		return cookie{}, false
	}
	return p, true
}

// cookieCipher encrypts cookies. All nodes with the same secret can read them.
type cookieCipher struct{ aead cipher.AEAD }

// newCookieCipher derives the key from the cluster secret. Without a secret the key is random, so cookies are valid
// only on this server and until it restarts.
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

// set encrypts p and sends it to the browser.
func (s cookieCipher) set(w http.ResponseWriter, r *http.Request, p cookie, now time.Time) {
	text := must(json.Marshal(p))
	c := httpCookie(r)
	c.Value = base64.RawURLEncoding.EncodeToString(s.aead.Seal(nil, nil, text, nil))
	c.MaxAge = int(p.Until - now.Unix())
	http.SetCookie(w, c)
}

// read returns the contents of the request's cookie. ok is false if there is none, or if it is invalid.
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
	if err != nil || json.Unmarshal(text, &p) != nil {
		return cookie{}, false
	}
	return p, true
}

// remove tells the browser to delete the cookie.
func (s cookieCipher) remove(w http.ResponseWriter, r *http.Request) {
	c := httpCookie(r)
	c.MaxAge = -1
	http.SetCookie(w, c)
}

// httpCookie returns the cookie with its attributes set, but no value.
func httpCookie(r *http.Request) *http.Cookie {
	return &http.Cookie{
		Name: cookieName(r), Path: "/", HttpOnly: true, SameSite: http.SameSiteStrictMode, Secure: r.TLS != nil,
	}
}

// cookieName returns a name that includes the port, because browsers send the same cookies to all of a host's ports.
func cookieName(r *http.Request) string {
	_, port, _ := net.SplitHostPort(r.Host)
	return "duva" + port
}

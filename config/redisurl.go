package config

import (
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// RedisURL is a Redis URL whose parameters have been checked. Each client library has its own parameters, and ignoring
// the wrong one would use another server, database or user, or send a password in plaintext.
type RedisURL struct {
	Text    string   // with the scheme redis or rediss, and the database in its path
	Ignored []string // the parameters that have no effect

	movedDatabase, movedTLS bool // a parameter has changed the database or the scheme
}

// These patterns match parameter names in lowercase, without punctuation.
var (
	// tuningParameter only tunes the application's connection pool or library.
	tuningParameter = regexp.MustCompile(`timeout|pool|retry|retries|backoff|keepalive|idle|lifetime|interval|buffer|` +
		`^(max(active)?conn\w*|protocol|(client|connection)?name|lib(rary)?(name|version)|decoderesponses|charset|` +
		`encoding(errors)?|family|abortconnect|allowadmin|lazyconnect|enable(readycheck|offlinequeue))$`)

	// verifyParameter can only relax the verification of the server's certificate, so it is safe to ignore.
	verifyParameter = regexp.MustCompile(`^(sslcertreqs|sslcheckhostname|skipverify|verifypeer|rejectunauthorized)$`)
)

var punctuation = strings.NewReplacer("_", "", "-", "", ".", "")

// ParseRedisURL applies the parameters db, database, ssl and tls to the path and scheme of a URL. It rejects any other
// parameter unless Duva supports it or can safely ignore it. It returns text unchanged if it is not a Redis URL.
func ParseRedisURL(text string) (RedisURL, error) {
	r := RedisURL{Text: text}
	u, err := url.Parse(text)
	if err != nil || !slices.Contains([]string{"redis", "rediss", "valkey", "valkeys"}, u.Scheme) {
		return r, nil
	}
	if strings.HasPrefix(u.Scheme, "valkey") {
		u.Scheme = strings.Replace(u.Scheme, "valkey", "redis", 1)
		r.Text = "redis" + text[len("valkey"):]
	}
	q, err := url.ParseQuery(u.RawQuery)
	if err != nil {
		return r, errors.New("the parameters of the URL are malformed; percent-encode special characters")
	}
	var others []string
	for pair := range strings.SplitSeq(u.RawQuery, "&") {
		name, value, _ := strings.Cut(pair, "=")
		switch name = strings.ToLower(name); name {
		case "":
		case "db", "database":
			err = errors.Join(err, r.selectDatabase(u, name, value))
		case "ssl", "tls":
			err = errors.Join(err, r.enableTLS(u, name, value))
		default:
			others = append(others, pair)
		}
	}
	for _, pair := range others {
		if err == nil {
			err = r.checkParameter(pair, u.Scheme == "rediss", q.Get("cert") != "")
		}
	}
	if r.movedDatabase || r.movedTLS {
		u.RawQuery = strings.Join(others, "&")
		r.Text = u.String()
	}
	return r, err
}

func (r *RedisURL) selectDatabase(u *url.URL, name, value string) error {
	number, err := strconv.ParseUint(value, 10, 31)
	inPath := strings.Trim(u.Path, "/")
	switch wanted := strconv.FormatUint(number, 10); {
	case err != nil:
		return fmt.Errorf("the parameter %s of the URL must be a database number", name)
	case inPath == "" && number != 0:
		u.Path, r.movedDatabase = "/"+wanted, true
	case inPath != "" && inPath != wanted:
		return fmt.Errorf("the URL names two databases; remove the parameter %s, and put the right one in the path, "+
			"as in redis://host:6379/1", name)
	}
	return nil
}

// enableTLS handles a parameter that turns TLS on or off. The scheme rediss wins over the latter.
func (r *RedisURL) enableTLS(u *url.URL, name, value string) error {
	switch value = strings.ToLower(value); {
	case slices.Contains([]string{"", "1", "true", "yes", "on"}, value):
		u.Scheme, r.movedTLS = "rediss", r.movedTLS || u.Scheme != "rediss"
	case !slices.Contains([]string{"0", "false", "no", "off"}, value):
		return fmt.Errorf("the parameter %s of the URL must be true or false; for TLS, write rediss://", name)
	}
	return nil
}

// checkParameter checks a name=value pair that selects neither the database nor the scheme.
func (r *RedisURL) checkParameter(pair string, secure, hasCert bool) error {
	name, _, _ := strings.Cut(pair, "=")
	plain := punctuation.Replace(strings.ToLower(name))
	supported := slices.Contains([]string{"cacert", "cert", "key", "insecure"}, name)
	switch {
	case !supported && !parameterName.MatchString(pair):
		name = "(hidden)"
	case !secure && (supported || verifyParameter.MatchString(plain)):
		return fmt.Errorf("the URL has the TLS parameter %s, so it must start with rediss://", name)
	case name == "key" && !hasCert:
		return errors.New("the parameter key of the URL requires cert")
	case supported:
		return nil
	case tuningParameter.MatchString(plain) || verifyParameter.MatchString(plain):
		r.Ignored = append(r.Ignored, name)
		return nil
	}
	return fmt.Errorf("the parameter %s of the URL is not supported; %s", name, redisURLAdvice)
}

const redisURLAdvice = "write redis://user:password@host:port/database, or for TLS rediss:// with cacert, cert and key"

// Warnings returns a warning for each parameter that has no effect.
func (r RedisURL) Warnings() (warnings []string) {
	for _, name := range r.Ignored {
		warnings = append(warnings, fmt.Sprintf(unusedParameter, name, redisURLAdvice))
	}
	return warnings
}

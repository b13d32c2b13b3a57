package pgurl

import (
	"errors"
	"slices"
	"strings"
)

var mysqlParameters = []string{
	"sslmode", "sslrootcert", "sslcrl", "sslcert", "sslkey", "connect_timeout", "user", "password",
}

// ParseMySQL parses a MySQL or MariaDB URL. The format is as for Parse, but with one host, fewer parameters and no
// defaults from the environment. The user and the database are required. A host that starts with a slash is the path of
// a Unix socket.
func ParseMySQL(text string) (*Target, error) {
	scheme, rest, _ := strings.Cut(text, "://")
	place, query, _ := strings.Cut(rest, "?")
	for pair := range strings.SplitSeq(query, "&") {
		if name, _, _ := strings.Cut(pair, "="); pair != "" && !slices.Contains(mysqlParameters, name) {
			return nil, errors.New("want only the parameters " + strings.Join(mysqlParameters, ", ") +
				" in a URL of MySQL; write a ? in a password as %3F")
		}
	}
	t, err := parse("postgres://"+rest, map[string]string{"port": "3306"}, func(string) string { return "" }, "")
	switch _, database, _ := strings.Cut(place, "/"); {
	case err != nil:
		return nil, err
	case !strings.EqualFold(scheme, "mysql") || t.User == "" || len(t.Hosts) != 1 || database == "":
		return nil, errors.New("want a URL with a user, one host and a database, such as mysql://app:password@db/shop")
	case t.TLS == "allow":
		return nil, errors.New("sslmode must be disable, prefer, require, verify-ca or verify-full for MySQL")
	}
	return t, nil
}

package store

import (
	"errors"
	"fmt"
	"os"
	"strings"
)

// credentials holds an access key. token is "" unless the key is temporary.
type credentials struct{ id, secret, token string }

// errNoKey means that s3-credentials-file is not set, and the environment has no access key.
var errNoKey = errors.New("there is no key for S3: set s3-credentials-file, or the variables AWS_ACCESS_KEY_ID and " +
	"AWS_SECRET_ACCESS_KEY, or give the pod or container a role")

// readCredentials reads the key from a file, or from the environment if file is "".
func readCredentials(file string) (credentials, error) {
	value := func(name string) string { return strings.TrimSpace(os.Getenv(name)) }
	missing := errNoKey
	if file != "" {
		text, err := os.ReadFile(file)
		if err != nil {
			return credentials{}, fmt.Errorf("s3-credentials-file: %w", err)
		}
		value = func(name string) string { return profileValue(string(text), name) }
		missing = fmt.Errorf("s3-credentials-file: %s needs the lines aws_access_key_id = ... and "+
			"aws_secret_access_key = ..., below [default] if it has profiles", file)
	}
	c := credentials{value("AWS_ACCESS_KEY_ID"), value("AWS_SECRET_ACCESS_KEY"), value("AWS_SESSION_TOKEN")}
	if c.id == "" || c.secret == "" {
		return credentials{}, missing
	}
	return c, nil
}

// profileValue returns a value from the default profile of an AWS CLI credentials file, or from an environment file.
func profileValue(text, name string) (value string) {
	inDefault := true
	for line := range strings.Lines(strings.TrimPrefix(text, "\ufeff")) {
		line = strings.TrimPrefix(strings.TrimSpace(line), "export ")
		left, right, _ := strings.Cut(line, "=")
		switch {
		case strings.HasPrefix(line, "["):
			inDefault = line == "[default]"
		case inDefault && strings.EqualFold(strings.TrimSpace(left), name):
			value = strings.Trim(right, " \t\"'")
		}
	}
	return value
}

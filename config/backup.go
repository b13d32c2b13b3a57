package config

import (
	"errors"
	"net/url"
	"path"
	"regexp"
	"strings"
	"time"
)

// Backup holds the settings for scheduled backups. A location is a directory, s3://bucket/prefix, or "" for none.
type Backup struct {
	To             string
	Every          time.Duration
	Keep, KeepDays int
	RestoreFrom    string // may end with the name of an RDB file
}

// S3 holds the settings for s3:// locations.
type S3 struct {
	Endpoint        string
	Region          string
	CredentialsFile string // "" uses the environment or an IAM role
	CACertFile      string // "" uses the system's CAs
	SSE             string // the server-side encryption to request; "" leaves it to the bucket
	SSEKMSKeyID     string // "" selects the AWS managed key
}

var (
	schemePattern = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9+]+:`) // a single letter would be a Windows drive
	bucketPattern = regexp.MustCompile(`^s3://(\w[\w.-]*)((?:/[^?[:cntrl:]]*)?)$`)
	regionPattern = regexp.MustCompile(`^[\w.-]+$`)
	kmsKeyPattern = regexp.MustCompile(`^[[:graph:]]*$`) // it is sent in an HTTP header

	errLocation = errors.New("expected a directory or s3://bucket/prefix; put the service's URL in " +
		"s3-endpoint, and the access key in s3-credentials-file")
	errEndpoint = errors.New("an S3 bucket requires s3-endpoint; set it to a URL with no user or path, such as " +
		"https://s3.eu-west-1.amazonaws.com")
)

// Locate returns the URL of a location's bucket, or nil if the location is a directory. The prefix is "" or ends with a
// slash.
func (s S3) Locate(location string) (bucket *url.URL, prefix string, err error) {
	if !schemePattern.MatchString(location) {
		return nil, "", nil
	}
	parts := bucketPattern.FindStringSubmatch(location)
	if parts == nil {
		return nil, "", errLocation
	}
	const placeholder = "{bucket}"
	text := strings.TrimSuffix(strings.Replace(s.Endpoint, placeholder, parts[1], 1), "/")
	bucket, err = url.Parse(text)
	if err != nil || bucket.Hostname() == "" || text != "https://"+bucket.Host && text != "http://"+bucket.Host {
		return nil, "", errEndpoint
	}
	if !strings.Contains(s.Endpoint, placeholder) {
		bucket.Path = "/" + parts[1]
	}
	return bucket, strings.TrimLeft(path.Clean("/"+parts[2])+"/", "/"), nil
}

// backupFaults validates the backup settings.
func (c *Config) backupFaults() (all []Fault) {
	add := func(setting, value, problem string) {
		if strings.ContainsAny(value, "@?") {
			value = "(hidden)" // it may contain credentials
		}
		all = append(all, Fault{Setting: setting, Value: value, Problem: problem})
	}
	for _, s := range [][2]string{{"backup-to", c.Backup.To}, {"restore-from", c.Backup.RestoreFrom}} {
		_, _, err := c.S3.Locate(s[1])
		if err != nil {
			add(s[0], s[1], err.Error())
		}
	}
	if strings.HasSuffix(c.Backup.To, ".rdb") {
		add("backup-to", c.Backup.To,
			"expected a directory or an S3 prefix, not a file, because Duva names each backup itself")
	}
	if !regionPattern.MatchString(c.S3.Region) {
		add("s3-region", c.S3.Region, "expected a region such as eu-west-1")
	}
	usesKMS := c.S3.SSE == "aws:kms" || c.S3.SSE == "aws:kms:dsse"
	if c.S3.SSE != "" && c.S3.SSE != "AES256" && !usesKMS {
		add("s3-sse", c.S3.SSE, "expected AES256, aws:kms or aws:kms:dsse")
	}
	switch id := c.S3.SSEKMSKeyID; {
	case id != "" && !usesKMS:
		add("s3-sse-kms-key-id", id, "a KMS key requires s3-sse; set that to aws:kms or aws:kms:dsse")
	case !kmsKeyPattern.MatchString(id):
		add("s3-sse-kms-key-id", id, "expected a key ID, ARN or alias, in ASCII and without spaces")
	}
	if c.Backup.RestoreFrom != "" && c.InMemory() {
		add("restore-from", c.Backup.RestoreFrom,
			"nodes with storage memory load no file: send the backup to /api/restore")
	}
	return all
}

package findings

import (
	"fmt"
	"strings"
	"time"
)

// Deployment describes what the server would find if it restarted.
type Deployment struct {
	PasswordChanged bool // the requirepass file has changed, and an earlier password still works
	SecretChanged   bool // likewise for cluster-secret-file
	Restores        bool // restore-from is set, or its file may still be in the directory
	PasswordIgnored bool // the default user does not accept the password in the requirepass file
	PasswordLost    bool // the default user would not accept that password after a restart

	StartFault  error  // why startup would reject the settings, secrets or users
	TLSFault    error  // why the server rejects its changed TLS files
	UnsavedUser string // a user that a restart would add, delete or change, if any
}

// fileUnusable has a delay, because a certificate and its key are replaced one after the other.
var fileUnusable = rule{id: "file-unusable", severity: Warning, after: 10 * time.Second,
	when:   "a configuration, ACL, secret or certificate file has been unusable for 10 s",
	advice: "Fix the file before you restart the server.",
	find: func(f *Facts, found func(string, string)) {
		if err := f.Deployment.StartFault; err != nil {
			first, _, _ := strings.Cut(err.Error(), "\n")
			found("settings", "This server would fail to restart: "+first+".")
		}
		if err := f.Deployment.TLSFault; err != nil {
			found("tls", "This server is still using its old certificate and CAs, but only until it restarts: "+
				err.Error()+".")
		}
	}}

var usersUnsaved = rule{id: "users-unsaved", severity: Warning, after: time.Minute,
	when: "the ACL users have differed from the configuration file or aclfile for a minute",
	advice: "Save the users with CONFIG REWRITE or ACL SAVE. To use the ones in the file instead, run ACL LOAD or " +
		"restart the server.",
	find: func(f *Facts, found func(string, string)) {
		if name := f.Deployment.UnsavedUser; name != "" {
			found("", fmt.Sprintf("A restart would add, delete or change the user %.100q.", name))
		}
	}}

func findChangedSecrets(f *Facts, found func(string, string)) {
	const both = " has changed. This server accepts the new one, and also accepts earlier ones until it restarts."
	if f.Deployment.PasswordChanged {
		found("requirepass", "The password in requirepass-file or DUVA_REQUIREPASS_FILE"+both)
	}
	if f.Deployment.SecretChanged {
		found("cluster-secret-file", "The secret in cluster-secret-file"+both)
	}
}

var passwordIgnored = rule{id: "password-ignored", severity: Warning, after: 10 * time.Second,
	when: "for 10 s, the default user has not accepted the password in requirepass-file, or would not after a restart",
	advice: "Run ACL SETUSER default >new to add the new password, and ACL SETUSER default <old once no client uses " +
		"the old one. On a standalone server, follow with CONFIG REWRITE or ACL SAVE. Alternatively, revert the file.",
	find: func(f *Facts, found func(string, string)) {
		if f.Deployment.PasswordIgnored {
			found("", "The password in requirepass-file does not work, because the default user has a different "+
				"password.")
		} else if f.Deployment.PasswordLost {
			found("", "The password in requirepass-file will not work after a restart, because the default user was "+
				"saved with a different password.")
		}
	}}

func findRepeatedRestore(f *Facts, found func(string, string)) {
	if f.Deployment.Restores && f.Cluster == nil && !f.Stores {
		found("", "This server has no persistence, so each restart loads a backup and brings back keys that have "+
			"since been deleted.")
	}
}

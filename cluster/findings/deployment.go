package findings

import (
	"fmt"
	"strings"
	"time"
)

// Deployment describes what the server would find if it restarted.
type Deployment struct {
	PasswordChanged bool // the requirepass file has a new password, and the old one still works
	SecretChanged   bool // likewise for cluster-secret-file
	Restores        bool // restore-from is set, or its file may still be in the directory
	PasswordIgnored bool // the default user does not accept the password in the requirepass file
	PasswordLost    bool // the default user would not accept that password after a restart

	StartFault  error  // why startup would reject the settings, secrets or users
	TLSFault    error  // why the server rejects its changed TLS files
	UnsavedUser string // a user that a restart would add, delete or change, if any

	IgnoredUsers string // quoted names of the users that differ between the configuration and the cluster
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

// usersIgnored waits a minute, so that an operator has time to edit the files on all nodes. Right after startup it
// fires immediately, because the restart was probably meant to apply those files.
var usersIgnored = rule{id: "users-ignored", severity: Warning, after: time.Minute,
	certain: func(f *Facts) bool { return f.Now < time.Minute },
	when: "a user that this node's configuration defines, or used to define, has differed from the cluster's since " +
		"startup or for a minute",
	advice: "To apply one user, run ACL SETUSER with its name, reset and its rules, or ACL DELUSER if you deleted its " +
		"line. For requirepass, run ACL SETUSER default resetpass >password. ACL LOAD applies the whole aclfile, but " +
		"deletes every user that is not in the file, including those created with ACL SETUSER. To keep the cluster's " +
		"version instead, edit the configuration to match ACL LIST, or run ACL SAVE on each node. To keep a user " +
		"whose line you deleted, delete the file had-users in dir.",
	find: func(f *Facts, found func(string, string)) {
		if names := f.Deployment.IgnoredUsers; names != "" {
			found("", "The cluster stores its own users and passwords, so even a restart does not apply this node's "+
				"configuration or aclfile. These users differ: "+names+".")
		}
	}}

func findChangedSecrets(f *Facts, found func(string, string)) {
	const both = " has changed. This server accepts the new one, and also accepts the old one until it restarts."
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

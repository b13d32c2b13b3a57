package findings

import (
	"fmt"
	"strings"
	"time"
)

// Deployment describes what the next start of the server would find.
type Deployment struct {
	PasswordChanged bool // the file of requirepass has another password, and the old one still works
	SecretChanged   bool // likewise for cluster-secret-file
	Restores        bool // restore-from is set, or the directory may still have its file
	PasswordIgnored bool // the user default does not accept the password in the file of requirepass
	PasswordLost    bool // it would not accept that password after a restart

	StartFault  error  // the reason why a start would refuse the settings, the secrets or the users
	TLSFault    error  // the reason why the server refuses its changed TLS files
	UnsavedUser string // a user that a restart would add, delete or change; "": there is none

	IgnoredUsers string // the users that differ between the settings and the cluster, each in quotes; "": none do
}

// fileUnusable waits, because a certificate and its key are replaced one after the other.
var fileUnusable = rule{id: "file-unusable", severity: Warning, after: 10 * time.Second,
	when:   "for 10 s, a file with settings, users, a secret or a certificate has been unusable",
	advice: "Correct the file before you restart the server.",
	find: func(f *Facts, found func(string, string)) {
		if err := f.Deployment.StartFault; err != nil {
			first, _, _ := strings.Cut(err.Error(), "\n")
			found("settings", "The next start of this server would fail: "+first+".")
		}
		if err := f.Deployment.TLSFault; err != nil {
			found("tls", "This server keeps its old certificate and CAs, but only until it restarts: "+err.Error()+".")
		}
	}}

var usersUnsaved = rule{id: "users-unsaved", severity: Warning, after: time.Minute,
	when:   "for a minute, the users have differed from those in the settings file or aclfile",
	advice: "Store them with CONFIG REWRITE or ACL SAVE. To use the file, send ACL LOAD or restart.",
	find: func(f *Facts, found func(string, string)) {
		if name := f.Deployment.UnsavedUser; name != "" {
			found("", fmt.Sprintf("A restart would add, delete or change the user %.100q.", name))
		}
	}}

// usersIgnored leaves an operator the time to edit all files, but not after a restart that was meant to apply them.
var usersIgnored = rule{id: "users-ignored", severity: Warning, after: time.Minute,
	certain: func(f *Facts) bool { return f.Now < time.Minute },
	when:    "at the start or for a minute, the users of the cluster have differed from those in this node's settings",
	advice: "To apply the aclfile, send ACL LOAD. For a user line, send ACL SETUSER with its name, reset and its " +
		"rules, or ACL DELUSER if you have deleted it. For requirepass, send ACL SETUSER default resetpass >password. " +
		"To keep the users of the cluster instead, send ACL SAVE to each node, or correct its settings by ACL LIST, " +
		"or delete all its user lines and then the file had-users in dir.",
	find: func(f *Facts, found func(string, string)) {
		if names := f.Deployment.IgnoredUsers; names != "" {
			found("", "The cluster has its own users and passwords, so even a restart does not apply the settings "+
				"or the aclfile of this node. These users differ: "+names+".")
		}
	}}

func findChangedSecrets(f *Facts, found func(string, string)) {
	const both = " has changed. This server accepts the new one, and until its restart the old one."
	if f.Deployment.PasswordChanged {
		found("requirepass", "The password in requirepass-file or DUVA_REQUIREPASS_FILE"+both)
	}
	if f.Deployment.SecretChanged {
		found("cluster-secret-file", "The secret in cluster-secret-file"+both)
	}
}

var passwordIgnored = rule{id: "password-ignored", severity: Warning, after: 10 * time.Second,
	when: "for 10 s, the user default has refused the password in requirepass-file, or would after a restart",
	advice: "Send ACL SETUSER default >new, and <old when no client uses it. On a standalone server, " +
		"then send CONFIG REWRITE or ACL SAVE. Or undo the change of the file.",
	find: func(f *Facts, found func(string, string)) {
		if f.Deployment.PasswordIgnored {
			found("", "The password in the file of requirepass does not work, because the user default has another one.")
		} else if f.Deployment.PasswordLost {
			found("", "The password in the file of requirepass will not work after a restart, because the user "+
				"default has been stored with another one.")
		}
	}}

func findRepeatedRestore(f *Facts, found func(string, string)) {
	if f.Deployment.Restores && f.Cluster == nil && !f.Stores {
		found("", "This server stores nothing, so each restart loads a backup, with the keys that were deleted since.")
	}
}

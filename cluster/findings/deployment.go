package findings

import "time"

// Deployment describes what the next start of the server would find.
type Deployment struct {
	PasswordChanged bool // the file of requirepass has another password, and the old one still works
	SecretChanged   bool // likewise for cluster-secret-file
	Restores        bool // restore-from is set
	PasswordIgnored bool // the user default does not accept the password in the file of requirepass
}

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
	when: "for 10 s, the user default has not accepted the password in requirepass-file or DUVA_REQUIREPASS_FILE",
	advice: "Send ACL SETUSER default resetpass >password with the password in the file. On a standalone server, " +
		"store the users with CONFIG REWRITE or ACL SAVE. Or write the password that is in use to the file.",
	find: func(f *Facts, found func(string, string)) {
		if f.Deployment.PasswordIgnored {
			found("", "The password in the file of requirepass does not work, because the user default has another one.")
		}
	}}

func findRepeatedRestore(f *Facts, found func(string, string)) {
	if f.Deployment.Restores && f.Cluster == nil && !f.Stores {
		found("", "This server stores nothing, so each restart loads a backup, with the keys that were deleted since.")
	}
}

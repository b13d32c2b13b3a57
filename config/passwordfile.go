package config

import (
	"errors"
	"io/fs"
	"strings"
)

// passwordFile is the line or flag that reads requirepass from a file, like DUVA_REQUIREPASS_FILE.
const passwordFile = "requirepass-file"

// readPasswords replaces each requirepass-file with an assignment of the file's contents to requirepass.
func (l *loader) readPasswords(all []assignment, readFile func(string) ([]byte, error)) (result []assignment) {
	for _, a := range all {
		ok := true
		if canonical(a.name) == passwordFile {
			a, ok = l.readSecret(lookup("requirepass"), a, readFile)
		}
		if ok {
			result = append(result, a)
		}
	}
	return result
}

// readSecret reads the file that a refers to, and returns an assignment of its contents to s. On failure it records a
// Fault and returns false.
func (l *loader) readSecret(s *Setting, a assignment, readFile func(string) ([]byte, error)) (_ assignment, ok bool) {
	if len(a.words) != 1 {
		l.refuse(s, "", a.source, "expected the path of one file that contains the secret")
		return a, false
	}
	file := a.words[0]
	text, err := readFile(file)
	if err != nil {
		l.faults = append(l.faults, secretFileFault(s, a, err))
		return a, false
	}
	password, err := passwordIn(text)
	if err != nil {
		l.faults = append(l.faults, Fault{"file", file, a.source, err.Error()})
		return a, false
	}
	if strings.TrimSpace(password) != password {
		l.warn("the password in %s (%s) begins or ends with a space; remove it, or clients must send it too", file,
			a.source)
	}
	a.name, a.words, a.file = s.Name, []string{password}, file
	return a, true
}

// secretFileFault returns the Fault for a secret file that cannot be read. The operator may have given the secret
// instead of a path, so the path is shown only after a permission error, or if it is an absolute path from an
// environment variable. In a configuration file, relative-to could have turned a secret into an absolute path.
func secretFileFault(s *Setting, a assignment, err error) Fault {
	const problem = "cannot read the file: "
	file := a.words[0]
	if errors.Is(err, fs.ErrPermission) || strings.HasPrefix(a.source, "DUVA_") && strings.HasPrefix(file, "/") {
		return Fault{s.Name, file, a.source, problem + err.Error()}
	}
	if withName, ok := errors.AsType[*fs.PathError](err); ok {
		err = withName.Err
	}
	return Fault{s.Name, "(hidden)", a.source,
		problem + err.Error() + "; expected the path of a file that contains the secret"}
}

// warnOfCopiedPassword warns if a rewritten configuration file contains a requirepass that the password file overrides.
func (l *loader) warnOfCopiedPassword(inFile []assignment) {
	for _, a := range inFile {
		if l.config.PasswordFile != "" && canonical(a.name) == "requirepass" && a.file == "" && !a.included {
			l.warn("an older release may have copied the password from its file to %s, where other users may read it: "+
				"send CONFIG REWRITE, which removes that line, and then change the password", a.source)
		}
	}
}

// ReadPassword returns the password that PasswordFile currently contains.
func (c *Config) ReadPassword(readFile func(name string) ([]byte, error)) (string, error) {
	text, err := readFile(c.PasswordFile)
	if err != nil {
		return "", err
	}
	return passwordIn(text)
}

package config

import "strings"

// passwordFile is the line or flag that gives requirepass in a file, as DUVA_REQUIREPASS_FILE does.
const passwordFile = "requirepass-file"

// readPasswords replaces each requirepass-file by the assignment of its content.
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

// readSecret turns the assignment of a file's name into that of its content to a setting. After a fault, ok is false.
func (l *loader) readSecret(s *Setting, a assignment, readFile func(string) ([]byte, error)) (_ assignment, ok bool) {
	if len(a.words) != 1 {
		l.refuse(s, "", a.source, "want the name of one file")
		return a, false
	}
	file := a.words[0]
	text, err := readFile(file)
	if err != nil {
		l.faults = append(l.faults, Fault{s.Name, file, a.source, "cannot read the file: " + err.Error()})
		return a, false
	}
	password, err := passwordIn(text)
	if err != nil {
		l.faults = append(l.faults, Fault{"file", file, a.source, err.Error()})
		return a, false
	}
	if strings.TrimSpace(password) != password {
		l.warn("the password in %s (%s) begins or ends with a blank, which clients must send too", file, a.source)
	}
	a.name, a.words, a.file = s.Name, []string{password}, file
	return a, true
}

// ReadPassword returns the password that PasswordFile has now.
func (c *Config) ReadPassword(readFile func(name string) ([]byte, error)) (string, error) {
	text, err := readFile(c.PasswordFile)
	if err != nil {
		return "", err
	}
	return passwordIn(text)
}

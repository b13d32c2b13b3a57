package main

import (
	"bytes"
	"crypto/md5"
	_ "embed"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/template"
)

var (
	//go:embed debian/control
	control string
	//go:embed debian/postinst
	postinst []byte
	//go:embed debian/prerm
	prerm []byte
	//go:embed debian/postrm
	postrm []byte
)

// completions maps each shell to the path where it looks for Duva's completions.
var completions = map[string]string{
	"bash": "./usr/share/bash-completion/completions/duva",
	"fish": "./usr/share/fish/vendor_completions.d/duva.fish",
	"zsh":  "./usr/share/zsh/vendor-completions/_duva",
}

const settingsFile = "/etc/duva/duva.conf"

// packagedSettings is the conffile that dpkg tracks. It must never change: if it differed between two packages, dpkg
// would prompt every user who has edited the file. Dropping it would cause the same prompt on a downgrade. Instead,
// postinst replaces it with .deploy/duva.conf in a new installation, which dpkg treats like any other local edit.
//
//go:embed debian/duva.conf
var packagedSettings []byte

// debian returns the Debian package, in deb(5) format.
func (r *release) debian(program []byte, arch string) ([]byte, error) {
	unit, err := packagedUnit(string(r.texts[".deploy/duva.service"]))
	if err != nil {
		return nil, err
	}
	files := []file{
		{"." + settingsFile, 0o640, packagedSettings},
		{"./usr/bin/duva", 0o755, program},
		{"./usr/lib/systemd/system/duva.service", 0o644, []byte(unit)},
		// postinst needs this file, so it can't go in /usr/share/doc, which minimal images omit.
		{"./usr/share/duva/duva.conf", 0o644, r.texts[".deploy/duva.conf"]},
		{"./usr/share/doc/duva/copyright", 0o644, r.texts["LICENSE"]},
	}
	manual, err := r.manual("./usr/share/doc/duva")
	if err != nil {
		return nil, err
	}
	files = append(files, manual...)
	for _, shell := range slices.Sorted(maps.Keys(completions)) {
		files = append(files, file{completions[shell], 0o644, r.texts[shell]})
	}
	data, err := tarballOf(files, r.time)
	if err != nil {
		return nil, err
	}
	described, err := r.describe(files, arch)
	if err != nil {
		return nil, err
	}
	deb := []byte("!<arch>\n")
	for _, f := range []file{
		{"debian-binary", 0o644, []byte("2.0\n")},
		{"control.tar.gz", 0o644, described},
		{"data.tar.gz", 0o644, data},
	} {
		deb = fmt.Appendf(deb, "%-16s%-12d%-6d%-6d%-8o%-10d`\n%s",
			f.path, r.time.Unix(), 0, 0, uint32(f.mode), len(f.data), f.data)
		if len(deb)%2 == 1 { // the members of an ar archive begin at even offsets
			deb = append(deb, '\n')
		}
	}
	return deb, nil
}

// describe returns the control.tar.gz of a package with these files.
func (r *release) describe(files []file, arch string) ([]byte, error) {
	fields := struct {
		Version, Arch string
		Kilobytes     int
	}{Version: r.version, Arch: arch}
	var sums []byte
	for _, f := range files {
		fields.Kilobytes += (len(f.data) + 1023) / 1024
		if f.path != "."+settingsFile {
			sums = fmt.Appendf(sums, "%x  %s\n", md5.Sum(f.data), strings.TrimPrefix(f.path, "./"))
		}
	}
	var text bytes.Buffer
	if err := template.Must(template.New("control").Parse(control)).Execute(&text, fields); err != nil {
		return nil, err
	}
	return tarballOf([]file{
		{"./control", 0o644, text.Bytes()},
		{"./conffiles", 0o644, []byte(settingsFile + "\n")},
		{"./md5sums", 0o644, sums},
		{"./postinst", 0o755, postinst},
		{"./prerm", 0o755, prerm},
		{"./postrm", 0o755, postrm},
	}, r.time)
}

// packagedUnit adapts the systemd unit for the package. It changes the path of the binary, and removes the manual
// installation instructions.
func packagedUnit(unit string) (string, error) {
	const byHand, packaged = "ExecStart=/usr/local/bin/duva ", "ExecStart=/usr/bin/duva "
	_, sections, _ := strings.Cut(unit, "[Unit]")
	if !strings.Contains(sections, byHand) {
		return "", errors.New(".deploy/duva.service has no line that begins with " + byHand)
	}
	return "[Unit]" + strings.Replace(sections, byHand, packaged, 1), nil
}

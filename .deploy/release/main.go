package main

import (
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
)

var allTargets = []string{"linux/amd64", "linux/arm64", "darwin/amd64", "darwin/arm64", "windows/amd64"}

func main() {
	draft := flag.Bool("draft", false, "build files for a test, from any state of the checkout")
	targets := flag.String("targets", strings.Join(allTargets, ","), "the systems to build for")
	cas := flag.String("ca-certificates", publicCAs, "the PEM files with the CA certificates for the image")
	flag.Usage = func() {
		fmt.Fprintln(os.Stderr, "Usage: go run ./.deploy/release [flags] DIRECTORY")
		flag.PrintDefaults()
	}
	flag.Parse()
	if flag.NArg() != 1 {
		flag.Usage()
		os.Exit(2)
	}
	if err := run(flag.Arg(0), strings.Split(*targets, ","), *cas, *draft); err != nil {
		fmt.Fprintln(os.Stderr, "release:", err)
		os.Exit(1)
	}
}

// run builds the files for the targets. It writes nothing until all of them have been built.
func run(dir string, targets []string, caFiles string, draft bool) error {
	for _, target := range targets {
		if !slices.Contains(allTargets, target) {
			return fmt.Errorf("there is no target %q: choose among %s", target, strings.Join(allTargets, ","))
		}
	}
	if old, _ := os.ReadDir(dir); len(old) > 0 {
		return fmt.Errorf("%s is not empty: choose a new directory", dir)
	}
	cas, err := readCAs(caFiles)
	if err != nil && slices.ContainsFunc(targets, func(t string) bool { return strings.HasPrefix(t, "linux/") }) {
		return err
	}
	scratch, err := os.MkdirTemp("", "duva-release-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	r, err := newRelease(scratch, draft)
	if err != nil {
		return err
	}
	chart, err := r.chart()
	if err != nil {
		return err
	}
	files := map[string][]byte{"duva-" + r.tag() + ".tgz": chart}
	for _, target := range targets {
		fmt.Println("building", r.version, "for", target)
		system, arch, _ := strings.Cut(target, "/")
		if err := r.pack(files, system, arch); err != nil {
			return fmt.Errorf("%s: %w", target, err)
		}
	}
	if len(r.linux) > 0 {
		for _, v := range variants {
			files["duva-"+r.tag()+v.archive], err = r.image(v, cas)
			if err != nil {
				return err
			}
		}
	}
	if err := write(dir, files); err != nil {
		return err
	}
	if !draft {
		fmt.Printf("The release is in %s. When you publish it, run: git tag v%s\n", dir, r.version)
	}
	return nil
}

// release holds the metadata and files that all targets share.
type release struct {
	scratch string // a directory for the binaries
	version string
	time    time.Time         // commit time, used for every file in the archives
	texts   map[string][]byte // checkout files by path, and completions by shell name
	linux   map[string][]byte // the binaries for the image, by architecture
}

func newRelease(scratch string, draft bool) (*release, error) {
	r := &release{scratch: scratch, texts: map[string][]byte{}, linux: map[string][]byte{}}
	for _, name := range []string{"LICENSE", ".deploy/duva.conf", ".deploy/duva.service"} {
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, fmt.Errorf("run this program in the top directory of a checkout: %w", err)
		}
		r.texts[name] = text
	}
	stamp, err := output("git", "log", "-1", "--no-show-signature", "--format=%ct")
	if err != nil {
		return nil, err
	}
	seconds, err := strconv.ParseInt(stamp, 10, 64)
	if err != nil {
		return nil, fmt.Errorf("the time of the commit: %w", err)
	}
	r.time = time.Unix(seconds, 0).UTC()
	if err := r.askProgram(); err != nil {
		return nil, err
	}
	if draft {
		r.version += "~draft"
		return r, nil
	}
	return r, checkUnique(r.version)
}

// askProgram builds the server for this machine, and runs it to get the version and the shell completions.
func (r *release) askProgram() error {
	program, err := r.build(runtime.GOOS, runtime.GOARCH)
	if err != nil {
		return err
	}
	line, err := output(program, "--version")
	if err != nil {
		return err
	}
	if _, err := fmt.Sscanf(line, "duva %s", &r.version); err != nil {
		return fmt.Errorf("no version in %q: %w", line, err)
	}
	r.version, _, _ = strings.Cut(r.version, "+") // strip the commit suffix
	for shell := range completions {
		text, err := output(program, "--completion", shell)
		if err != nil {
			return err
		}
		r.texts[shell] = []byte(text + "\n")
	}
	return nil
}

// checkUnique returns an error if there are uncommitted changes, or if the version's tag points to another commit. In
// either case, two different releases could end up with the same version.
func checkUnique(version string) error {
	changes, err := output("git", "status", "--porcelain")
	if err != nil {
		return err
	}
	if changes != "" {
		return errors.New("the checkout has changes that are not committed: commit them, or use -draft")
	}
	tag := "v" + version
	anywhere, err := output("git", "tag", "--list", tag)
	if err != nil {
		return err
	}
	here, err := output("git", "tag", "--list", tag, "--points-at", "HEAD")
	if err == nil && here != anywhere {
		return fmt.Errorf(
			"the tag %s says that another commit was released as %s: raise Version in cluster/node, or use -draft",
			tag, version)
	}
	return err
}

// build compiles the server for a target, and returns the path of the binary.
func (r *release) build(system, arch string) (string, error) {
	path := filepath.Join(r.scratch, system+"-"+arch, programName(system))
	cmd := exec.Command("go", "build", "-trimpath", "-ldflags=-s", "-o", path, ".")
	// The baseline GOAMD64 and GOARM64 levels make the binary run on any CPU of the family.
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS="+system, "GOARCH="+arch, "GOAMD64=v1", "GOARM64=v8.0")
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("go build: %w", err)
	}
	return path, nil
}

func programName(system string) string {
	if system == "windows" {
		return "duva.exe"
	}
	return "duva"
}

// pack adds a target's archive to files. For Linux it also adds the Debian package.
func (r *release) pack(files map[string][]byte, system, arch string) error {
	path, err := r.build(system, arch)
	if err != nil {
		return err
	}
	program, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	name := fmt.Sprintf("duva-%s-%s-%s", r.version, system, arch)
	content := []file{
		{name + "/" + programName(system), 0o755, program},
		{name + "/duva.conf", 0o644, r.texts[".deploy/duva.conf"]},
	}
	manual, err := r.manual(name)
	if err != nil {
		return err
	}
	content = append(content, manual...)
	switch system {
	case "windows":
		files[name+".zip"], err = zipOf(content, r.time)
		return err
	case "linux":
		r.linux[arch] = program
		content = append(content, file{name + "/duva.service", 0o644, r.texts[".deploy/duva.service"]})
		if files[fmt.Sprintf("duva_%s_%s.deb", r.version, arch)], err = r.debian(program, arch); err != nil {
			return err
		}
	}
	files[name+".tar.gz"], err = tarballOf(content, r.time)
	return err
}

// write writes files into dir, followed by their checksums.
func write(dir string, files map[string][]byte) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	var sums []byte
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := os.WriteFile(filepath.Join(dir, name), files[name], 0o644); err != nil {
			return err
		}
		sums = fmt.Appendf(sums, "%x  %s\n", sha256.Sum256(files[name]), name)
	}
	return os.WriteFile(filepath.Join(dir, "SHA256SUMS"), sums, 0o644)
}

// output runs a program and returns its output with surrounding white space trimmed.
func output(program string, args ...string) (string, error) {
	cmd := exec.Command(program, args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w", cmd, err)
	}
	return strings.TrimSpace(string(out)), nil
}

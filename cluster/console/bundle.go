package console

import (
	"archive/zip"
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"regexp"
	"runtime"
	"runtime/pprof"
	"strconv"
	"strings"
	"sync"
	"time"

	"duva/actor/logs"
	"duva/cluster/internal/sliceutil"
	"duva/cluster/netio/outbound"
	"duva/cluster/node"
	"duva/cluster/node/errorcode"
	"duva/resp"
)

// A support bundle is a zip file that helps others diagnose a problem. It has one directory per cluster node. Key names
// are replaced by hashes, which are consistent within a bundle. It contains no values and no secrets.

const (
	bundleTime   = 20 * time.Second // timeout for collecting from all nodes
	bundleMax    = 32 << 20         // maximum bytes per node
	cpuTime      = 2 * time.Second  // duration of the CPU profile
	HashKeyBytes = 16               // length of the HMAC key for the hashes
)

// bundledReplies lists the files that hold command replies. The user must be allowed to run all of these commands.
var bundledReplies = []struct {
	name     string
	commands []string
}{
	{"info.txt", []string{"INFO everything"}},
	{"cluster.txt", []string{"CLUSTER INFO", "CLUSTER MEMBERS", "CLUSTER MOVES"}},
	{"latency.txt", []string{"LATENCY LATEST", "LATENCY HISTOGRAM"}},
	{"samples.txt", []string{"HEALTH SAMPLES SECONDS", "HEALTH SAMPLES MINUTES"}},
	{"findings.txt", []string{"HEALTH FINDINGS"}},
	{"slowlog.txt", []string{"SLOWLOG GET -1"}},
}

// bundle serves GET /api/bundle.
func (h *Handler) bundle(w http.ResponseWriter, r *http.Request, v *localClient) {
	for _, command := range [][]string{{"CONFIG", "GET", "dir"}, {"SLOWLOG", "LEN"}} {
		if reply, err := answer(r.Context(), v, command...); err != nil || reply.Err() != "" {
			http.Error(w, "this requires permission to run CONFIG GET and SLOWLOG: "+reply.Err(), http.StatusForbidden)
			return
		}
	}
	for _, f := range bundledReplies {
		for _, command := range f.commands {
			if !v.client.Rights()(sliceutil.Bytes(strings.Fields(command)...)) {
				http.Error(w, "this requires permission to run "+command, http.StatusForbidden)
				return
			}
		}
	}
	if !h.bundles.TryLock() {
		http.Error(w, "another bundle is in progress; try again when it has finished", http.StatusConflict)
		return
	}
	defer h.bundles.Unlock()
	w.Header().Set("Content-Type", "application/zip")
	w.Header().Set("Content-Disposition",
		`attachment; filename="`+time.Now().UTC().Format("duva-20060102-150405.zip")+`"`)
	if err := h.writeBundle(r.Context(), w); err != nil {
		h.log.Warn("support bundle download failed", "address", r.RemoteAddr, "error", err)
		panic(http.ErrAbortHandler)
	}
}

// writeBundle queries all nodes concurrently and writes the bundle to w.
func (h *Handler) writeBundle(ctx context.Context, w io.Writer) error {
	ctx, cancel := context.WithTimeout(ctx, bundleTime)
	defer cancel()
	key := make([]byte, HashKeyBytes)
	_, _ = rand.Read(key) // never fails
	members := h.members(ctx)
	parts, errs := make([]bytes.Buffer, len(members)), make([]error, len(members))
	var all sync.WaitGroup
	for i, m := range members {
		all.Go(func() { errs[i] = h.backend.Diagnose(ctx, m.peer, key, &limited{&parts[i], bundleMax}) })
	}
	all.Wait()
	out := zip.NewWriter(w)
	for i, m := range members {
		if errs[i] == nil {
			errs[i] = addZip(out, m.name+"/", parts[i].Bytes())
		}
		if errs[i] != nil {
			if err := addText(out, m.name+"/error.txt", errs[i].Error()+"\n"); err != nil {
				return err
			}
		}
	}
	return out.Close()
}

// limited is a Writer that fails once its byte budget is used up.
type limited struct {
	io.Writer
	left int
}

// Write implements io.Writer.
func (l *limited) Write(b []byte) (int, error) {
	if l.left -= len(b); l.left < 0 {
		return 0, fmt.Errorf("the node sends more than %d bytes", bundleMax)
	}
	return l.Writer.Write(b)
}

// createFile adds a file to the zip, with the current time as its modification time.
func createFile(out *zip.Writer, name string) (io.Writer, error) {
	return out.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Deflate, Modified: time.Now()})
}

func addText(out *zip.Writer, name, text string) error {
	f, err := createFile(out, name)
	if err == nil {
		_, err = io.WriteString(f, text)
	}
	return err
}

// addZip copies the files of another zip file into directory dir.
func addZip(out *zip.Writer, dir string, file []byte) error {
	in, err := zip.NewReader(bytes.NewReader(file), int64(len(file)))
	if err != nil {
		return err
	}
	for _, f := range in.File {
		f.Name = dir + f.Name
		if err := out.Copy(f); err != nil {
			return err
		}
	}
	return nil
}

// bundled is a node in a bundle.
type bundled struct {
	name string // the name of its directory
	peer string // its cluster port's host:port, or "" for this node
}

// members returns the cluster's nodes according to CLUSTER MEMBERS, or just this node.
func (h *Handler) members(ctx context.Context) (all []bundled) {
	v := trustedClient(h.node)
	defer v.close()
	list, err := answer(ctx, v, "CLUSTER", "MEMBERS")
	if err == nil && list.Err() == "" && h.backend.HasPeers() {
		for line := range strings.Lines(string(list.Text)) {
			fields := strings.Fields(line) // id host:port@cluster-port flags ...
			if len(fields) < 3 {
				continue
			}
			client, port, _ := strings.Cut(fields[1], "@")
			colon := max(0, strings.LastIndexByte(client, ':'))
			m := bundled{name: strings.ReplaceAll(client, ":", "-"), peer: net.JoinHostPort(client[:colon], port)}
			if strings.Contains(fields[2], "myself") {
				m.peer = ""
			}
			all = append(all, m)
		}
	}
	if len(all) == 0 {
		all = []bundled{{name: "server"}}
	}
	return all
}

// trustedClient returns a client of the node that needs no password. The caller closes it.
func trustedClient(n *node.Node) *localClient {
	return newLocalClient(n, "bundle", "", (*node.Client).Relay)
}

// Diagnose writes a zip file about a node. key is the HMAC key for the hashes. recentLog, which may be nil, returns the
// last lines of the server log.
func Diagnose(ctx context.Context, n *node.Node, recentLog func() []byte, key []byte, w io.Writer) error {
	v := trustedClient(n)
	defer v.close()
	out := zip.NewWriter(w)
	redact := &redactor{key: key, commands: n}
	for _, f := range bundledReplies {
		var text strings.Builder
		for _, command := range f.commands {
			reply, err := answer(ctx, v, strings.Fields(command)...)
			if err != nil {
				return err
			}
			fmt.Fprintf(&text, "> %s\n", command)
			switch f.name {
			case "info.txt":
				reply.Text = []byte(errorcode.HideOthers(string(reply.Text)))
				_ = outbound.Print(&text, reply)
			case "slowlog.txt":
				redact.slowlog(&text, reply)
			case "findings.txt":
				findingNames(&text, reply)
			default:
				_ = outbound.Print(&text, reply)
			}
		}
		if err := addText(out, f.name, text.String()); err != nil {
			return err
		}
	}
	var settings strings.Builder
	for _, p := range n.Config().Public() {
		fmt.Fprintf(&settings, "%s %s\n", p.Name, p.Value)
	}
	if err := addText(out, "settings.txt", settings.String()); err != nil {
		return err
	}
	if recentLog != nil {
		if err := addText(out, "log.txt", redact.log(string(recentLog()))); err != nil {
			return err
		}
	}
	if err := addProfiles(ctx, out); err != nil {
		return err
	}
	return out.Close()
}

// findingNames writes the reply to HEALTH FINDINGS without the subjects and descriptions, which may contain key names.
func findingNames(w io.Writer, list resp.Value) {
	for _, f := range list.List {
		for i := 0; i+1 < len(f.List); i += 2 {
			switch name := string(f.List[i].Text); name {
			case "id", "severity", "since":
				fmt.Fprintf(w, "%s:%v ", name, f.List[i+1])
			}
		}
		fmt.Fprintln(w)
	}
}

// addProfiles adds Go runtime profiles. The CPU profile is empty if another one is already running.
func addProfiles(ctx context.Context, out *zip.Writer) error {
	f, err := createFile(out, "cpu.pprof")
	if err != nil {
		return err
	}
	if pprof.StartCPUProfile(f) == nil {
		outbound.Sleep(ctx, cpuTime)
		pprof.StopCPUProfile()
	}
	for _, name := range []string{"heap", "goroutine", "allocs"} {
		if f, err = createFile(out, name+".pprof"); err != nil {
			return err
		}
		if err = pprof.Lookup(name).WriteTo(f, 0); err != nil {
			return err
		}
	}
	return addText(out, "go.txt",
		fmt.Sprintf("%s %s/%s, duva %s\n", runtime.Version(), runtime.GOOS, runtime.GOARCH, node.Version))
}

// redactor hides key names and all values.
type redactor struct {
	key      []byte
	commands *node.Node
}

// hash returns a short string that is the same for equal keys.
func (c *redactor) hash(key []byte) string {
	h := hmac.New(sha256.New, c.key)
	h.Write(key)
	return "#" + hex.EncodeToString(h.Sum(nil)[:6])
}

// slowlog writes the SLOWLOG GET entries: ID, time, duration and command. Keys are replaced by their hashes, and other
// arguments by their lengths.
func (c *redactor) slowlog(w io.Writer, list resp.Value) {
	for _, e := range list.List {
		if len(e.List) < 4 {
			continue
		}
		args := sliceutil.Map(e.List[3].List, func(v resp.Value) []byte { return v.Text })
		fmt.Fprintf(w, "%d %s %dus %s\n", e.List[0].Int, time.Unix(e.List[1].Int, 0).UTC().Format(time.RFC3339),
			e.List[2].Int, strings.Join(c.command(args), " "))
	}
}

func (c *redactor) command(args [][]byte) []string {
	words := sliceutil.Map(args, func(arg []byte) string { return "(" + strconv.Itoa(len(arg)) + " bytes)" })
	cmd := c.commands.Commands().Find(args)
	if cmd == nil {
		return words
	}
	first, sub, _ := strings.Cut(cmd.Name, "|")
	words[0] = first
	if sub != "" {
		words[1] = sub
	}
	keys, _ := cmd.CountKeys(args)
	for i := range keys {
		words[cmd.KeyAt(args, i)] = c.hash(args[cmd.KeyAt(args, i)])
	}
	return words
}

// attribute matches an attribute's name and value in the server log, in text or JSON format.
var attribute = regexp.MustCompile(`(\w+=|"\w+":)("(?:[^"\\\n]|\\.)*")|(\w+=)(\S+)`)

// log redacts lines of the server log. It hashes keys, commands, and the names of scripts and indexes, and removes
// other user data.
func (c *redactor) log(lines string) string {
	return attribute.ReplaceAllStringFunc(lines, func(found string) string {
		m := attribute.FindStringSubmatch(found)
		head, value := m[1]+m[3], m[2]+m[4]
		if unquoted, err := strconv.Unquote(m[2]); err == nil {
			value = unquoted
		}
		if covered := c.attribute(strings.Trim(head, `":=`), value); covered != value {
			return head + strconv.Quote(covered)
		}
		return found
	})
}

// attribute returns the redacted value of a log attribute.
func (c *redactor) attribute(name, value string) string {
	isSearchIndex := name == "index" && strings.Trim(value, "0123456789") != "" // a number is a Raft index
	if name == "key" || name == "command" || name == "script" || isSearchIndex {
		return c.hash([]byte(value))
	}
	return logs.HideUserData(nil, slog.String(name, value)).Value.String()
}

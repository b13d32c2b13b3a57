package config

import (
	"fmt"
	"strings"
	"time"
)

// summary is the text of -h. It fits on one screen.
const summary = `Usage: duva [config-file] [--name value ...]

Start a standalone cache:
  duva --maxmemory 1gb --maxmemory-policy allkeys-lhd --compression yes --save ""
Start one of three replicated nodes, each with all keys (change --bind for the other two):
  duva --replicated --bind 10.0.0.1 --requirepass s3cret --join 10.0.0.1:6379,b:6379,c:6379
Start one of three sharded nodes, which divide the keys as Redis Cluster does:
  duva --cluster --bind 10.0.0.1 --requirepass s3cret --join 10.0.0.1:6379,b:6379,c:6379
Generate the configuration, password and TLS certificates for a cluster in the directory prod:
  duva --init prod --replicated --join a:6379,b:6379,c:6379

Common settings:
  --port 7000                      listen on this port (default 6379)
  --bind 10.0.0.1                  listen on this address (default 127.0.0.1)
  --requirepass s3cret             require this password; without one, remote clients are refused
  --maxmemory 1gb                  limit the memory used for keys, values and clients
  --maxmemory-policy allkeys-lhd   evict keys at that limit instead of refusing writes
  --compression yes                compress values, so that more of them fit in memory
  --dir /var/lib/duva              store data here (default: the working directory)
  --appendonly yes                 log every write on a standalone server, so it survives a crash
  --http-port 9121                 serve the web console, metrics and health checks on this port
  --backup-to /mnt/backups         write a backup to this directory every hour

Common tools:
  --check                          validate the configuration without starting the server
  --do HEALTH FINDINGS             run a command on the server that uses this configuration
  --assess redis://127.0.0.1:6379  estimate how much memory Duva would save on your Redis
`

// otherFlags follows the summary in the text of --help.
const otherFlags = `
The configuration file uses redis.conf syntax. Each setting can also be an environment variable,
such as DUVA_MAXMEMORY_POLICY. Flags override variables, and variables override the file.
Durations take the units ms, s, m, h and d, as in 1h30m. Sizes take kb, mb and gb.
To read the password from a file, use --requirepass-file FILE or DUVA_REQUIREPASS_FILE.

Tools and other flags:
  -h               print a summary
  --help           print this text
  -v, --version    print the version
  --completion SH  print a completion script for bash, zsh or fish
  --assess URL|RDB estimate the memory that Duva needs for a running Redis or an RDB file, without
                   changing it. With a user and TLS:
                   --assess 'rediss://user@host:6379?cacert=ca.pem' --requirepass-file FILE
  --init DIR       generate a folder for each node and one for clients; run it again to add nodes
                   or renew certificates
  --tls-names LIST with --init: extra names for the certificates, such as a load balancer's
  --include FILE   read more settings from a file, or from all files that match a pattern
  --healthcheck    check whether the server with this configuration responds; exits with 0 or 1
  --check          validate the configuration, including the files, host names and memory that it
                   needs; exits with 0 or 2
  --strict         with --check: also exit with 2 if there are warnings
  --do COMMAND...  run a command on the server with this configuration, using its password or
                   REDISCLI_AUTH. Put this flag last: duva duva.conf --do INFO memory
  --state-dir DIR  for the systemd unit: the data directory, unless dir specifies another
  --scale-to LIST  drain and remove all nodes of a running cluster except host:port,host:port,...
  --recover OUT.rdb --from DIR [--from DIR ...] [--until TIME]
                   extract the keys from the data directories of stopped servers into an RDB file;
                   TIME is an RFC 3339 timestamp

All settings, by subject:
`

// wantSummary is the ErrHelp of -h.
type wantSummary struct{}

func (wantSummary) Error() string { return ErrHelp.Error() }
func (wantSummary) Unwrap() error { return ErrHelp }

// Usage returns the text to print instead of that of the function Usage.
func (wantSummary) Usage() string {
	return summary + "\nRun duva --help for all flags and settings.\n"
}

// Usage returns the text of --help.
func Usage() string {
	var b strings.Builder
	b.WriteString(summary + otherFlags)
	group := ""
	for i := range Settings {
		s := &Settings[i]
		if s.Group != group {
			group = s.Group
			fmt.Fprintf(&b, "\n%s\n", group)
		}
		names := strings.Join(s.Names(), ", --")
		writeWrapped(&b, "  ", "    ", fmt.Sprintf("--%s (%s; default %s)", names, s.want(), s.shownDefault()))
		effect := strings.ReplaceAll(s.Effect, "`", "")
		if s.Later != "" {
			effect += " [" + s.Later + "]"
		}
		writeWrapped(&b, "      ", "      ", effect)
	}
	return b.String()
}

const usageColumns = 100

// writeWrapped writes text in lines of up to usageColumns. first indents the first line, and rest the others.
func writeWrapped(b *strings.Builder, first, rest, text string) {
	line, gap := first, ""
	for word := range strings.FieldsSeq(text) {
		if gap != "" && len(line)+len(gap)+len(word) > usageColumns {
			b.WriteString(line + "\n")
			line, gap = rest, ""
		}
		line += gap + word
		gap = " "
	}
	b.WriteString(line + "\n")
}

// Table returns the list of settings in Markdown, for .docs/reference/settings.md.
func Table() string {
	var b strings.Builder
	b.WriteString("| Setting and aliases | Default | Values | CONFIG SET | Must match | Description |\n")
	b.WriteString("|---|---|---|---|---|---|\n")
	for i := range Settings {
		s := &Settings[i]
		runtime := "-"
		if s.OnlyTo != "" {
			runtime = "only to `" + s.OnlyTo + "`"
		} else if s.shared() {
			runtime = "shared"
		} else if s.Runtime {
			runtime = "yes"
		}
		effect := s.Effect
		if s.Later != "" {
			effect += " (*" + s.Later + "*)"
		}
		row := []string{"`" + strings.Join(s.Names(), "` `") + "`", "`" + s.shownDefault() + "`", s.want(), runtime,
			string(s.nodes), effect}
		for j, cell := range row {
			row[j] = strings.ReplaceAll(cell, "|", "\\|")
		}
		fmt.Fprintf(&b, "| %s |\n", strings.Join(row, " | "))
	}
	return b.String()
}

func (s *Setting) shownDefault() string {
	switch {
	case s.Default == "":
		return `""`
	case s.Kind == Seconds:
		return s.Default + "s"
	case s.Kind == Millis:
		return shortTime(*s.field(defaults()).(*time.Duration))
	}
	return s.Default
}

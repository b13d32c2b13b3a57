package config

import (
	"fmt"
	"strings"
	"time"
)

// Usage returns the text of --help.
func Usage() string {
	var b strings.Builder
	b.WriteString(`Usage: duva [file] [--name value ...]

Start a standalone server, here as a cache:
  duva --maxmemory 1gb --maxmemory-policy allkeys-lhd --compression yes
Start the first of three replicated nodes, which each have all keys. The others differ only in --bind:
  duva --replicated --bind 10.0.0.1 --requirepass s3cret --join 10.0.0.1:6379,10.0.0.2:6379,10.0.0.3:6379
Start the first of three sharded nodes, which divide the keys as in Redis Cluster:
  duva --cluster --bind 10.0.0.1 --requirepass s3cret --join 10.0.0.1:6379,10.0.0.2:6379,10.0.0.3:6379
Write the settings and certificates of a cluster with TLS and a password into the directory prod:
  duva --init prod --replicated --join a:6379,b:6379,c:6379

The settings that most people need:
  --port 7000                      listen on this port instead of 6379
  --bind 10.0.0.1                  listen on this address instead of 127.0.0.1
  --requirepass s3cret             require this password, without which other hosts are refused
  --maxmemory 1gb                  limit the memory of keys, values and clients
  --maxmemory-policy allkeys-lhd   evict keys at that limit instead of refusing writes
  --compression yes                keep values compressed, so that more of them fit into memory
  --dir /var/lib/duva              keep the data in this directory instead of the working directory
  --appendonly yes                 log each write of a standalone server, so that it survives a crash
  --http-port 9121                 serve the console, the metrics and the health checks on this port
  --backup-to /mnt/backups         write a backup to this directory every hour

To see what Duva would save on your Redis, run: duva --assess redis://127.0.0.1:6379

The file uses the syntax of redis.conf. A flag overrides the environment variable
DUVA_<NAME>, with underscores for dashes, and a variable overrides the file.
Times take ms, s, m, h, d, as in 1h30m; memory takes kb, mb, gb.
A secret may also be in a file: --requirepass-file FILE, or DUVA_REQUIREPASS_FILE=/run/secrets/password.

Other flags:
  -h, --help       print this text
  -v, --version    print the version
  --completion     print completions for a shell: bash, zsh or fish
  --assess URL|RDB estimate the memory of Duva for the keys of a Redis or an RDB file; it only reads
                   with a user and TLS: --assess 'rediss://user@host:6379?cacert=ca.pem' --requirepass-file FILE
  --init DIR       write a folder for each node, and one for clients; a second run adds nodes and renews certificates
  --tls-names LIST with --init: further names for the certificates, such as that of a load balancer
  --include FILE   read further settings from a file, or from all files that match a pattern
  --healthcheck    check whether the server with these settings responds; exit with 0 or 1
  --check          check the settings and the files, names and memory that they need; exit with 0 or 2
  --do COMMAND...  run a command on the server with these settings, with its password: --do CLUSTER NODES
  --state-dir DIR  for the systemd unit: the directory for the data, unless the settings name another dir
  --scale-to LIST  drain and remove all nodes of a running cluster but these: host:port,host:port,...
  --recover OUT.rdb --from DIR [--from DIR ...] [--until TIME]
                   write the keys in the directories of stopped servers to an RDB file; TIME is RFC 3339

All settings follow, by subject.
`)
	group := ""
	for i := range Settings {
		s := &Settings[i]
		if s.Group != group {
			group = s.Group
			fmt.Fprintf(&b, "\n%s\n", group)
		}
		fmt.Fprintf(&b, "  --%s  (%s; default %s)\n", strings.Join(s.Names(), ", --"), s.want(), s.shownDefault())
		b.WriteString("      " + strings.ReplaceAll(s.Effect, "`", ""))
		if s.Later != "" {
			b.WriteString(" [" + s.Later + "]")
		}
		b.WriteByte('\n')
	}
	return b.String()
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

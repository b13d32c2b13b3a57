package daemon

import (
	"path/filepath"
	"slices"
	"strings"

	"duva/config"
)

const (
	healthFlag  = "--healthcheck"
	entryPoint  = "/duva"           // the container images' entry point
	initCmdline = "/proc/1/cmdline" // in a container, the entry point and its arguments
)

// withContainerSettings gives an image's health check the arguments of the container's server, such as its
// configuration file, because Docker passes only the environment to a health check. Any other command line is returned
// unchanged.
func withContainerSettings(args, env []string, files config.Files) []string {
	if !slices.Equal(args, []string{healthFlag}) {
		return args
	}
	line, err := files.Read(initCmdline)
	words := strings.Split(strings.TrimSuffix(string(line), "\x00"), "\x00")
	program := slices.Index(words, entryPoint) // "docker run --init" puts its own program first
	if err != nil || program < 0 {
		return args
	}
	server := words[program+1:]
	if len(server) > 0 && slices.Contains(serverNames, filepath.Base(server[0])) && !isSettingsFile(server[0]) {
		server = server[1:]
	}
	cfg, err := config.LoadFrom(server, env, files)
	if err != nil || cfg.Image == "" {
		return args
	}
	// The health check must never repeat the job of a container that runs a tool.
	runsTool := cfg.Check || cfg.Do != nil || cfg.ScaleTo != nil || cfg.Init != nil || cfg.Recovery != nil
	if runsTool {
		return args
	}
	return append(server, healthFlag)
}

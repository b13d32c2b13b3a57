package config

import "strings"

// minScale is the size of the smallest cluster that survives the loss of a node.
const minScale = 3

// parseScaleTo parses the value of --scale-to, which has the same syntax as join, and returns the client addresses.
func parseScaleTo(words []string) ([]string, Faults) {
	parsed, _ := parseTargets(words)
	nodes, _ := parsed.([]string)
	if len(nodes) < minScale {
		const want = "expected the host:port addresses of at least three nodes, separated by commas"
		return nil, Faults{{"scale-to", strings.Join(words, " "), "flag --scale-to", want}}
	}
	for i := range nodes {
		nodes[i], _, _ = strings.Cut(nodes[i], "@")
	}
	return nodes, nil
}

package main

import (
	"fmt"
	"strings"
)

const chartDir = ".deploy/chart"

// tag returns the version in a form that is valid both as an image tag and as a chart version.
func (r *release) tag() string { return strings.ReplaceAll(r.version, "~", "-") }

// chart returns the packaged Helm chart.
func (r *release) chart() ([]byte, error) {
	files, err := readTree(chartDir, "duva")
	if err != nil {
		return nil, err
	}
	versions := func(v string) string { return "\nversion: " + v + "\nappVersion: " + v + "\n" }
	version, _, _ := strings.Cut(r.version, "~")
	for i, f := range files {
		if f.path != "duva/Chart.yaml" {
			continue
		}
		before, after, found := strings.Cut(string(f.data), versions(version))
		if !found {
			return nil, fmt.Errorf("set version and appVersion in %s/Chart.yaml to %s", chartDir, version)
		}
		files[i].data = []byte(before + versions(r.tag()) + after)
	}
	return tarballOf(append(files, file{"duva/LICENSE", 0o644, r.texts["LICENSE"]}), r.time)
}

package main

import (
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// The media types of the OCI Image Format Specification.
const (
	indexType    = "application/vnd.oci.image.index.v1+json"
	manifestType = "application/vnd.oci.image.manifest.v1+json"
	configType   = "application/vnd.oci.image.config.v1+json"
	layerType    = "application/vnd.oci.image.layer.v1.tar+gzip"
)

// publicCAs matches the files of Mozilla's CA list on Debian and Ubuntu. Unlike the bundle in /etc/ssl, they do not
// include the build machine's private CAs.
const publicCAs = "/usr/share/ca-certificates/mozilla/*.crt"

// imageConfig is the format string for an image's configuration. Apart from the labels, it matches .deploy/Dockerfile.
const imageConfig = `{
  "created": %q,
  "os": "linux",
  "architecture": %q,
  "config": {
    %s,
    "Entrypoint": ["/duva"],
    "WorkingDir": "/data",
    "ExposedPorts": {"6379/tcp": {}},
    "Labels": {"org.opencontainers.image.version": %q, "org.opencontainers.image.licenses": "MIT"}
  },
  "rootfs": {"type": "layers", "diff_ids": [%q]}
}`

// searchPath is the default PATH that docker build gives an image.
const searchPath = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// variant is one of the container images, all of which contain the same files. Each gets its own archive, because tools
// can load a single-image archive without being given a tag.
type variant struct {
	archive, tag string // suffixes that follow the version
	config       string // variant-specific fields for imageConfig
}

// The Compose image declares the same volume as the Redis image, because otherwise Compose would not pass an existing
// anonymous volume on to it. It has no health check, because the check would not know about a port set on the command
// line.
var variants = []variant{
	{archive: "-image.tar", config: `"User": "65534:65534",
    "Env": ["` + searchPath + `", "DUVA_CONTAINER=plain", "DUVA_BIND=* -::*"],
    "Healthcheck": {"Test": ["CMD", "/duva", "--healthcheck"], "Interval": 10000000000, "Timeout": 6000000000}`},
	{archive: "-compose.tar", tag: "-compose", config: `"Volumes": {"/data": {}},
    "Env": ["` + searchPath + `", "DUVA_CONTAINER=compose"]`},
}

// dockerImage is an entry of manifest.json, which docker load reads instead of the index.
type dockerImage struct {
	Config           string
	RepoTags, Layers []string
}

// descriptor refers to a blob.
type descriptor struct {
	MediaType   string            `json:"mediaType"`
	Digest      string            `json:"digest"`
	Size        int               `json:"size"`
	Platform    map[string]string `json:"platform,omitempty"`
	Annotations map[string]string `json:"annotations,omitempty"`
}

// manifest describes one image or, when used as an index, several.
type manifest struct {
	SchemaVersion int          `json:"schemaVersion"`
	MediaType     string       `json:"mediaType"`
	Config        *descriptor  `json:"config,omitempty"`
	Layers        []descriptor `json:"layers,omitempty"`
	Manifests     []descriptor `json:"manifests,omitempty"`
}

func (m manifest) encode() []byte {
	m.SchemaVersion = 2
	text, _ := json.Marshal(m) // cannot fail for strings and numbers
	return text
}

// layout holds the files of an OCI image layout.
type layout []file

// add stores a blob under its digest.
func (l *layout) add(mediaType string, blob []byte) descriptor {
	d := descriptor{MediaType: mediaType, Digest: digest(blob), Size: len(blob)}
	*l = append(*l, file{d.path(), 0o644, blob})
	return d
}

func (d descriptor) path() string { return "blobs/" + strings.Replace(d.Digest, ":", "/", 1) }

func digest(blob []byte) string { return fmt.Sprintf("sha256:%x", sha256.Sum256(blob)) }

// image returns an OCI archive with a single multi-platform tag, which has one image per Linux binary. Docker's
// manifest.json allows only one architecture per tag, so in that file every image but the first has its architecture
// appended to the tag.
func (r *release) image(v variant, cas []byte) ([]byte, error) {
	tag := r.tag() + v.tag
	var forDocker []dockerImage
	files := layout{{"oci-layout", 0o644, []byte(`{"imageLayoutVersion":"1.0.0"}`)}}
	index := manifest{MediaType: indexType}
	for _, arch := range slices.Sorted(maps.Keys(r.linux)) {
		root, err := tarOf([]file{
			{"duva", 0o755, r.linux[arch]},
			{"usr/local/bin/redis-server", fs.ModeSymlink | 0o777, []byte("/duva")},
			{"usr/local/bin/redis-cli", fs.ModeSymlink | 0o777, []byte("/duva")},
			{"usr/local/bin/valkey-server", fs.ModeSymlink | 0o777, []byte("/duva")},
			{"usr/local/bin/valkey-cli", fs.ModeSymlink | 0o777, []byte("/duva")},
			{"LICENSE", 0o644, r.texts["LICENSE"]},
			{"etc/ssl/certs/ca-certificates.crt", 0o644, cas},
			{"data", fs.ModeDir | 0o755, nil},
		}, r.time)
		if err != nil {
			return nil, err
		}
		created := r.time.Format(time.RFC3339)
		config := files.add(configType, fmt.Appendf(nil, imageConfig, created, arch, v.config, r.tag(), digest(root)))
		layers := []descriptor{files.add(layerType, compress(root))}
		one := files.add(manifestType, manifest{MediaType: manifestType, Config: &config, Layers: layers}.encode())
		one.Platform = map[string]string{"os": "linux", "architecture": arch}
		index.Manifests = append(index.Manifests, one)
		name := "duva:" + tag
		if len(forDocker) > 0 {
			name += "-" + arch
		}
		forDocker = append(forDocker, dockerImage{config.path(), []string{name}, []string{layers[0].path()}})
	}
	tagged := files.add(indexType, index.encode())
	tagged.Annotations = map[string]string{
		"org.opencontainers.image.ref.name": tag,
		"io.containerd.image.name":          "docker.io/library/duva:" + tag,
	}
	top := manifest{MediaType: indexType, Manifests: []descriptor{tagged}}
	listed, _ := json.Marshal(forDocker) // cannot fail for strings
	return tarOf(append(files, file{"index.json", 0o644, top.encode()}, file{"manifest.json", 0o644, listed}), r.time)
}

// readCAs concatenates the PEM files that match pattern.
func readCAs(pattern string) (bundle []byte, err error) {
	names, err := filepath.Glob(pattern)
	if err != nil {
		return nil, fmt.Errorf("-ca-certificates: %w", err)
	}
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			return nil, err
		}
		bundle = append(append(bundle, text...), '\n')
	}
	if !x509.NewCertPool().AppendCertsFromPEM(bundle) {
		return nil, fmt.Errorf("%s has no certificates for the image: name a PEM file with -ca-certificates", pattern)
	}
	return bundle, nil
}

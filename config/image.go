package config

import "strings"

// Image identifies the container image that the program runs in. It is empty outside Duva's images.
type Image string

// Each image sets imageVariable to one of these values.
const (
	plainImage   Image = "plain"   // starts as an unprivileged user
	ComposeImage Image = "compose" // starts as root to take ownership of its volume, like the Redis image
)

const imageVariable = "DUVA_CONTAINER"

// ProtectedInContainer says how clients get past protected mode in a container.
const ProtectedInContainer = "If only trusted clients can reach this container, give it the environment variable " +
	"DUVA_PROTECTED_MODE=no. Otherwise set a password with DUVA_REQUIREPASS."

// enterImage detects the image and applies its defaults. It returns the remaining environment variables.
func (c *Config) enterImage(env []string) (others []string) {
	for _, entry := range env {
		name, value, _ := strings.Cut(entry, "=")
		if image := Image(value); name == imageVariable && (image == plainImage || image == ComposeImage) {
			c.Image = image
		} else {
			others = append(others, entry)
		}
	}
	if c.Image == ComposeImage {
		// Set the default here. If the image set DUVA_BIND instead, that would override a redis.conf, and expose a
		// server that the file restricts to one address.
		c.Bind = []string{"*", "-::*"}
	}
	return others
}

package config

import "strings"

// Image is the container image in which the program runs. It is empty outside of them.
type Image string

// The images name themselves in imageVariable.
const (
	plainImage   Image = "plain"   // starts as an unprivileged user
	ComposeImage Image = "compose" // starts as root to take over its volume, like the image of Redis
)

const imageVariable = "DUVA_CONTAINER"

// ProtectedInContainer says how clients get past protected mode in a container.
const ProtectedInContainer = "If only trusted clients can reach this container, give it the environment variable " +
	"DUVA_PROTECTED_MODE=no. Otherwise set a password with DUVA_REQUIREPASS."

// enterImage sets the image and its defaults, and returns the other variables.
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
		// DUVA_BIND would override a redis.conf, and expose a server that its file keeps to one address.
		c.Bind = []string{"*", "-::*"}
	}
	return others
}

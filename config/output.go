package config

import (
	"errors"
	"fmt"
	"math"
	"strings"
	"time"
)

// OutputClass is a class of clients in client-output-buffer-limit.
type OutputClass int

// The classes of clients, in the order in which CONFIG GET shows them.
const (
	OutputNormal  OutputClass = iota
	OutputReplica             // CONFIG GET shows "slave", as Redis does
	OutputPubSub              // clients with subscriptions
	outputClasses
)

var outputNames = [outputClasses]string{"normal", "slave", "pubsub"}

// OutputLimit limits the output that is queued for one client.
type OutputLimit struct {
	Hard    int64         // bytes; 0: none, but the node's own limit for OutputNormal
	Soft    int64         // bytes that may be exceeded for the time SoftFor; 0: none
	SoftFor time.Duration // whole seconds
}

// OutputLimits has a limit for each class.
type OutputLimits [outputClasses]OutputLimit

// outputChange is a parsed value of client-output-buffer-limit. It may leave out some classes.
type outputChange struct {
	limits OutputLimits
	given  [outputClasses]bool
}

// Errors of client-output-buffer-limit, in Redis's words.
var (
	errOutputWords = errors.New("Wrong number of arguments in buffer limit configuration.")
	errOutputClass = errors.New("Invalid client class specified in buffer limit configuration.")
	errOutputValue = errors.New("Error in hard, soft or soft_seconds setting in buffer limit configuration.")
)

// parseOutput parses groups of "class hard soft seconds". If a class occurs twice, the last group applies.
func parseOutput(words []string) (any, error) {
	var change outputChange
	if len(words)%4 != 0 {
		return nil, errOutputWords
	}
	for ; len(words) > 0; words = words[4:] {
		class, ok := outputClass(words[0])
		if !ok {
			return nil, errOutputClass
		}
		hard, ok1 := parseMemory(words[1])
		soft, ok2 := parseMemory(words[2])
		seconds, ok3 := parseInt(words[3])
		if !ok1 || !ok2 || !ok3 || hard < 0 || soft < 0 || seconds < 0 || seconds > math.MaxInt32 {
			return nil, errOutputValue
		}
		change.limits[class] = OutputLimit{hard, soft, time.Duration(seconds) * time.Second}
		change.given[class] = true
	}
	return change, nil
}

func outputClass(word string) (OutputClass, bool) {
	switch strings.ToLower(word) {
	case "normal":
		return OutputNormal, true
	case "slave", "replica":
		return OutputReplica, true
	case "pubsub":
		return OutputPubSub, true
	}
	return 0, false
}

// applyTo changes the limits of the given classes only.
func (change outputChange) applyTo(l *OutputLimits) {
	for class, given := range change.given {
		if given {
			l[class] = change.limits[class]
		}
	}
}

func (l *OutputLimits) String() string {
	var words []string
	for class, limit := range l {
		words = append(words, fmt.Sprintf("%s %d %d %d", outputNames[class], limit.Hard, limit.Soft, limit.SoftFor/time.Second))
	}
	return strings.Join(words, " ")
}

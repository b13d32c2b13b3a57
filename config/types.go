package config

import (
	"errors"
	"math"
	"strconv"

	"duva/cache/typeconfig"
)

// TypeSettings returns the settings of filters and time series, or nil if all of them have their defaults.
func (c *Config) TypeSettings() *typeconfig.Settings {
	if c.Types.IsDefault() {
		return nil
	}
	return &c.Types
}

func parseChunkSize(text string) (int64, error) {
	n, ok := parseInt(text)
	if !ok || n < 48 || n > 1<<20 || n%8 != 0 {
		return 0, errors.New("argument must be a " + string(chunkSize))
	}
	return n, nil
}

func parseTolerance(text string) (float64, error) {
	f, err := strconv.ParseFloat(text, 64)
	if err != nil || !(f >= 0 && f <= math.MaxFloat64) {
		return 0, errors.New("argument must be a " + string(tolerance))
	}
	return math.Abs(f), nil // drops the sign of -0
}

// toleranceText formats f with six decimals, as Redis does, unless that would change its value.
func toleranceText(f float64) string {
	text := strconv.FormatFloat(f, 'f', 6, 64)
	if rounded, _ := strconv.ParseFloat(text, 64); rounded != f {
		return strconv.FormatFloat(f, 'g', -1, 64)
	}
	return text
}

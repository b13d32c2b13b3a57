package script

import (
	"reflect"
	"testing"

	"github.com/stretchr/testify/assert"
)

// A condition that Empty overlooks would never reach its script.
func TestEachFieldMakesConditionsNonEmpty(t *testing.T) {
	assert.True(t, new(Conditions).Empty())
	for field := range reflect.TypeFor[Conditions]().NumField() {
		var c Conditions
		name := reflect.TypeOf(c).Field(field).Name
		switch value := reflect.ValueOf(&c).Elem().Field(field); {
		case name == "anchored":
			c.anchored = true
		case value.Kind() == reflect.Bool:
			value.SetBool(true)
		default:
			value.SetString("x")
		}
		assert.False(t, c.Empty(), name)
	}
}

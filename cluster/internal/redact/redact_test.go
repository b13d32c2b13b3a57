package redact

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestLongNamesOfCachesAreNoSecrets(t *testing.T) {
	for _, prefix := range []string{
		"productRecommendations:", "findAllByUserIdAndStatus::", "shop_UserNotificationSettings:",
	} {
		assert.Equal(t, prefix, Prefix(prefix))
	}
	for _, secret := range []string{
		"qwhfkzuvbnxmeoplrtsa", "qwhFkzUvbNxmEopLrtsa", "abaCEdoFuGAhiJoKLemu", "userToken4eC39Hq", "key_aBeCiDoFu",
	} {
		assert.Equal(t, "api:*:", Prefix("api:"+secret+":"))
	}
}

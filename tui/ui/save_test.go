package ui

import "testing"

func TestExtended(t *testing.T) {
	type follower struct {
		Broker int `json:"broker"`
	}
	line := struct {
		Offset    int64      `json:"offset"`
		Followers []follower `json:"followers"`
	}{1<<62 + 1, []follower{{1}, {2}}}
	got := JSONLine(Extended(line, map[string]any{"deleted": true, "followers": []map[string]any{{"stuck": false}, {"stuck": true}}}))
	const want = `{"deleted":true,"followers":[{"broker":1,"stuck":false},{"broker":2,"stuck":true}],"offset":4611686018427387905}`
	if got != want {
		t.Errorf("got %s", got)
	}
}

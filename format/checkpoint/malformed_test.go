package checkpoint

import (
	"strings"
	"testing"
)

func TestReasonNamesWhatAnEditorHides(t *testing.T) {
	for _, c := range []struct {
		got  *Malformed
		want string
	}{
		{ParseEpochs([]byte("0 \n0\n")).Malformed, `the version, "0 ", has white space`},
		{ParseEpochs([]byte("0\n\t0\n")).Malformed, `the number of entries, "\t0", has white space`},
		{ParseEpochs([]byte("x \n0\n")).Malformed, "the version is not a number"},
		{ParseEpochs([]byte("\ufeff0\n0\n")).Malformed, "begins with a byte order mark"},
		{ParseEpochs([]byte("\xff\xfe0\x00\n\x000\x00\n\x00")).Malformed, "is in UTF-16"},
		{ParseEpochs([]byte("\x000\x00\n\x000\x00\n")).Malformed, "is in UTF-16"},
		{ParsePartitionMetadata([]byte("version: 0 \ntopic_id: 4L6g3nShT-eMCtK--X86sw")).Malformed, `"0 ", has white space`},
		{ParseMetaProperties([]byte("\ufeffnode.id=1\nversion=1\ncluster.id=x\n")).Malformed, "begins with a byte order mark"},
	} {
		if c.got == nil || !strings.Contains(c.got.Reason, c.want) {
			t.Errorf("got %v, want %q", c.got, c.want)
		}
	}
	for text, want := range map[string]string{"#\nnode.id=1": "", "\x00\x00\x00\x00": "", "\xfe\xff\x00#\x00\n": "is in UTF-16"} {
		if got := ParseMetaProperties([]byte(text)).Encoding; got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

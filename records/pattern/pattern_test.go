package pattern

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"regexp/syntax"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"
)

func mustCompile(t *testing.T, texts, expressions []string, opt Options) *Pattern {
	t.Helper()
	p, err := Compile(texts, expressions, opt)
	if err != nil {
		t.Fatalf("%q %q: %v", texts, expressions, err)
	}
	return p
}

func TestExpressions(t *testing.T) {
	for _, c := range []struct {
		expression string
		yes, no    []string
	}{
		{`\x00\xc8$`, []string{"\x00\x00\xc8", "\x00È"}, []string{"\x00\xc9", "\x00\xc8\x80"}},
		{`\xc8`, []string{"a\xc8\x80"}, []string{"\xff"}},
		{`\310\x80`, []string{"\xc8\x80"}, []string{"\xc8"}},
		{`\x80`, []string{"\xc8\x80"}, nil},
		{`caf\xe9 \xc8`, []string{"café \xc8", "caf\xe9 È"}, []string{"cafe \xc8"}},
		{"M\xfcller", []string{"Müller", "M\xfcller"}, []string{"M\xfdller"}},
		{`^[\x80-\xff]{2}$`, []string{"\xff\x80", "é", "éé"}, []string{"a\xff"}},
		{`^[^\xc8]$`, []string{"\xc9", "a"}, []string{"\xc8", "È"}},
		{`^.{3}\xc8$`, []string{"\x00\xc3\xa9\xc8", "\xff\xff\xff\xc8"}, []string{"\xff\xff\xc8"}},
		{`^.[^a]\W\S$`, []string{"\xff\xfe\xfd\xfc"}, []string{"\xff\xfeé\xfc"}},
		{`^[^é]$`, []string{"\xa9"}, []string{"é"}},
		{`\w\xc8`, []string{"é\xc8\x80"}, []string{"-\xc8"}},
		{`a\u202e[\U0001f600]`, []string{"a\u202e😀"}, nil},
		{`\bÉmile\b`, []string{"(Émile)"}, []string{"AÉmile", "Émileé"}},
		{`^M\w+r$`, []string{"Müller"}, []string{"M\xfcller"}},
		{`\<é?b\>`, []string{"a éb", "b"}, []string{"aéb", "ébé"}},
		{`[]a-]{,2}x[\w-.]`, []string{"]-x.", "xé", "x-"}, []string{"x+"}},
		{"\\`a\\'", []string{"a"}, []string{"aa"}},
		{`\\<a[\<]\Q\<\w\E`, []string{`\<a<\<\w`}, []string{"a"}},
		{`0x00c8`, []string{"\x00\xc8", "a 0x00c8"}, []string{"\x00\xc8\x00"}},
		{`0x000000c8 \(4 bytes\)`, []string{"\x00\x00\x00\xc8\x01"}, []string{"\x01\x00\x00\x00\xc8"}},
		{`"a\.\"\xc8"`, []string{"a.\"\xc8"}, []string{"xa.\"\xc8"}},
		{`".*"`, []string{`"a"`}, []string{"a"}},
	} {
		p := mustCompile(t, nil, []string{c.expression}, Options{Grep: true})
		for _, text := range slices.Concat(c.yes, c.no) {
			b := []byte(text)
			want := slices.Contains(c.yes, text)
			if p.Match(b) != want || (p.FindIndex(b) != nil) != want {
				t.Errorf("%s in %q: %v at %v, want %v", c.expression, text, p.Match(b), p.FindIndex(b), want)
			}
		}
	}
}

func TestRefusals(t *testing.T) {
	if _, err := Compile(nil, []string{`[[=a=]]`}, Options{Grep: true}); !errors.Is(err, ErrCollation) {
		t.Error(err)
	}
	for _, e := range []string{`(\w`, `a)|(b`, `[a`, `(a)\1`, `\`, `[\xff-\x80]`, `[[:nothing:]]`, `\ud83`} {
		_, err := Compile(nil, []string{e}, Options{Grep: true})
		if invalid, ok := errors.AsType[*syntax.Error](err); !ok || !strings.Contains(e, invalid.Expr) {
			t.Errorf("%s: %v", e, err)
		}
	}
	if _, err := Compile(nil, slices.Repeat([]string{"a.b"}, maxExpressions+1), Options{}); !errors.Is(err, ErrTooMany) {
		t.Error(err)
	}
}

func TestAListMatchesWhatItsTextsMatch(t *testing.T) {
	pieces := []string{"a", "B", "é", "É", "ж", "0", "-", " ", "\xc8", "\x80", "\x00", `\x00`, `"`, "order-", "@example.com"}
	matches := 0
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 0))
		text := func(least, most int) (s string) {
			for range least + random.IntN(most-least+1) {
				s += pieces[random.IntN(len(pieces))]
			}
			return s
		}
		opt := Options{IgnoreCase: seed%2 == 0, Words: seed%3 == 0}
		var texts []string
		var single []*Pattern
		for range 2 * maxSpelledOut {
			s := "id: "[:4*(seed/12%2)] + text(1+int(seed%12), 12)
			if opt.IgnoreCase { // A list compares invalid text exactly.
				s = strings.ToValidUTF8(s, "x")
			}
			texts = append(texts, s)
			single = append(single, mustCompile(t, []string{s}, nil, opt))
		}
		all := mustCompile(t, texts, nil, opt)
		for range 100 {
			b := []byte(text(0, 9) + texts[random.IntN(len(texts))][random.IntN(2):] + text(0, 9))
			if opt.IgnoreCase {
				b = []byte(strings.ToUpper(string(b)))
			}
			want := slices.ContainsFunc(single, func(p *Pattern) bool { return p.Match(b) })
			if all.Match(b) != want || (want && !all.MayContain(b)) {
				t.Fatalf("seed %d: %q in %q: want %v", seed, texts, b, want)
			}
			if want {
				matches++
			}
		}
	}
	if matches < 1000 || matches > 5000 {
		t.Errorf("%d of 6000 texts match", matches)
	}
}

// Some letters have cases of different lengths, such as ß and ẞ, or k and the Kelvin sign.
func TestAListIgnoresEveryCaseOfALetter(t *testing.T) {
	for r := range rune(0x20000) {
		other := unicode.SimpleFold(r)
		if utf8.RuneLen(other) == utf8.RuneLen(r) {
			continue
		}
		texts := slices.Repeat([]string{fmt.Sprintf("%c1%[1]c", r)}, maxSpelledOut+1)
		p := mustCompile(t, texts, nil, Options{IgnoreCase: true, Words: true})
		word := fmt.Sprintf("%c1%[1]c", other)
		before := "ſẞ\u212a" + word + " \xff"
		b := []byte(before + word + " ſ")
		if got, want := p.FindIndex(b), []int{len(before), len(before + word)}; !slices.Equal(got, want) || !p.MayContain(b) {
			t.Errorf("%q in %q: found at %v, want %v", texts[0], b, got, want)
		}
	}
}

func TestWordsAgreeWithGNUGrep(t *testing.T) {
	if version, _ := exec.Command("grep", "--version").Output(); !strings.Contains(string(version), "GNU grep") {
		t.Skip("needs GNU grep")
	}
	vocabulary := strings.Fields("Émile José Müller straße Москва мир Ελλάδα שלום سلام ٤٢ नमस्ते ภาษา 東京 ひらがな 서울 a_b 42 Ⅻ e\u0301 x²")
	separators := []string{"", " ", "-", ", ", "«", "—", "。", "\u00a0", "\u3000", "😀", "_", "'", "€"}
	random := rand.New(rand.NewPCG(1, 2))
	var lines []string
	for range 600 {
		line := ""
		for range 1 + random.IntN(3) {
			line += separators[random.IntN(len(separators))] + vocabulary[random.IntN(len(vocabulary))]
		}
		lines = append(lines, line)
	}
	compare := func(expression string, opt Options, flags ...string) {
		cmd := exec.Command("grep", append(flags, "-nE", "-e", expression)...)
		cmd.Env = append(os.Environ(), "LC_ALL=C.UTF-8")
		cmd.Stdin = strings.NewReader(strings.Join(lines, "\n"))
		want, _ := cmd.Output() // It exits with 1 if nothing matches.
		p := mustCompile(t, nil, []string{expression}, opt)
		var got strings.Builder
		for i, line := range lines {
			if p.Match([]byte(line)) {
				got.WriteString(strconv.Itoa(i+1) + ":" + line + "\n")
			}
		}
		if got.String() != string(want) {
			t.Errorf("%v %s:\n%s\nGNU grep has:\n%s", flags, expression, &got, want)
		}
	}
	if probe := exec.Command("sh", "-c", `echo é | LC_ALL=C.UTF-8 grep -q '^\w$'`); probe.Run() != nil {
		t.Skip("needs the locale C.UTF-8")
	}
	for _, word := range vocabulary {
		compare(word, Options{Grep: true, Words: true}, "-w")
		compare(fmt.Sprintf(`\b%[1]s\b|\<-%[1]s|%[1]s\>_|\B%[1]s$`, word), Options{Grep: true})
	}
	for _, class := range strings.Fields("alpha alnum upper lower space blank punct digit graph print") {
		compare(fmt.Sprintf(`^[[:%[1]s:]][^[:%[1]s:]]|[[:%[1]s:]]{4}$`, class), Options{Grep: true})
	}
	for _, e := range []string{`^\w+$`, `^\W\w+\W`, `\s\S+$`, `^\S+$`} {
		compare(e, Options{Grep: true})
	}
}

func FuzzCompile(f *testing.F) {
	f.Add(`\<[\x80-\xff\w]+\b|"a\n"`, []byte("é\xff a"))
	f.Fuzz(func(t *testing.T, text string, b []byte) {
		plain := mustCompile(t, []string{text}, nil, Options{})
		if !plain.Match([]byte(" " + text + " ")) {
			t.Errorf("%q does not match itself", text)
		}
		p, err := Compile(nil, []string{text}, Options{Grep: true})
		if err == nil && p.FindIndex(b) != nil && !p.MayContain(slices.Concat([]byte{0}, b, b)) {
			t.Errorf("%q matches %q, but rules it out", text, b)
		}
	})
}

func TestLimitOnWidth(t *testing.T) {
	var list []string
	for i := range maxWidth {
		list = append(list, fmt.Sprint("order-", i))
	}
	for expression, want := range map[string]error{
		strings.Repeat(`a{1000}`, 5):    nil,
		strings.Join(list, "|"):         nil,
		strings.Repeat(`a{1000}`, 6):    ErrTooWide,
		strings.Repeat(`\w{1,1000}`, 6): ErrTooWide,
		`((abcdef){10}){100}`:           ErrTooWide,
		strings.Repeat(`.`, maxWidth+1): ErrTooWide,
	} {
		if _, err := Compile(nil, []string{expression}, Options{}); !errors.Is(err, want) {
			t.Errorf("%.40s: got %v, want %v", expression, err, want)
		}
	}
}

package archtest

import (
	"fmt"
	"go/ast"
	"go/types"
	"slices"
	"strings"
)

// rules is what a tree is held against; see table_test.go for each field.
type rules struct {
	Folders     []string
	Restricted  map[string]restriction
	Independent map[string]restriction
	Writers     []string
	TestSupport []string
	Forbidden   map[string]string
	Exempt      map[string][]string
	Libraries   map[string][]string
}

// restriction lists the packages to which a rule does not apply, and gives the reason for the rule.
type restriction struct {
	Except []string
	Reason string
}

// level returns the position of a package's folder in the table: 0 for the top, and -1 if it is not listed.
func (r *rules) level(name string) int {
	folder, _, _ := strings.Cut(name, "/")
	return slices.Index(r.Folders, folder)
}

// whyNot returns the reason for which one package of the module may not import another, or nothing if it may.
func (r *rules) whyNot(name, imported string) string {
	if r.level(imported) < r.level(name) {
		return "imports point down; move what is needed below both, or let the caller pass it as a value"
	}
	if slices.Contains(r.TestSupport, name) {
		return ""
	}
	if slices.Contains(r.TestSupport, imported) {
		return "it is for tests only"
	}
	if rule, ok := r.Restricted[imported]; ok && !isBelowAny(name, rule.Except) {
		return rule.Reason
	}
	if rule, ok := r.Independent[name]; ok && r.level(imported) == r.level(name) && !slices.Contains(rule.Except, imported) {
		return rule.Reason
	}
	return ""
}

// check returns one line for each violation, each with its remedy, sorted.
func (r *rules) check(t *tree) []string {
	var bad []string
	for _, p := range t.packages {
		if r.level(p.name) < 0 {
			bad = append(bad, fmt.Sprintf("%s: package is in no folder of the table; move it into one, or add its folder to internal/archtest/table_test.go", p.name))
		}
		if len(p.files) > 0 && !slices.ContainsFunc(p.files, func(f *file) bool { return f.ast.Doc != nil }) {
			bad = append(bad, fmt.Sprintf("%s: package has no doc comment; say in doc.go what it is for and what it never does", p.name))
		}
		for _, f := range p.files {
			bad = append(bad, r.checkImports(t, p, f)...)
			if !slices.Contains(r.TestSupport, p.name) {
				bad = append(bad, r.checkProse(t, p, f)...)
			}
			if !slices.Contains(r.Writers, p.name) && !slices.Contains(r.TestSupport, p.name) {
				bad = append(bad, r.checkWrites(t, p, f)...)
			}
		}
	}
	slices.Sort(bad)
	return slices.Compact(bad)
}

func (r *rules) checkImports(t *tree, p *pkg, f *file) []string {
	var bad []string
	support := slices.Contains(r.TestSupport, p.name)
	for path := range f.imports {
		if imported := t.relative(path); imported != "" {
			if reason := r.whyNot(p.name, imported); reason != "" {
				bad = append(bad, fmt.Sprintf("%s: %s may not import %s: %s", f.name, p.name, imported, reason))
			}
			continue
		}
		if first, _, _ := strings.Cut(path, "/"); strings.Contains(first, ".") {
			if !r.mayUse(p.name, path) {
				bad = append(bad, fmt.Sprintf("%s: %s may not use the library %s; use it where the table allows it, or enter it there", f.name, p.name, path))
			}
			continue
		}
		for forbidden, remedy := range r.Forbidden {
			if below(path, forbidden) && !support && !slices.Contains(r.Exempt[forbidden], p.name) {
				bad = append(bad, fmt.Sprintf("%s: imports %s: %s", f.name, path, remedy))
			}
		}
	}
	return bad
}

func (r *rules) mayUse(name, path string) bool {
	for library, users := range r.Libraries {
		if below(path, library) && isBelowAny(name, users) {
			return true
		}
	}
	return false
}

// below tells whether path is parent or lies under it.
func below(path, parent string) bool {
	return path == parent || strings.HasPrefix(path, parent+"/")
}

// writes names the functions and methods that change a file system, by
// package. (*os.File).Write is not among them: a file to write to comes only
// from one of these, or is stdout.
var writes = map[string][]string{
	"os": {
		"Chmod", "Chown", "Chtimes", "CopyFS", "Create", "CreateTemp", "Lchown", "Link", "Mkdir", "MkdirAll", "MkdirTemp",
		"NewFile", "OpenFile", "Remove", "RemoveAll", "Rename", "Symlink", "Truncate", "WriteFile",
	},
	"syscall":               syscallWrites,
	"golang.org/x/sys/unix": syscallWrites,
}

var syscallWrites = []string{
	"Chmod", "Chown", "Creat", "Fallocate", "Fchmod", "Fchmodat", "Fchown", "Fchownat", "Ftruncate", "Futimes", "Futimesat",
	"Lchown", "Link", "Linkat", "Mkdir", "Mkdirat", "Mknod", "Mknodat", "Mmap", "Open", "Openat", "Openat2", "Pwrite", "Pwritev",
	"Rename", "Renameat", "Renameat2", "Rmdir", "Symlink", "Symlinkat", "Truncate", "Unlink", "Unlinkat", "UtimesNano",
	"UtimesNanoAt", "Utimes", "Write", "Writev",
}

const writeRemedy = "only repair/apply writes log data; a file that the user named goes through internal/outfile"

func (r *rules) checkWrites(t *tree, p *pkg, f *file) []string {
	var bad []string
	report := func(n ast.Node, what string) {
		bad = append(bad, fmt.Sprintf("%s:%d: names %s: %s", f.name, t.fset.Position(n.Pos()).Line, what, writeRemedy))
	}
	for path, spec := range f.imports {
		if writes[path] != nil && spec.Name != nil && spec.Name.Name == "." {
			report(spec, "everything of "+path+" (import .)")
		}
	}
	ast.Inspect(f.ast, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			if !f.compiled {
				return true
			}
			fn, ok := p.info.Uses[n].(*types.Func)
			if ok && fn.Pkg() != nil && slices.Contains(writes[fn.Pkg().Path()], fn.Name()) {
				report(n, fn.FullName())
			}
		case *ast.SelectorExpr:
			// Not compiled here, so without types: only what is called by its
			// package's name can be seen.
			x, ok := n.X.(*ast.Ident)
			if f.compiled || !ok {
				return true
			}
			for path, spec := range f.imports {
				if importName(path, spec) == x.Name && slices.Contains(writes[path], n.Sel.Name) {
					report(n, path+"."+n.Sel.Name)
				}
			}
		}
		return true
	})
	return bad
}

func importName(path string, spec *ast.ImportSpec) string {
	if spec.Name != nil {
		return spec.Name.Name
	}
	return path[strings.LastIndexByte(path, '/')+1:]
}

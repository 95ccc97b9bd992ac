package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// test is a test function.
type test struct {
	dir, name string
	isSweep   bool
}

// findTests returns the tests of a module, with these build flags. It reads the source, because go test -list would link
// every package first.
func findTests(module string, flags ...string) (tests []test, err error) {
	list := exec.Command("go", slices.Concat([]string{"-C", module, "list", "-json=Dir,TestGoFiles,XTestGoFiles"}, flags, []string{"./..."})...)
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("listing the packages of %s: %w", module, err)
	}
	for packages := json.NewDecoder(bytes.NewReader(out)); packages.More(); {
		var p struct {
			Dir                       string
			TestGoFiles, XTestGoFiles []string
		}
		if err := packages.Decode(&p); err != nil {
			return nil, err
		}
		var files []*ast.File
		for _, name := range slices.Concat(p.TestGoFiles, p.XTestGoFiles) {
			file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.Dir, name), nil, parser.SkipObjectResolution)
			if err != nil {
				return nil, err
			}
			files = append(files, file)
		}
		tests = append(tests, testsOf(files, p.Dir)...)
	}
	return tests, nil
}

// testsOf returns the tests of one package, by name.
func testsOf(files []*ast.File, dir string) (tests []test) {
	functions := map[string]*ast.BlockStmt{}
	for _, file := range files {
		for _, declaration := range file.Decls {
			if f, isFunction := declaration.(*ast.FuncDecl); isFunction && f.Recv == nil {
				functions[f.Name.Name] = f.Body
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(functions)) {
		if strings.HasPrefix(name, "Test") && name != "TestMain" {
			tests = append(tests, test{dir, name, usesSweep(name, functions, map[string]bool{})})
		}
	}
	return tests
}

// programs has the compiled tests of each package, by its directory.
type programs map[string]string

// compile writes the programs of some tests into a folder.
func compile(tests []test, folder string, flags ...string) (programs, error) {
	compiled := programs{}
	for _, t := range tests {
		if compiled[t.dir] != "" {
			continue
		}
		compiled[t.dir] = filepath.Join(folder, fmt.Sprint(len(compiled), ".test"))
		build := exec.Command("go", append([]string{"test", "-c", "-vet=off", "-ldflags=-s", "-o", compiled[t.dir]}, flags...)...)
		build.Dir = t.dir
		build.Stderr = os.Stderr
		if err := build.Run(); err != nil {
			return nil, fmt.Errorf("compiling the tests of %s: %w", t.dir, err)
		}
	}
	return compiled, nil
}

// result is that of one run of a test.
type result struct {
	output []byte
	took   time.Duration
	err    error
}

// run runs one test in a process of its own.
func (p programs) run(t test, environment []string, flags ...string) result {
	cmd := exec.Command(p[t.dir], append(flags, "-test.run=^"+t.name+"$")...)
	cmd.Dir = t.dir
	cmd.Env = append(cmd.Environ(), environment...)
	// A broker that a failed test leaves behind may keep the output open.
	cmd.WaitDelay = time.Minute
	start := time.Now()
	output, err := cmd.CombinedOutput()
	return result{output, time.Since(start), err}
}

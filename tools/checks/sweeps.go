package main

import (
	"cmp"
	"errors"
	"fmt"
	"go/ast"
	"go/types"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// sweep is a test that uses the package internal/sweep, with the time that it has had.
type sweep struct {
	test
	spent time.Duration
}

// usesSweep reports whether a function of a package uses internal/sweep, itself or through other functions of that package.
func usesSweep(name string, functions map[string]*ast.BlockStmt, seen map[string]bool) bool {
	if seen[name] || functions[name] == nil {
		return false
	}
	seen[name] = true
	for node := range ast.Preorder(functions[name]) {
		call, isCall := node.(*ast.CallExpr)
		if !isCall {
			continue
		}
		if called := types.ExprString(call.Fun); strings.HasPrefix(called, "sweep.") || usesSweep(called, functions, seen) {
			return true
		}
	}
	return false
}

// runSweeps gives each run a new seed, and the next run to the sweep that has had the least time. The first round has a random
// order, so that a few minutes do not always go to the same sweeps.
func runSweeps(minutes int) error {
	tests, err := findTests(".")
	if err != nil {
		return err
	}
	tests = slices.DeleteFunc(tests, func(t test) bool { return !t.isSweep })
	if len(tests) == 0 {
		return errors.New("no test uses internal/sweep")
	}
	folder, err := os.MkdirTemp("", "kafsck-sweeps-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(folder)
	compiled, err := compile(tests, folder)
	if err != nil {
		return err
	}
	top, err := os.Getwd()
	if err != nil {
		return err
	}
	var sweeps []*sweep
	for _, i := range rand.Perm(len(tests)) {
		sweeps = append(sweeps, &sweep{test: tests[i]})
	}
	var all tally
	for end := time.Now().Add(time.Duration(minutes) * time.Minute); time.Now().Before(end) && len(sweeps) > 0; {
		next := slices.MinFunc(sweeps, func(a, b *sweep) int { return cmp.Compare(a.spent, b.spent) })
		dir, err := filepath.Rel(top, next.dir)
		if err != nil {
			return err
		}
		seed := fmt.Sprint("KAFSCK_SWEEP=", 1+rand.IntN(1_000_000))
		r := compiled.run(next.test, []string{seed}, "-test.timeout=30m")
		all.add(next.test, fmt.Sprintf("%s go test ./%s -run '^%s$'", seed, filepath.ToSlash(dir), next.name), r)
		// Without a least charge, a quick sweep would fill the output.
		next.spent += max(r.took, 5*time.Second)
		if r.err != nil {
			sweeps = slices.DeleteFunc(sweeps, func(s *sweep) bool { return s == next })
		}
	}
	return all.conclude()
}

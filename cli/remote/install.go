package remote

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
)

// ServeFlag is the hidden flag of kafsck recover that answers a request on a node. Its value is the operation.
const ServeFlag = "serve"

// These operations take no request.
const (
	// PrintBuild prints Build, and nothing else.
	PrintBuild = "build"
	// Ping replies with the path of the program.
	Ping = "ping"
)

// The scripts have no single quote, newline or exclamation mark, which some login shells would change.
const (
	// eachPlace loops over the directories for a copy. A service's user often has no home that it can write.
	eachPlace = `for d in "$HOME/.kafsck" "${TMPDIR:-/tmp}/kafsck-$(id -u)" "/var/tmp/kafsck-$(id -u)"; do `
	// ownPlace passes over a directory that another user could have prepared.
	ownPlace = `[ -h "$d" ] && continue; [ -O "$d" ] || continue; `

	// readDirs reads the node's directories, up to an empty line, and makes their real paths the script's arguments.
	readDirs = `while IFS= read -r l && [ -n "$l" ]; do p=$(cd -- "$l" 2>/dev/null && pwd -P) && set -- "$@" "$p"; done; `
	// isOutside defines a function, outside PLACE DIR..., that fails for a place within one of the directories, or within
	// any other log directory. Kafka does not start with a foreign folder there, and its user's home can be one.
	isOutside = `outside() { p=$(cd -- "${1%/*}/" 2>/dev/null && pwd -P) || return 1; shift; ` +
		`while [ -n "$p" ]; do [ -e "$p/meta.properties" ] && return 1; for l; do [ "$l" = "$p" ] && return 1; done; p=${p%/*}; done; return 0; }; `
	// lacksRoom defines a function, full PLACE KIB, that succeeds only if df reports too little space.
	lacksRoom = `full() { set -- "$2" $(df -Pk "$1" 2>/dev/null | tail -n 1); [ "$5" -lt "$1" ] 2>/dev/null; }; `
)

// isThisBuild returns a shell function, fits, that tests a program.
func (c *Client) isThisBuild() string {
	var builds []string
	for _, b := range c.binaries {
		builds = append(builds, b.build)
	}
	return fmt.Sprintf(`fits() { case "$("$1" recover --%s=%s 2>/dev/null </dev/null)" in %s) ;; *) false ;; esac; }; `, ServeFlag, PrintBuild, strings.Join(builds, "|"))
}

func serving(program, operation string) string {
	return fmt.Sprintf(`exec %s recover --%s=%s; `, program, ServeFlag, operation)
}

// serveScript finds this build and runs it, in one request.
func (c *Client) serveScript(operation string) string {
	return c.isThisBuild() +
		`fits kafsck && ` + serving("kafsck", operation) +
		eachPlace + ownPlace + `fits "$d/kafsck" && ` + serving(`"$d/kafsck"`, operation) + `done; ` +
		`echo; echo "` + absentMark + `$(uname -sm)"`
}

// installScript stores its input, which gets its final name only if it is complete and runs.
func (c *Client) installScript(size int64) string {
	return c.isThisBuild() + isOutside + lacksRoom + readDirs + `umask 077; ` +
		eachPlace + `outside "$d" "$@" || continue; mkdir "$d" 2>/dev/null; ` + ownPlace + `f="$d/kafsck.$$"; ` +
		fmt.Sprintf(`full "$d" %d && { rmdir "$d" 2>/dev/null; continue; }; `, size>>10+1) +
		`echo exit >"$f" && chmod 700 "$f" && "$f" 2>/dev/null || { rm -f "$f"; rmdir "$d" 2>/dev/null; continue; }; ` + // a mount can forbid programs
		fmt.Sprintf(`cat >"$f" && [ $(wc -c <"$f") = %d ] && fits "$f" && mv -f "$f" "$d/kafsck" && `, size) + serving(`"$d/kafsck"`, Ping) +
		`rm -f "$f"; rmdir "$d" 2>/dev/null; echo "the copy in $d is incomplete or does not run; check the free space" >&2; exit 1; done; ` +
		fmt.Sprintf(`echo "none of $HOME, ${TMPDIR:-/tmp} and /var/tmp can take a program of %d MiB outside the log directories; put kafsck on the PATH there" >&2; exit 1`, size>>20+1)
}

// Install copies a binary to a host, outside its directories, and returns the path of the copy. It leaves a kafsck on
// the PATH as it is.
func (c *Client) Install(ctx context.Context, b *Binary, host string, dirs []string, meter *Meter) (path string, err error) {
	program, err := os.Open(b.Path)
	if err != nil {
		return "", err
	}
	defer program.Close()
	info, err := program.Stat()
	if err != nil {
		return "", err
	}
	var reply struct{ Program string }
	input := io.MultiReader(strings.NewReader(strings.Join(dirs, "\n")+"\n\n"), program)
	err = c.run(ctx, c.installScript(info.Size()), Call{Host: host, Input: input, Reply: &reply, Meter: meter})
	return reply.Program, err
}

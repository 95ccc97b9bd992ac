# The frame of .ci/run and .ci/full. Each of them defines the array sections and the function step, and then calls
# run_sections. It installs what is missing, and a failed section does not hide the ones after it.

# choose SECTION... narrows the sections to the given ones, or prints them for --list.
choose() {
	local name
	if [[ ${1:-} == --list ]]; then
		printf '%s\n' "${sections[@]}"
		exit
	fi
	for name; do
		if [[ " ${sections[*]} " != *" ${name%%=*} "* ]]; then
			echo "there is no section $name; choose from: ${sections[*]}" >&2
			exit 64
		fi
	done
	(($# == 0)) || sections=("$@")
}

passed=0
failed=0
report=()

# section NAME COMMAND... runs one step under a heading and keeps its time.
section() {
	local name=$1 start=$SECONDS result=ok
	shift
	printf '\n=== %s\n' "$name"
	if "$@"; then
		passed=$((passed + 1))
	else
		failed=$((failed + 1))
		result=FAILED
	fi
	report+=("$(printf '%-18s %5ds  %s' "$name" $((SECONDS - start)) "$result")")
	printf -- '--- %s: %s after %ds\n' "$name" "$result" $((SECONDS - start))
}

# runs NAME... reports whether one of these sections was chosen.
runs() {
	local name
	for name; do
		[[ " ${sections[*]%%=*} " != *" $name "* ]] || return 0
	done
	return 1
}

# machine installs what the steps below need.
machine() {
	local packages=()
	command -v git >/dev/null || packages+=(git)
	command -v make >/dev/null || packages+=(make)
	command -v gcc >/dev/null || packages+=(gcc libc6-dev) # the race detector
	if ! java_is_new_enough; then
		packages+=(openjdk-17-jdk-headless)
	fi
	command -v mvn >/dev/null || packages+=(maven)
	python3 -c 'import ensurepip' 2>/dev/null || packages+=(python3 python3-venv) # the lab, ruff and mypy
	command -v zstd >/dev/null || packages+=(zstd) # unpacks the recordings
	command -v jq >/dev/null || packages+=(jq) # a command of the manual
	command -v busybox >/dev/null || packages+=(busybox) # the printed commands have to run in a container
	command -v tmux >/dev/null || packages+=(tmux) # the terminal that the browser is tested in
	if runs live; then
		PATH=$PATH:/usr/sbin command -v krb5kdc >/dev/null || packages+=(krb5-kdc krb5-admin-server krb5-user openssl) # the restore over Kerberos
		PATH=$PATH:/usr/sbin command -v mkfs.xfs >/dev/null || packages+=(xfsprogs) # a file system that clones
		command -v ddrescue >/dev/null || packages+=(gddrescue) # the drill's failing disk
		dpkg -s libnss-wrapper &>/dev/null || packages+=(libnss-wrapper) # a user for each sshd
	fi
	! runs platforms || command -v qemu-aarch64 >/dev/null || packages+=(qemu-user)
	PATH=$PATH:/usr/sbin command -v mke2fs >/dev/null || packages+=(e2fsprogs) # the disks that salvage --scan is tested on
	! runs page || command -v "${CHROMIUM:-chromium}" >/dev/null || packages+=(chromium fonts-liberation)
	if ((${#packages[@]} > 0)); then
		echo "installing ${packages[*]}"
		apt-get update -qq &&
			DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${packages[@]}" || return 1
	fi
	if ! command -v go >/dev/null; then
		echo "Go is missing: install the version named in go.mod or a later one" >&2
		return 1
	fi
	go version && java_is_new_enough && javac -version && mvn -B -Dstyle.color=never -version | sed -n 1p && make --version | sed -n 1p
}

java_is_new_enough() {
	local version
	version=$(javac -version 2>&1) || return 1
	version=${version#javac }
	((${version%%.*} >= 17))
}

# tree prints what git sees changed or new in the work tree.
tree() {
	git status --porcelain --untracked-files=all 2>/dev/null || true
}

unchanged() {
	local now
	now=$(tree)
	if [[ $now != "$before" ]]; then
		echo "the tests left something in the tree:"
		diff <(printf '%s\n' "$before") <(printf '%s\n' "$now") || true
		return 1
	fi
}

# vet has its own section. To cache a result, go would spend minutes on the list of the files that cli has opened.
go_test() { GOFLAGS="$GOFLAGS -vet=off -count=1 -timeout=2h" go test "$@"; }

# run_sections [SECTION[=VALUE]...] calls step with the name and the value of each.
run_sections() {
	local name
	choose "$@"
	before=$(tree)
	section machine machine
	if ((failed > 0)); then
		echo "this machine lacks what the tests need" >&2
		exit 1
	fi
	# All but the race detector can do without C: the same for every step, so that nothing is compiled twice.
	export CGO_ENABLED=0
	# Without paths in the compiled packages, the installation from a clone reuses them too.
	GOFLAGS="$(go env GOFLAGS) -trimpath"
	export GOFLAGS

	for name in "${sections[@]}"; do
		section "$name" step "${name%%=*}" "$([[ $name != *=* ]] || echo "${name#*=}")"
	done
	section unchanged unchanged

	printf '\n=== summary\n'
	printf '%s\n' "${report[@]}"
	printf 'sections: %d passed, %d failed\n' "$passed" "$failed"
	((failed == 0))
}

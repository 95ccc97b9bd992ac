# make release builds these into .build/dist. Nothing is published.
version: 2
project_name: kafsck
dist: .build/dist

before:
  hooks:
    - make -s manual notices

builds:
  - &build
    id: kafsck
    env: [CGO_ENABLED=0]
    goos: [linux, darwin, windows]
    goarch: [amd64, arm64]
    flags: [-trimpath, -buildvcs=true]
    ldflags: ["-s -w -X kafsck/internal/buildinfo.releaseVersion=v{{ .Version }}"]
    mod_timestamp: "{{ .CommitTimestamp }}"
  - <<: *build
    id: kafsck-restore
    main: ./cmd/kafsck-restore
    binary: kafsck-restore

snapshot:
  version_template: "{{ .Env.VERSION }}"

archives:
  - wrap_in_directory: true
    format_overrides:
      - {goos: windows, formats: [zip]}
    files:
      - README.md
      - docs
      - deploy
      - conformance/java/PutBack.java
      - {src: .build/share/THIRD-PARTY-NOTICES, strip_parent: true}
      - {src: .build/share/man/*, dst: man, strip_parent: true}
      - {src: .build/share/completions/*, dst: completions, strip_parent: true}

nfpms:
  - formats: [deb, rpm]
    description: Offline forensics and repair for Kafka log directories
    maintainer: '{{ envOrDefault "MAINTAINER" "unspecified" }}'
    section: admin
    contents:
      - {src: .build/share/man/*, dst: /usr/share/man/man1/}
      - {src: .build/share/completions/kafsck.bash, dst: /usr/share/bash-completion/completions/kafsck}
      - {src: .build/share/completions/kafsck.fish, dst: /usr/share/fish/vendor_completions.d/kafsck.fish}
      - {src: .build/share/completions/_kafsck, dst: /usr/share/zsh/vendor-completions/_kafsck, packager: deb}
      - {src: .build/share/completions/_kafsck, dst: /usr/share/zsh/site-functions/_kafsck, packager: rpm}
      - {src: .build/share/THIRD-PARTY-NOTICES, dst: /usr/share/doc/kafsck/THIRD-PARTY-NOTICES}
      - {src: README.md, dst: /usr/share/doc/kafsck/README.md}
      - {src: docs, dst: /usr/share/doc/kafsck/docs, type: tree}
      - {src: deploy, dst: /usr/share/doc/kafsck/deploy, type: tree}
      - {src: conformance/java/PutBack.java, dst: /usr/share/doc/kafsck/conformance/java/PutBack.java}

checksum:
  name_template: checksums.txt

changelog:
  disable: true

release:
  disable: true

package cli

import "kafsck/internal/buildinfo"

func thisBuild() buildinfo.Build { return buildinfo.This() }

// version is what JSON output, plans and exports name as their writer.
func version() string { return thisBuild().Version }

//go:build !unix

package console

// DiscardTyped does nothing on this system.
func (a *App) DiscardTyped() {}

//go:build !linux && !darwin

package disk

func systemInodes(string) inodeCount { return inodeCount{} }

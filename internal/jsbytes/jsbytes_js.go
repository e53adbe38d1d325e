// Package jsbytes copies bytes between Go and JavaScript.
package jsbytes

import "syscall/js"

// FromJS returns a copy of a Uint8Array.
func FromJS(array js.Value) []byte {
	bytes := make([]byte, array.Length())
	js.CopyBytesToGo(bytes, array)
	return bytes
}

// ToJS returns a copy of bytes as a Uint8Array.
func ToJS(bytes []byte) js.Value {
	array := js.Global().Get("Uint8Array").New(len(bytes))
	js.CopyBytesToJS(array, bytes)
	return array
}

package journaltest

// Reserve is a journal.Reserve in memory.
type Reserve struct{ Data []byte }

// Load implements journal.Reserve.
func (r *Reserve) Load(bytes int) ([]byte, error) {
	loaded := make([]byte, bytes)
	copy(loaded, r.Data)
	r.Data = append(r.Data[:0], loaded...)
	return loaded, nil
}

// Overwrite implements journal.Reserve.
func (r *Reserve) Overwrite(data []byte, _ bool) error {
	copy(r.Data[:len(data)], data)
	return nil
}

// Close implements journal.Reserve.
func (r *Reserve) Close() error { return nil }

package engine

// An engine on a disk keeps a deleted key as a tombstone until a compaction removes it. Ascend and Descend step over tombstones, so a
// call that visits one pair may touch a million keys. A Walk counts those, and pauses when it has used up a budget.

// Toucher is a Reader that shows which keys it steps over.
type Toucher interface {
	// Touch is Ascend, or with reverse Descend, but also visits the deleted keys that it passes, with a nil value. The value of a pair
	// is never nil. hidden is the number of further records that it has passed, such as overwritten versions.
	Touch(from, to []byte, reverse bool, visit func(key, value []byte) bool) (hidden int, err error)
}

// touch is Touch for any reader. One that is no Toucher has no tombstones.
func touch(r Reader, from, to []byte, reverse bool, visit func(key, value []byte) bool) (hidden int, err error) {
	if toucher, is := r.(Toucher); is {
		return toucher.Touch(from, to, reverse, visit)
	}
	walk := r.Ascend
	if reverse {
		walk = r.Descend
	}
	return 0, walk(from, to, func(key, value []byte) bool {
		if value == nil {
			value = []byte{}
		}
		return visit(key, value)
	})
}

// Walk is the part of the range [From, To) that has not been visited yet. An empty To means no end.
type Walk struct {
	From, To []byte
	Reverse  bool
}

// Continue visits pairs until the range ends or visit returns false. It subtracts from the budget what it touches without visiting it,
// and visit may subtract more. Once the budget is used up, the walk pauses, and the next call goes on from there. Each call passes at
// least one key.
func (w *Walk) Continue(r Reader, budget *int, visit func(key, value []byte) bool) (paused bool, err error) {
	var passed []byte
	hidden, err := touch(r, w.From, w.To, w.Reverse, func(key, value []byte) bool {
		if paused = passed != nil && *budget <= 0; paused {
			if w.Reverse {
				w.To = append([]byte{}, passed...)
			} else {
				w.From = append([]byte{}, key...)
			}
			return false
		}
		passed = key
		if value == nil {
			*budget--
			return true
		}
		return visit(key, value)
	})
	*budget -= hidden
	return paused, err
}

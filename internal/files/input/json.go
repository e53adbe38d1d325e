package input

import "io"

// JSONLimits bound what parsing JSON costs.
type JSONLimits struct {
	Bytes int64
	// TokenBytes bounds a string or number, together with the white space around it.
	TokenBytes int64
	Depth      int
	// Elements bounds one array or object, and Values the elements of all.
	Elements, Values int
}

// The page's export of 100,000 puts has about 42 MiB and 1,300,000 values.
const (
	runBytesMax      = 128 << 20
	runTokenBytesMax = 4 << 20
	runDepthMax      = 100
	runElementsMax   = 100_000
	runValuesMax     = 4_000_000
)

// RunLimits bound a run's file. They are the same for the page.
var RunLimits = JSONLimits{Bytes: runBytesMax, TokenBytes: runTokenBytesMax, Depth: runDepthMax, Elements: runElementsMax, Values: runValuesMax}

// ReadJSON returns all of the text, unless it exceeds a limit. It leaves the syntax to the parser.
func ReadJSON(text io.Reader, limits JSONLimits) ([]byte, error) {
	var (
		elements          []int // of the open arrays and objects
		values            int
		tokenBytes        int64
		inString, escaped bool
	)
	return ReadAll(readerFunc(func(p []byte) (int, error) {
		n, err := text.Read(p)
		for _, b := range p[:n] {
			switch tokenBytes++; {
			case tokenBytes > limits.TokenBytes:
				return 0, Problemf(ErrTooLarge, "has a string or a stretch of white space of more than %s", Size(limits.TokenBytes))
			case escaped:
				escaped = false
			case b == '"':
				inString = !inString
			case inString:
				escaped = b == '\\'
			case len(elements) > 0 && (b == ']' || b == '}'):
				elements, tokenBytes = elements[:len(elements)-1], 0
			case b == '[', b == '{', b == ',' && len(elements) > 0:
				if b != ',' {
					elements = append(elements, 0)
				}
				elements[len(elements)-1]++
				values, tokenBytes = values+1, 0
				switch {
				case len(elements) > limits.Depth:
					return 0, Problemf(ErrTooLarge, "is nested more than %d levels deep", limits.Depth)
				case elements[len(elements)-1] > limits.Elements:
					return 0, Problemf(ErrTooLarge, "has a list of more than %d elements", limits.Elements)
				case values > limits.Values:
					return 0, Problemf(ErrTooLarge, "has more than %d values", limits.Values)
				}
			}
		}
		return n, err
	}), limits.Bytes)
}

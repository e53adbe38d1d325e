package raftcmdpb

// ResponseBytes returns the size of the keys and values in a response.
func ResponseBytes(response *RaftCommandResponse) int {
	bytes := len(response.GetCompareFailed().GetValue())
	for _, r := range response.GetResponses() {
		switch r := r.GetResponse().(type) {
		case *Response_Get:
			bytes += len(r.Get.GetValue())
		case *Response_Seek:
			bytes += len(r.Seek.GetKey()) + len(r.Seek.GetValue())
		case *Response_Scan:
			for _, pair := range r.Scan.GetPairs() {
				bytes += len(pair.GetKey()) + len(pair.GetValue())
			}
		}
	}
	return bytes
}

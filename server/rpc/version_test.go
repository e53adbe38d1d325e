package rpc

import "testing"

func TestOnlyVersionsOfRaftplayBefore04AreTooOld(t *testing.T) {
	for version, isTooOld := range map[string]bool{
		"0.1.0-dev": true, "0.2.0-dev": true, "0.3.0-dev": true,
		"0.4.0-dev": false, "0.10.0": false, "1.0.0": false, "": false, "etcd 3.5.0": false,
	} {
		if err := CheckVersion("S2", version); (err != nil) != isTooOld {
			t.Errorf("%q: %v", version, err)
		}
	}
}

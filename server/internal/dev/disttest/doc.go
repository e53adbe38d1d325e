// Package disttest has only tests: of what `make install` and `make dist` produce. The slow ones run with `make dist-test`.
package disttest

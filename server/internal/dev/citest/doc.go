// Package citest has only tests: of the scripts behind `make check`, `make test` and `make test-all`.
package citest

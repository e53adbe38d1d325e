// Package citest has only tests: of the scripts behind `make check` and `make test`.
package citest

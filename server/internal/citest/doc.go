// Package citest has only tests: of the scripts behind `make check`, `make test`, `make test-all` and `make mutate`.
package citest

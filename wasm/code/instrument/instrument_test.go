package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"golang.org/x/tools/cover"

	"raftplay/internal/swarm"
	"raftplay/internal/testing/skip"
	"raftplay/wasm/code/tracer"
)

// These tests take what `make` has written, so they check the very build that the page gets.
const (
	repository = "../../.."
	built      = "ui/build/code"
	replay     = "./wasm/code/instrument/testdata/replay"
)

func readIndex(t *testing.T) *index {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(repository, built, "sources.json"))
	if err != nil {
		skip.Missing(t, "the instrumented source is not there: run `make wasm`")
	}
	x := &index{}
	if err := json.Unmarshal(text, x); err != nil {
		t.Fatal(err)
	}
	return x
}

func output(t *testing.T, args ...string) []byte {
	t.Helper()
	command := exec.Command(args[0], args[1:]...)
	var complaints bytes.Buffer
	command.Dir, command.Stderr = repository, &complaints
	printed, err := command.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", strings.Join(args, " "), err, &complaints)
	}
	return printed
}

func TestProbesChangeNoHashOfTheSwarm(t *testing.T) {
	skip.Long(t)
	readIndex(t)
	const seeds = 200
	// The copy of raft has only the files of a build without tags.
	got := strings.Fields(string(output(t, "go", "run", "-tags=", "-overlay", built+"/overlay.json", replay, "hash", fmt.Sprint(seeds))))
	if len(got) != seeds {
		t.Fatalf("got %d hashes", len(got))
	}
	for i, hash := range got {
		seed := uint64(i + 1)
		// This program has no probes.
		if want, err := tracer.Hash((&swarm.Options{}).Plan(seed)); err != nil || hash != want {
			t.Errorf("seed %d: with probes, the hash is %s; without them, %s (error %v)", seed, hash, want, err)
		}
	}
}

func TestTheStatementsOfAStepInWasmAreThoseOfGosOwnCoverage(t *testing.T) {
	skip.Long(t)
	x := readIndex(t)
	const seeds = 20
	folder := t.TempDir()
	program := filepath.Join(folder, "replay.wasm")
	output(t, ".ci/wasm", "go", "build", "-overlay", built+"/overlay.json", "-o", program, replay)
	traces := json.NewDecoder(bytes.NewReader(output(t, ".ci/exec-wasm", program, "trace", fmt.Sprint(seeds))))
	packages := strings.Join([]string{replay, storePackage, simPackage, raftModule, raftModule + "/tracker", raftModule + "/quorum", raftModule + "/confchange"}, ",")
	covered := filepath.Join(folder, "covered")
	output(t, "go", "build", "-tags=", "-covermode=atomic", "-coverpkg", packages, "-o", covered, replay)
	output(t, covered, "cover", fmt.Sprint(seeds), folder)

	total := 0
	for seed := 1; seed <= seeds; seed++ {
		var words []uint32
		if err := traces.Decode(&words); err != nil {
			t.Fatal(err)
		}
		ran := map[int]bool{}
		for _, word := range words {
			if word%8 == 0 {
				ran[int(word/8)] = true
			}
		}
		profile := filepath.Join(folder, "profile.txt")
		output(t, "go", "tool", "covdata", "textfmt", "-i", filepath.Join(folder, fmt.Sprint(seed)), "-o", profile)
		for _, difference := range compare(t, x, ran, profile) {
			t.Errorf("seed %d: %s", seed, difference)
		}
		total += len(ran)
	}
	if total < 100*seeds {
		t.Errorf("only %d statements ran in all steps", total)
	}
}

// compare checks that a statement ran exactly if the block of Go's coverage that has it did, and that no block that ran lacks statements.
func compare(t *testing.T, x *index, ran map[int]bool, profile string) (differences []string) {
	t.Helper()
	profiles, err := cover.ParseProfiles(profile)
	if err != nil {
		t.Fatal(err)
	}
	blocks := map[string][]cover.ProfileBlock{}
	for _, p := range profiles {
		blocks[strings.Replace(strings.TrimPrefix(p.FileName, "raftplay/"), raftModule, "raft", 1)] = p.Blocks
	}
	withStatement := map[*cover.ProfileBlock]bool{}
	for number, s := range x.Statements {
		file, line, column := x.Files[x.Functions[s[0]].File], s[1], s[3]
		// Go's block begins after the colon of a case.
		if text := strings.Split(file.Text, "\n")[line-1][column-1:]; strings.HasPrefix(text, "case ") || strings.HasPrefix(text, "default:") {
			continue
		}
		block := innermostBlock(blocks[file.Name], line, column)
		withStatement[block] = true
		if want := block != nil && block.Count > 0; ran[number] != want {
			differences = append(differences, fmt.Sprintf("%s:%d ran: %t by the probes, %t by Go's coverage", file.Name, line, ran[number], want))
		}
	}
	for _, file := range x.Files {
		for i, block := range blocks[file.Name] {
			if block.Count > 0 && block.NumStmt > 0 && !withStatement[&blocks[file.Name][i]] {
				differences = append(differences, fmt.Sprintf("%s:%d ran, but has no probe", file.Name, block.StartLine))
			}
		}
	}
	return differences
}

// innermostBlock takes blocks in the order of their beginnings.
func innermostBlock(blocks []cover.ProfileBlock, line, column int) (found *cover.ProfileBlock) {
	for i, b := range blocks {
		hasBegun := b.StartLine < line || b.StartLine == line && b.StartCol <= column
		hasEnded := b.EndLine < line || b.EndLine == line && b.EndCol <= column
		if hasBegun && !hasEnded {
			found = &blocks[i]
		}
	}
	return found
}

func TestEachReferenceLeadsToALineWithItsName(t *testing.T) {
	x := readIndex(t)
	lines := make([][]string, len(x.Files))
	for i, file := range x.Files {
		lines[i] = strings.Split(file.Text, "\n")
	}
	isPartOfName := func(r rune) bool { return r == '_' || r >= '0' && r <= '9' || r|0x20 >= 'a' && r|0x20 <= 'z' }
	count := 0
	for _, file := range x.Files {
		units, offset := utf16.Encode([]rune(file.Text)), 0
		for i := 0; i < len(file.References); i += 2 {
			offset += file.References[i]
			end := offset
			for isPartOfName(rune(units[end])) {
				end++
			}
			name, definition := string(utf16.Decode(units[offset:end])), x.Definitions[file.References[i+1]]
			if line := lines[definition[0]][definition[1]-1]; name == "" || isPartOfName(rune(units[offset-1])) || !strings.Contains(line, name) {
				t.Fatalf("%s: %q leads to %q", file.Name, name, line)
			}
			count++
		}
	}
	if count < 10_000 {
		t.Errorf("there are only %d references", count)
	}
}

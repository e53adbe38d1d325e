// Package loglinetest wraps logs as collectors, terminals and people do, for tests.
package loglinetest

import (
	"encoding/json"
	"fmt"
	"html"
	"regexp"
	"strings"
	"time"
)

// Wrapping is one way in which a log reaches us.
type Wrapping struct {
	Name string
	// Wrap wraps the whole log of a member. Its lines must end with line feeds.
	Wrap func(member, log string) string
	// KeepsApart means that each row of the result is one line and names its member, so that the rows of several members can be mixed in
	// one file.
	KeepsApart bool
	// AddsTime means that each line gets a time. It is the line's own. A line without one gets that of the line before, and so does a line
	// with whole seconds that would be older.
	AddsTime bool
}

// Wrappings are the wrappings that must not change what a log says.
var Wrappings = []Wrapping{
	{Name: "plain", Wrap: func(_, log string) string { return log }},
	{Name: "CRLF with a BOM", Wrap: func(_, log string) string { return "\ufeff" + strings.ReplaceAll(log, "\n", "\r\n") }},
	{Name: "CR", Wrap: func(_, log string) string { return strings.ReplaceAll(log, "\n", "\r") }},
	{Name: "no last line end", Wrap: func(_, log string) string { return strings.TrimSuffix(log, "\n") }},
	{Name: "copytruncate", Wrap: func(_, log string) string { return strings.Repeat("\x00", 5000) + log }},
	{Name: "Markdown", Wrap: func(_, log string) string { return "```text\n" + log + "```\n" }},
	{Name: "tail", Wrap: func(member, log string) string { return "==> " + member + ".log <==\n" + log + "\n" }},

	prefix("quoted in mail", "> "),
	prefix("indented", "    "),
	prefix("list", "- "),
	prefix("cat -n", "   NUMBER\t"),
	prefix("grep -n", "NUMBER:"),
	prefix("grep", "logs/MEMBER.log:"),
	prefix("grep -n with context", "MEMBER.log-NUMBER-"),
	prefix("Compose", "MEMBER-1  | "),
	prefix("Compose in colour, with times", "\x1b[36mMEMBER_1  |\x1b[0m {2006-01-02T15:04:05.000000000Z} "),
	prefix("stern", "etcd-MEMBER etcd "),
	prefix("kubectl --prefix", "[pod/etcd-MEMBER/etcd] "),
	prefix("kubectl --prefix --timestamps", "[pod/etcd-MEMBER/etcd] {2006-01-02T15:04:05.999999999Z} "),
	prefix("CRI", "{2006-01-02T15:04:05.000000000Z} stderr F "),
	prefix("syslog", "{Jan _2 15:04:05} MEMBER etcd: "),
	prefix("RFC 5424", "<30>1 {2006-01-02T15:04:05.000000Z} MEMBER etcd 812 - - "),
	prefix("journalctl", "{Jan 02 15:04:05} MEMBER etcd[812]: "),
	prefix("journalctl in Chinese", "{1月 02 15:04:05} MEMBER etcd[812]: "),
	prefix("journalctl -o short-precise", "{Jan 02 15:04:05.000000} MEMBER etcd[812]: "),
	prefix("journalctl -o short-iso", "{2006-01-02T15:04:05-0700} MEMBER etcd[812]: "),
	prefix("journalctl -o short-iso-precise", "{2006-01-02T15:04:05.000000-07:00} MEMBER etcd[812]: "),
	prefix("journalctl -o short-full", "{Mon 2006-01-02 15:04:05 MST} MEMBER etcd[812]: "),
	prefix("journalctl -o short-monotonic", "[  NUMBER.000123] MEMBER etcd[812]: "),
	prefix("grep of a journal, quoted", "> all.log:NUMBER:{Jan 02 15:04:05} MEMBER etcd[812]: "),

	each("backticks", false, false, func(l line) string { return "`" + l.text + "`" }),
	each("colours", false, false, func(l line) string { return "\x1b[0;33m" + l.text + "\x1b[m\x1b[K" }),
	each("non-breaking spaces", false, false, func(l line) string { return strings.ReplaceAll(l.text, " ", "\u00a0") }),
	each("HTML", false, false, func(l line) string { return html.EscapeString(l.text) }),
	each("typographic quotes", false, false, func(l line) string {
		return strings.ReplaceAll(strings.NewReplacer(`{"`, "{“", `,"`, ",“", `:"`, ":“", `["`, "[“").Replace(l.text), `"`, "”")
	}),
	each("string", false, false, func(l line) string { return quote(l.text) }),
	each("escaped quotes", false, false, func(l line) string {
		if !strings.Contains(l.text, `"`) {
			return l.text
		}
		return strings.NewReplacer(`\`, `\\`, `"`, `\"`).Replace(l.text)
	}),
	each("journalctl -o short-unix", true, true, func(l line) string {
		return fmt.Sprintf("%d.%06d %s etcd[812]: %s", l.at.Unix(), l.at.Nanosecond()/1000, l.member, l.text)
	}),
	each("journalctl -o json", true, true, func(l line) string { return journal(l, quote(l.text)) }),
	each("journalctl -o json with colours", true, true, func(l line) string {
		return journal(l, strings.ReplaceAll(fmt.Sprint([]byte("\x1b[1m"+l.text)), " ", ","))
	}),
	each("journalctl -o json-pretty", false, true, func(l line) string { return indent(journal(l, quote(l.text))) }),
	each("logcli", true, true, func(l line) string {
		return fmt.Sprintf(`%s {container="etcd", pod=%q} %s`, l.at.Format(time.RFC3339), l.member, l.text)
	}),
	each("Grafana", false, true, func(l line) string { return fmt.Sprintf("%d\t%s\t%s", l.at.UnixMilli(), l.time(), l.text) }),
	each("k0s", true, true, func(l line) string {
		return fmt.Sprintf("%s %s k0s[812]: time=%q level=info msg=%q component=etcd stream=stderr",
			l.at.Format(time.Stamp), l.member, l.at.Format(time.DateTime), l.text)
	}),
	each("Docker", false, true, func(l line) string { return docker(l, l.text+"\n") }),
	each("Docker in parts", false, true, func(l line) string {
		return docker(l, l.text[:len(l.text)/2]) + "\n" + docker(l, l.text[len(l.text)/2:]+"\n")
	}),
	each("CRI in parts", false, true, func(l line) string {
		return l.time() + " stderr P " + l.text[:len(l.text)/2] + "\n" + l.time() + " stderr F " + l.text[len(l.text)/2:]
	}),
	each("Fluent Bit", true, true, fluent),
	each("Cloud Logging", true, true, func(l line) string {
		payload := `"textPayload":` + quote(l.text)
		if json.Valid([]byte(l.text)) {
			payload = `"jsonPayload":` + l.text
		}
		return fmt.Sprintf(`{"insertId":"x%d",%s,"resource":{"labels":{"pod_name":%q}},"severity":"ERROR","timestamp":%q}`,
			l.number, payload, l.member, l.time())
	}),
	each("jq", false, false, func(l line) string { return indent(l.text) }),

	document("Elasticsearch", `{"took":3,"hits":{"total":{"value":9},"hits":[`, ",", "]}}", false, hit),
	document("Elasticsearch, indented", `{"took":3,"hits":{"total":{"value":9},"hits":[`, ",", "]}}", true, hit),
	document("Loki", `{"data":{"result":[{"stream":{"pod":"MEMBER"},"values":[`, ",", "]}]}}", false, func(l line) string {
		return fmt.Sprintf(`["%d",%s]`, l.at.UnixNano(), quote(l.text))
	}),
	document("JSON array", "[\n", ",\n", "\n]", false, fluent),
	document("CSV", "Date,Host,Service,Message\n", "\n", "", false, func(l line) string {
		return fmt.Sprintf(`"%s","%s","etcd","%s"`, l.time(), l.member, strings.ReplaceAll(l.text, `"`, `""`))
	}),
	document("CSV with semicolons", "log;id;@timestamp;kubernetes.pod_name\n", "\n", "", false, func(l line) string {
		return fmt.Sprintf(`"%s";x%d;%s;%s`, strings.ReplaceAll(l.text, `"`, `""`), l.number, l.time(), l.member)
	}),
	document("TSV", "timestamp\tpod\tmessage\n", "\n", "", false, func(l line) string { return l.time() + "\t" + l.member + "\t" + l.text }),

	glue("glued", ""),
	glue("joined by spaces", " "),
	glue(`joined by \n`, `\n`),
	fold("terminal of 80 columns", 80, false),
	fold("terminal of 137 columns", 137, false),
	fold("wrapped at spaces", 100, true),
}

// line is a line of a log with what a collector knows about it.
type line struct {
	member, text string
	number       int
	at           time.Time
}

func (l line) time() string { return l.at.Format("2006-01-02T15:04:05.000000000Z") }

var ownTime = regexp.MustCompile(`(\d{4})[-/](\d\d)[-/](\d\d)[T ](\d\d:\d\d:\d\d(?:\.\d+)?) ?(?:([-+]\d\d):?(\d\d))?`)

func split(member, log string) []line {
	var lines []line
	var at time.Time
	for text := range strings.Lines(log) {
		if m := ownTime.FindStringSubmatch(text); m != nil {
			zone := "Z"
			if m[5] != "" {
				zone = m[5] + ":" + m[6]
			}
			own, _ := time.Parse(time.RFC3339, m[1]+"-"+m[2]+"-"+m[3]+"T"+m[4]+zone)
			if at.IsZero() {
				for i := range lines {
					lines[i].at = own.UTC()
				}
			}
			if strings.Contains(m[4], ".") || !own.Equal(at.Truncate(time.Second)) {
				at = own.UTC()
			}
		}
		lines = append(lines, line{member, strings.TrimSuffix(text, "\n"), len(lines) + 1, at})
	}
	return lines
}

func each(name string, keepsApart, addsTime bool, wrap func(line) string) Wrapping {
	return Wrapping{name, func(member, log string) string {
		var out strings.Builder
		for _, l := range split(member, log) {
			out.WriteString(wrap(l) + "\n")
		}
		return out.String()
	}, keepsApart, addsTime}
}

// prefix puts a pattern before each line. It may have MEMBER, NUMBER and a layout of package time in braces.
func prefix(name, pattern string) Wrapping {
	before, rest, timed := strings.Cut(pattern, "{")
	layout, after, _ := strings.Cut(rest, "}")
	return each(name, strings.Contains(pattern, "MEMBER"), timed, func(l line) string {
		text := strings.ReplaceAll(before+l.at.Format(layout)+after, "MEMBER", l.member)
		return strings.ReplaceAll(text, "NUMBER", fmt.Sprint(l.number)) + l.text
	})
}

func document(name, head, separator, tail string, indented bool, wrap func(line) string) Wrapping {
	return Wrapping{Name: name, AddsTime: true, Wrap: func(member, log string) string {
		var items []string
		for _, l := range split(member, log) {
			items = append(items, wrap(l))
		}
		text := strings.ReplaceAll(head, "MEMBER", member) + strings.Join(items, separator) + tail
		if indented {
			text = indent(text)
		}
		return text + "\n"
	}}
}

// glue replaces the line ends between lines with times. Nothing would show where other lines begin.
func glue(name, separator string) Wrapping {
	return Wrapping{Name: name, Wrap: func(member, log string) string {
		var out strings.Builder
		timedBefore := false
		for i, l := range split(member, log) {
			timed := ownTime.MatchString(l.text)
			if timed && timedBefore {
				out.WriteString(separator)
			} else if i > 0 {
				out.WriteString("\n")
			}
			out.WriteString(l.text)
			timedBefore = timed
		}
		return out.String() + "\n"
	}}
}

// fold breaks lines at a width. At spaces, it leaves words whole that are longer than the width.
func fold(name string, width int, atSpaces bool) Wrapping {
	return each(name, false, false, func(l line) string {
		var rows []string
		text := []rune(l.text)
		for len(text) > width {
			end, next := width, width
			if atSpaces {
				for end > 0 && text[end] != ' ' {
					end--
				}
				for end < len(text) && (end == 0 || text[end] != ' ') {
					end++
				}
				if next = end + 1; next >= len(text) {
					break
				}
			}
			rows, text = append(rows, string(text[:end])), text[next:]
		}
		return strings.Join(append(rows, string(text)), "\n")
	})
}

func quote(text string) string {
	quoted, _ := json.Marshal(text)
	return string(quoted)
}

// indent writes JSON over several rows, and returns other text as it is.
func indent(text string) string {
	indented, err := json.MarshalIndent(json.RawMessage(text), "", "  ")
	if err != nil {
		return text
	}
	return string(indented)
}

func journal(l line, message string) string {
	return fmt.Sprintf(`{"__CURSOR":"s=1;i=%x","__REALTIME_TIMESTAMP":"%d","PRIORITY":"6","MESSAGE":%s,"_PID":"812","SYSLOG_IDENTIFIER":"etcd","_HOSTNAME":%q}`,
		l.number, l.at.UnixMicro(), message, l.member)
}

func docker(l line, text string) string {
	return fmt.Sprintf(`{"log":%s,"stream":"stderr","time":%q}`, quote(text), l.time())
}

func fluent(l line) string {
	return fmt.Sprintf(`{"@timestamp":%q,"stream":"stderr","log":%s,"kubernetes":{"pod_name":%q,"container_name":"etcd","host":"n1"}}`,
		l.time(), quote(l.text), l.member)
}

func hit(l line) string { return fmt.Sprintf(`{"_id":"x%d","_source":%s}`, l.number, fluent(l)) }

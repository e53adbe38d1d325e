package parse

import (
	"fmt"
	"strings"
	"time"
)

var (
	clockLayouts = []string{"15:04:05", "15:04"}
	dateLayouts  = []string{
		time.RFC3339, "2006-01-02T15:04Z07:00", "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05", "2006-01-02T15:04", time.DateOnly,
	}
)

// Since reads a past time: a duration before now, with or without "ago"; the last time that the clock showed such as 03:00; "today" or
// "yesterday"; or a date, with or without a time and an offset. The zone is that of now.
func Since(text string, now time.Time) (time.Time, error) {
	text = strings.Join(strings.Fields(Plain(text)), " ")
	year, month, day := now.Date()
	midnight := time.Date(year, month, day, 0, 0, 0, 0, now.Location())
	switch strings.ToLower(text) {
	case "now":
		return now, nil
	case "today":
		return midnight, nil
	case "yesterday":
		return midnight.AddDate(0, 0, -1), nil
	}
	for _, layout := range clockLayouts {
		if clock, err := time.Parse(layout, text); err == nil {
			at := time.Date(year, month, day, clock.Hour(), clock.Minute(), clock.Second(), clock.Nanosecond(), now.Location())
			if at.After(now) {
				at = at.AddDate(0, 0, -1)
			}
			return at, nil
		}
	}
	date := strings.ReplaceAll(strings.Replace(strings.ToUpper(text), " ", "T", 1), " ", "")
	for _, layout := range dateLayouts {
		if at, err := time.ParseInLocation(layout, date, now.Location()); err == nil {
			return at, nil
		}
	}
	if bareNumber.MatchString(text) && text != "0" {
		return time.Time{}, fmt.Errorf("%q has no unit: write %sm for minutes, or %sh for hours", text, text, text)
	}
	d, err := Duration(strings.TrimSuffix(text, " ago"))
	if err != nil {
		return time.Time{}, fmt.Errorf("%q is neither a duration such as 90m or 2d, nor a time such as 03:00 or 2026-12-29 03:00", text)
	}
	return now.Add(-d.Abs()), nil
}

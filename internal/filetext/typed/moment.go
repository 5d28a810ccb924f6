package typed

import "time"

// Moment reads an age such as 2h, or a day with or without a time, in the zone of now. span is the last unit that the text
// names, such as a day, or 0 for an age.
func Moment(text string, now time.Time) (at time.Time, span time.Duration, ok bool) {
	if age, ok := Time(text); ok && (age > 0 || text != "0") {
		return now.Add(-age), 0, true
	}
	for _, form := range []struct {
		layout string
		span   time.Duration
	}{{time.DateTime, time.Second}, {"2006-01-02T15:04:05", time.Second}, {"2006-01-02 15:04", time.Minute}, {time.DateOnly, 24 * time.Hour}} {
		if at, err := time.ParseInLocation(form.layout, text, now.Location()); err == nil {
			return at, form.span, true
		}
	}
	return time.Time{}, 0, false
}

package services

import "time"

// RenewalDue returns when a service's certificate becomes a warning: in the last tenth of its life, but at most 14 days
// ahead. An automatic renewal comes earlier, whatever the life is.
func RenewalDue(from, until time.Time) time.Time {
	return until.Add(-min(until.Sub(from)/10, 14*24*time.Hour))
}

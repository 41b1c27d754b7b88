package folio

import (
	"encoding/base64"
	"encoding/json"
	"strconv"
	"strings"
	"sync"
	"time"
)

// laneIdleMax: a cluster keeps a lane for at least this long.
const laneIdleMax = time.Hour

// lanes are the idempotency keys that a client generates (../README.md). A lane carries one draw at a time, and the
// cluster keeps only its newest key.
type lanes struct {
	mutex  sync.Mutex
	client string
	opened int
	// free is a stack, so that as few lanes as possible stay in use.
	free []lane
}

type lane struct {
	name string
	// turn of its next draw.
	turn int64
	// succeededAt is by the wall clock alone, which also runs while the machine sleeps.
	succeededAt time.Time
}

// take also drops lanes that never drew: at the limit of keys they would hide those that still work.
func (l *lanes) take() lane {
	oldest := time.Now().Add(-laneIdleMax)
	l.mutex.Lock()
	defer l.mutex.Unlock()
	for len(l.free) > 0 {
		top := l.free[len(l.free)-1]
		l.free = l.free[:len(l.free)-1]
		if top.succeededAt.After(oldest) {
			return top
		}
	}
	return l.open()
}

// renew starts over under a new name: the lanes have expired, or a copy of this client uses them.
func (l *lanes) renew() lane {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.client, l.free = "", nil
	return l.open()
}

func (l *lanes) open() lane {
	if l.client == "" {
		l.client = base64.RawURLEncoding.EncodeToString(randomBytes(12))
	}
	l.opened++
	return lane{name: l.client + "." + strconv.Itoa(l.opened), turn: 1}
}

// release ends a lane's draw. A lane in doubt is never used again, so that the key in the error keeps finding its number.
func (l *lanes) release(used lane, failure *Error) {
	if failure == nil {
		used.turn++
		used.succeededAt = time.Now().Round(0)
	} else if failure.Code == OutcomeUnknown || failure.Code == InternalError {
		return
	}
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.free = append(l.free, used)
}

func (l lane) newKey() string {
	return "~" + l.name + "~" + strconv.FormatInt(l.turn, 10) + "~" + base64.RawURLEncoding.EncodeToString(randomBytes(6))
}

const subjectsMax = 10_000

// lanesBySubject keeps each caller's lanes apart, as the cluster does. It would reject a lane's next turn from another one.
type lanesBySubject struct {
	mutex sync.Mutex
	lanes map[string]*lanes
}

func (s *lanesBySubject) of(authorization string) *lanes {
	subject := subjectOf(authorization)
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if s.lanes == nil {
		s.lanes = map[string]*lanes{}
	}
	if s.lanes[subject] == nil {
		for other := range s.lanes {
			if len(s.lanes) < subjectsMax {
				break
			}
			delete(s.lanes, other)
		}
		s.lanes[subject] = &lanes{}
	}
	return s.lanes[subject]
}

// subjectOf returns the subject of a JWT, which stays the same when the token is renewed. Any other token stands for itself.
func subjectOf(authorization string) string {
	_, rest, _ := strings.Cut(authorization, ".")
	encoded, _, isJWT := strings.Cut(rest, ".")
	if !isJWT {
		return authorization
	}
	var claims struct{ Sub string }
	decoded, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil || json.Unmarshal(decoded, &claims) != nil || claims.Sub == "" {
		return authorization
	}
	return claims.Sub
}

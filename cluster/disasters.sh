# Sourced by compose.sh and kubernetes/recover.sh, so that both choose a survivor and set data aside in the same way.

fail() {
  printf '%s: %s\n' "${0##*/}" "$1" >&2
  exit "${2:-1}"
}

# Sets $answer, unless --yes has.
ask() {
  if [ -z "$answer" ]; then
    printf '%s Type "yes": ' "$1" >&2
    read -r answer || true
  fi
}

require_distance() {
  hint=$1 && shift
  case " $* " in
    *' --safety-distance'[\ =]*) ;;
    *) fail "add --safety-distance N: more than any sequence $hint" 2 ;;
  esac
}

# With these exit codes, `folio` has refused before it changed anything.
has_refused() { [ "$1" -eq 2 ] || [ "$1" -eq 4 ]; }

# A script that moves the old data of each folder into a subfolder, as `folio restore --replace` does. A node that
# finds such a subfolder won't create a new cluster. The signing key stays in place, and so does store-sales, the
# only copy of a store's offline sales.
SET_ASIDE='
  for folder; do
    cd "$folder"
    aside=before-restore-$(date -u +%Y-%m-%dT%H-%M-%S.000Z)
    for name in state state-* claim log restoring recovering; do
      if [ -e "$name" ]; then
        mkdir -p "$aside"
        mv "$name" "$aside"
      fi
    done
  done
  sync'

# Takes pairs of an id and a folder, and prints what `folio recover` says about each before it asks. Lines start with the id.
# Those with @ are the data to decide by (README.md#what-the-scripts-read), and the others are for the operator:
#   2 @log cluster=770748d1… kind=voter term=4 index=812 suspect=false others=1,3
#   2 log ends at entry 812 of term 4; newest term known: 5
KILLED='was killed or did not start'
SURVEY='
  while [ $# -gt 0 ]; do
    # A folder that may not be entered must not pass for an empty one.
    if ! names=$(ls "$2/" 2>&1); then
      printf "%s\n" @unreadable "folio: $names" | sed "s/^/$1 /"
    elif printf "%s\n" "$names" | grep -qx log; then
      { FOLIO_SCRIPT=true folio recover --new-cluster --data-dir "$2" --node-id "$1" || [ $? -lt 126 ] || echo "'$KILLED'"; } 2>&1 |
        sed "s/^/$1 /"
    fi
    shift 2
  done'

without_data() { printf '%s\n' "$1" | sed '/^[0-9] @/d'; }

# The preview of a restore, without the rows and sentences about the proposed safety distance.
without_distance() {
  printf '%s\n' "$1" | grep -vE -e '^@distance |proposed_safety_distance|distance_if_stopped'
}

with_distance() { printf '%s\n' "$1" | sed 's/^@distance //'; }

# summarize NAME SURVEYS
summarize() { echo "$2" | sed -nE -e "s/^([0-9]) @summary /$1-\1: /p" -e "s/^([0-9]) (folio:|$KILLED)/$1-\1: \2/p"; }

# The lines of $surveys for some ids, such as 135 or 1-3.
surveys_of() { echo "$surveys" | sed -n "/^[$1] /p"; }

clusters_in() { echo "$1" | sed -n 's/^[0-9] @log cluster=\([0-9a-f]*\) .*/\1/p' | sort -u; }

# The id of the surveyed node with the newest log: the highest term, then the highest index, then the lowest id.
# A node whose state is suspect is only chosen if there is no other.
newest_log() {
  logs=$(echo "$1" | sed -n 's/^\([0-9]\) @log .* term=\([0-9]*\) index=\([0-9]*\) .*/\2 \3 \1/p')
  suspects=$(echo "$1" | sed -n 's/^\([0-9]\) @log .* suspect=true .*/\1/p' | tr -d '\n')
  sound=$(echo "$logs" | sed "/ [0$suspects]\$/d")
  echo "${sound:-$logs}" | sort -k1,1nr -k2,2nr -k3,3n | sed -n '1s/.* //p'
}

# Whether most of $survivor's voters still have their data. Learners have longer ids.
has_majority() {
  fellows=$(echo "$surveys" | sed -n "s/^$survivor @log .* others=\([0-9,]*\).*/\1/p" | tr , '\n' | grep -x '[0-9]' | tr -d '\n')
  own=$(clusters_in "$(surveys_of "$survivor")")
  intact=$(surveys_of "$survivor$fellows" | grep -c "^. @log cluster=$own kind=voter ")
  [ "$intact" -gt 1 ] && [ $((2 * intact)) -gt $((${#fellows} + 1)) ]
}

# How to go on if a volume can't be read. Takes the commands that replace it with an empty one.
without_volume() {
  echo "To go on without it, name the node to continue with, and choose a safety distance that covers what only this volume has.
Its data is then moved aside. If the volume can't be written either, copy what you can, and delete it instead: $1"
}

# Shows what may be lost with $survivor, and asks. Takes the nodes' name without the id, and an optional warning.
confirm_survivor() {
  shown=''
  if [ -z "$answer" ]; then
    shown=$(without_data "$surveys" | sed -n "s/^$survivor //p")
    printf '\n%s\n\n' "$shown"
  fi
  if has_majority; then
    echo "Warning: a majority of the voters still has its data. If they only can't start or reach each other, fix that instead: nothing is lost."
  fi
  [ -z "${2:-}" ] || echo "Warning: $2"
  ask "This continues with only the data of $1-$survivor, and moves that of the other nodes aside."
  [ "$answer" = yes ]
}

# Runs `folio recover`, which says again what may be lost, and drops the lines of its stderr that confirm_survivor has shown.
without_repeats() {
  [ -n "$shown" ] || { "$@"; return; }
  # A pipeline has the exit code of its last command, so the first one's travels through descriptor 4.
  { recover_code=$({ { "$@" 2>&1 >&3 3>&- 4>&- && echo 0 >&4 || echo $? >&4; } | grep -vxF -e "$shown" >&2 || true; } 4>&1); } 3>&1
  return "${recover_code:-1}"
}

#!/bin/sh
# Stands in for docker in test/deploy/survey.slow.test.ts. It runs surveys and previews on this machine, with the
# volumes below the current folder, and does nothing else.
case $* in
  *' --entrypoint sh restore -ec '*'folio recover '*)
    while [ "$1" != -ec ]; do shift; done
    script=$2 && shift 2
    exec sh -ec "$script" $(echo "$*" | sed 's| /| ./|g')
    ;;
  *' -e FOLIO_SCRIPT=true restore restore '*) FOLIO_SCRIPT=true folio preview ;;
  *' restore restore '*) folio preview ;;
esac

#!/bin/sh
# Prometheus reads no variables, so this starts it on a copy of this folder that has the nodes' TLS settings and key.
set -eu
mkdir -p /tmp/folio
cd /tmp/folio
for file in /etc/prometheus/*; do ln -sfn "$file" .; done
rm prometheus.yml

# The first key, without its name and its quotes.
printf '%s\n' "${MONITORING_KEYS%%,*}" | sed -e 's/^.*: //' -e 's/^[ "'\'']*//' -e 's/[ "'\'']*$//' >monitoring.key
sed -e "${TLS_DIR:+s/^\( *\)#tls /\1/}" -e "${MONITORING_KEYS:+s/^\( *\)#key /\1/}" /etc/prometheus/prometheus.yml >prometheus.yml
exec prometheus --config.file=/tmp/folio/prometheus.yml "$@"

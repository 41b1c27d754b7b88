# Runs in the `drill` service: compose.sh passes it to `sh -e`, with the source ("-" for stdin) and the restore's options.
source=$1 && shift
if [ "$source" = - ]; then
  source=/tmp/folio.backup
  cat >"$source"
fi
folio restore "$source" --safety-distance 1000 "$@" --drill --data-dir /data --node-id 1 --address 127.0.0.1:7070 \
  --no-next-steps -o table

# Without the settings of .env, the node has no archive, no credentials for one and no peers. It only listens on loopback.
key=$(od -An -N16 -tx1 /dev/urandom | tr -d ' ')
alone() {
  env -i PATH="$PATH" FOLIO_CONTAINER=true ADMIN_API_KEYS="$key" NODE_ID=1 PEERS=1=127.0.0.1:7070 HOST=127.0.0.1 \
    DATA_DIR=/data LOG_LEVEL=error folio "$@"
}
alone node &
# The node verifies its files before it listens, which can take longer than the deadline below.
until node -e 'net.connect(8080, "127.0.0.1", () => process.exit())' 2>/dev/null; do
  kill -0 $! 2>/dev/null || break
  sleep 1
done
alone audit --limit 1 --deadline 300000 >/dev/null

echo
# About 20 000 records, because a cluster may never use documents.
alone audit --newest-first --all -o json | head -n 500000 | awk '
  /^    \{/ { record = "" }
  /^      "(time|kind|prefix|first_full_number|document_ref)": / { sub(/^ +/, "  "); sub(/,$/, ""); record = record "\n" $0 }
  /^    \}/ && record ~ /"document_ref": "[^"]/ { found = record; exit }
  END { print found ? "The newest document:" found : "None of the newest audit records names a document." }'
echo "The drill succeeded: the restored node started and served its audit trail. Its container and data are now removed."

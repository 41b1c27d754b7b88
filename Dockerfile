# One Folio node: docker build -t folio:local .

FROM node:24-bookworm-slim AS build
WORKDIR /folio
COPY package.json package-lock.json .npmrc ./
# Without scripts: that of Folio itself would build what is not here yet, and the libraries bring compiled code.
RUN npm ci --omit=dev --ignore-scripts && mv node_modules /libraries && npm ci --include=dev --ignore-scripts
# `npm sbom` reads the name of every workspace, although none of them is installed.
COPY .ci/package.json .ci/
COPY bench/package.json bench/
COPY test/package.json test/
COPY tsconfig.json ./
COPY scripts scripts
COPY proto proto
COPY docs/operations/alerts.md docs/operations/alerts.md
COPY docs/examples docs/examples
COPY src src
COPY cluster cluster
RUN node scripts/prepare.mjs --folio && node scripts/sbom.mjs --manifests > sbom.cdx.json
# A node can't write its code cache in the final image, so it is filled here. It only serves the same user and flags.
RUN install -d -o 1000 dist/bin/folio/code-cache \
  && setpriv --reuid=1000 node --no-memory-reducer dist/bin/folio/main.js node --help > /dev/null \
  && chown -R 0 dist/bin/folio/code-cache && chmod -R a+rX dist/bin/folio/code-cache

# Node and what runs: no npm, no compiler.
FROM debian:bookworm-slim
LABEL org.opencontainers.image.title="Folio" \
  org.opencontainers.image.description="Raft-replicated sequential document numbers for ERP and billing systems" \
  org.opencontainers.image.version="0.25.0" \
  org.opencontainers.image.licenses="MIT"
COPY --from=build /usr/local/bin/node /usr/local/bin/node
RUN node --version && groupadd --gid 1000 node && useradd --uid 1000 --gid node node && install -d -o node -g node /data /archive
# The flag keeps a quiet node fast: docs/performance.md
RUN printf '#!/bin/sh\nexec node --no-memory-reducer /folio/dist/bin/folio/main.js "$@"\n' > /usr/local/bin/folio && chmod +x /usr/local/bin/folio
WORKDIR /folio
# FOLIO_CONTAINER: settings may start with FOLIO_, and commands call the container's own node.
ENV NODE_ENV=production HOST=0.0.0.0 DATA_DIR=/data FOLIO_CONTAINER=true
# By its number: Kubernetes cannot tell whether a name is root's (runAsNonRoot).
USER 1000
# Nothing else is written, so the root can be read-only.
VOLUME /data /tmp
EXPOSE 8080 9090 7070
# A node that is told to stop hands leadership over and drains first.
STOPSIGNAL SIGTERM
# The start period ends once the node has verified its files and listens. A node that fails before that exits.
HEALTHCHECK --interval=10s --timeout=30s --start-period=24h --retries=3 \
  CMD ["node", "-e", "require(process.env.TLS_DIR || process.env.FOLIO_TLS_DIR ? 'https' : 'http').get({ port: process.env.PORT || 8080, path: '/livez', rejectUnauthorized: false }, (answer) => process.exit(answer.statusCode === 200 ? 0 : 1)).on('error', () => process.exit(1))"]
ENTRYPOINT ["folio"]
CMD ["node"]
# Last, so that a new version reuses all layers above.
COPY --from=build /libraries node_modules
COPY --from=build /folio/sbom.cdx.json ./
COPY --from=build /folio/dist/bin dist/bin
COPY --from=build /folio/src/generated/frozen-rules.cjs src/generated/
COPY package.json LICENSE ./

// The order of the folders, as import rules for .ci/dependency-cruiser.cjs.

const layers = [
  "lib",
  "raft",
  "sequence",
  "server/api",
  "server/legacy",
  "client",
  "server/config",
  "server/recovery",
  "server/node",
  "server/public",
  "tools/api-calls",
  "tools/lists",
  "tools/verify",
  "tools/doctor",
  "tools/number-rows",
  "tools/cli",
  "tools/console",
];

/**
 * The order of the parts inside src/server/api and src/server/node. A file directly in those folders that isn't listed
 * here wires the parts together, and may import all of them.
 */
const innerLayers = {
  api: `backend.ts auth/ schema/ observability/ endpoint/ rest/ grpc/ openapi/ audit/ events/ import/ sequences/ periods/
    numbers/ cluster/ demo/`,
  node: `telemetry/ replica-calls.ts read-turns.ts draw-pause.ts backend.ts access-problems.ts configured-keys.ts
    join/ plugins/ bootstrap/ tasks/ workers/`,
};

module.exports = [
  ...layers.slice(0, -1).map((layer, position) => ({
    name: "layers-import-downwards",
    comment: "A folder of src imports only the folders listed before it. The shop's mount points are the exception.",
    severity: "error",
    from: { path: `^src/${layer}/` },
    to: { path: `^src/(${layers.slice(position + 1).join("|")})/` },
  })),
  ...Object.entries(innerLayers).flatMap(([folder, list]) =>
    list.split(/\s+/).map((part, position, parts) => ({
      name: "inner-layers-import-downwards",
      comment:
        "A part of api or node imports only the parts listed before it, so no folders import each other in a circle.",
      severity: "error",
      from: { path: `^src/server/${folder}/${part}` },
      to: {
        path: `^src/server/${folder}/`,
        pathNot: `^src/server/${folder}/(${parts.slice(0, position + 1).join("|")})`,
      },
    })),
  ),
];

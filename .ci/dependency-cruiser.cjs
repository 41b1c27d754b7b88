// Which folder may import which. `.ci/checks/imports.mjs` runs this and asserts that it looked
// at the modules and that it catches a violation.

/** These read values of unknown shape in place of a cast, so every folder may import them. */
const unknownValues = "^src/lib/(properties|thrown)\\.ts$";

/** `folder` may import only what matches one of `allowed`: files, packages and Node's built-ins alike. */
function only(name, folder, allowed, comment, except) {
  return {
    name,
    comment,
    severity: "error",
    from: { path: folder, ...(except === undefined ? {} : { pathNot: except }) },
    to: { path: ".+", pathNot: [...allowed, unknownValues] },
  };
}

const never = (name, from, to) => ({ name, severity: "error", from, to });

/** Adapters do I/O and wait: that is what they are for. */
const builtIns = "^[a-z_:/0-9]+$";
/** Built-ins that do no I/O and know no time. */
const pureBuiltIns = "^(node:)?(crypto|buffer|util|assert|events)$";
/** Libraries that become part of folio itself, and so are installed for its build only. */
const bundled =
  "^node_modules/(@aws-sdk/client-s3|@commander-js/extra-typings|@exodus/bytes|@fastify/[^/]+|@grpc/reflection|@peculiar/x509|@opentelemetry/[^/]+|@zip.js/zip.js|close-with-grace|opossum|csv-parse|dotenv|fast-json-stringify|fastify|fflate|find-my-way|grpc-health-check|jose|pg|pino|prom-client|reflect-metadata|saxen|stream-chain|stream-json|string-width|typebox|yaml)/";
const shopLevels = "^src/shop/domain/levels\\.ts$";
const wire = "^node_modules/@bufbuild/protobuf/";
const raftTypes = "^src/raft/core/";
/** How a configuration is written: the same in the log, in the state and between peers. */
const configurationRecord = "^src/raft/configuration-codec\\.ts$";
const logStorePort = "^src/raft/storage/log-store\\.ts$";
const stateStorePort = "^src/raft/storage/state-store\\.ts$";
/** What a snapshot looks like on its way: pure. */
const snapshotFormat = "^src/raft/storage/snapshot/(stream|header|errors)\\.ts$";

/** Raft's entry points. Only the last two reach a disk or a network. */
const raftMachine = "^src/raft/machine\\.ts$";
const raftCauses = "^src/raft/causes\\.ts$";
const raftOffline = "^src/raft/offline\\.ts$";
const raftHost = "^src/raft/host\\.ts$";
const raftFolders = "^src/raft/data-dir/local-folders\\.ts$";

/** The entry points of the numbering rules. Those in `sequenceRules` import nothing from sequence/machine. */
const sequenceRules =
  "^src/sequence/(public/(names|definitions|formats|requests|advice|reports)|definition/civil-date)\\.ts$";
const sequenceProofs = "^src/sequence/public/proofs\\.ts$";
const sequenceQueries = "^src/sequence/public/queries\\.ts$";
const sequenceMachine = "^src/sequence/public/(host|offline)\\.ts$";

/** The tools' entry points to the server (src/server/README.md). Only the first also loads in a browser. */
const serverApi = "^src/server/public/api\\.ts$";
const serverEntries = "^src/server/public/(api|basics|settings|sequences-file|backups|recovery|node)\\.ts$";
/** The programs that call a node, with the shop's parts of them. */
const tools = "^src/(tools|shop/(cli|console|lists))/";

const productFields = "^src/shop/domain/inventory/product-fields\\.ts$";
const consoleBorrows =
  "^src/(tools/console/(cluster/findings|import/lists|sequences/reports/report(-text)?)|shop/console/parts/product-lists)\\.ts$";

/** Where the shop is mounted, and the one file of it that each place may import. */
const mountPoints = Object.entries({
  "server/node/plugins/registry": "plugin",
  "server/recovery/state-machines": "state-machines",
  "server/config/config": "settings/settings",
  "tools/cli/commands": "cli/stock-command",
  "tools/console/app": "console/pages",
  "client/index": "client/folio-orders",
}).map(([host, entry]) => ({ host: `^src/${host}\\.tsx?$`, entry: `^src/shop/${entry}\\.tsx?$` }));
const shop = "^src/(shop|generated/(stock|folio/(inventory|orders)))/";

module.exports = {
  forbidden: [
    {
      name: "raft-is-a-library",
      comment: "The rest of Folio uses Raft through its entry points (src/raft/README.md). Tests may look inside.",
      severity: "error",
      from: { path: "^(src|cluster)/", pathNot: "^src/raft/" },
      to: { path: "^src/raft/", pathNot: [raftMachine, raftCauses, raftOffline, raftHost, raftFolders] },
    },
    {
      name: "raft-gives-no-advice",
      comment:
        "Advice depends on the environment. Raft names a cause, and src/server/recovery/raft-wording.ts words it.",
      severity: "error",
      from: { path: "^src/raft/" },
      to: { path: "^src/lib/advice\\.ts$", reachable: true },
    },
    {
      name: "machines-and-offline-work-reach-no-adapter",
      comment: "Machines and the offline tools also run in the simulator and in memory, and short commands load them.",
      severity: "error",
      from: { path: [raftMachine, raftOffline] },
      to: { path: "^src/(lib/system-clock|raft/(host|data-dir|storage/leveldb|transport/grpc))", reachable: true },
    },
    only(
      "raft-is-pure",
      "^src/raft/core/",
      ["^src/raft/core/", "^src/lib/assert\\.ts$"],
      "The core imports nothing but itself and the assertions.",
    ),
    only(
      "sequence-is-pure",
      "^src/sequence/",
      [
        "^src/sequence/(?!machine/)",
        "^src/lib/(assert|levels|messages|similar-names|time)\\.ts$",
        "^src/generated/folio/sequence/",
      ],
      "The domain imports nothing but itself, its messages and the assertions; its adapter to the log is src/sequence/machine/.",
      ["^src/sequence/machine/", sequenceProofs, sequenceQueries, sequenceMachine],
    ),
    only(
      "sequence-adapter",
      ["^src/sequence/machine/", sequenceQueries, sequenceMachine],
      [
        "^src/sequence/",
        raftMachine,
        "^src/lib/(assert|messages|protobuf-writer|sender|time)\\.ts$",
        "^src/generated/folio/",
        pureBuiltIns,
        wire,
      ],
      "The mountable adapter sees the domain, what a machine is, and its own messages.",
    ),
    {
      name: "sequence-is-a-library",
      comment: "The rest of Folio uses the numbering rules through their entry points (src/sequence/README.md).",
      severity: "error",
      from: { path: "^(src|cluster)/", pathNot: "^src/sequence/" },
      to: { path: "^src/sequence/", pathNot: [sequenceRules, sequenceProofs, sequenceQueries, sequenceMachine] },
    },
    {
      name: "tools-use-entry-files",
      comment: "The tools reach the server and the rules only through their entry points (src/tools/README.md).",
      severity: "error",
      from: { path: tools },
      to: { path: "^src/(server|sequence)/", pathNot: [serverEntries, sequenceRules, sequenceProofs] },
    },
    never("only-tools-import-tools", { path: "^src/", pathNot: tools }, { path: "^src/tools/" }),
    never(
      "only-recovery-works-offline",
      { path: "^(src|cluster)/", pathNot: "^src/server/recovery/" },
      { path: "^src/sequence/public/offline\\.ts$" },
    ),
    never(
      "bounds-have-one-entry",
      { path: "^src/", pathNot: "^src/sequence/bounds/" },
      { path: "^src/sequence/bounds/(?!bounds\\.ts$)" },
    ),
    never("sequence-skips-its-entry-points", { path: "^src/sequence/" }, { path: "^src/sequence/public/" }),
    only(
      "sequence-proofs-need-no-store",
      sequenceProofs,
      ["^src/sequence/(report/|machine/audit/hash-link\\.ts$)"],
      "Of the machine, a proof only needs the hash of a link.",
    ),
    only(
      "shop-domain-is-pure",
      "^src/shop/domain/([^/]+)/(?!machine/)",
      ["^src/shop/domain/$1/(?!machine/)", shopLevels, "^src/lib/(assert|messages)\\.ts$", "^src/generated/folio/$1/"],
      "Inventory and orders each import nothing but themselves, their levels, their messages and the assertions.",
    ),
    only(
      "shop-adapter",
      "^src/shop/domain/([^/]+)/machine/",
      [
        "^src/(shop/domain|generated/folio)/$1/",
        shopLevels,
        raftMachine,
        "^src/lib/(assert|messages|search-text|sender)\\.ts$",
        pureBuiltIns,
        wire,
      ],
      "The mountable adapter sees the domain, what a machine is, and its own messages.",
    ),
    only(
      "machine-sees-no-adapter",
      "^src/raft/state-machine/",
      [
        "^src/raft/state-machine/",
        "^src/lib/(assert|errors|protobuf-writer)\\.ts$",
        configurationRecord,
        "^src/raft/core/types\\.ts$",
        logStorePort,
        stateStorePort,
        "^src/generated/folio/",
        pureBuiltIns,
        wire,
      ],
      "Machines see ports, never an adapter.",
    ),
    only(
      "storage-sees-core-types",
      "^src/raft/storage/",
      [
        "^src/raft/storage/",
        raftCauses,
        "^src/lib/(assert|atomic-file)\\.ts$",
        configurationRecord,
        "^src/raft/core/types\\.ts$",
        "^src/generated/folio/",
        "^node_modules/(abstract-level|level|@node-rs/crc32)/",
        builtIns,
        wire,
      ],
      "Storage sees the core's types and generated code.",
    ),
    only(
      "transport-sees-core-types",
      "^src/raft/transport/",
      [
        "^src/raft/transport/",
        "^src/lib/assert\\.ts$",
        configurationRecord,
        raftCauses,
        "^src/lib/(access-problem|errors|topology)\\.ts$",
        "^src/raft/core/types\\.ts$",
        "^src/generated/folio/",
        "^src/lib/(net|tls)/",
        "^node_modules/@grpc/grpc-js/",
        builtIns,
        wire,
      ],
      "Transport sees the core's types, connection limits, TLS and generated code.",
    ),
    only(
      "replica-sees-ports",
      "^src/raft/replica/",
      [
        "^src/raft/replica/",
        raftTypes,
        "^src/raft/state-machine/",
        logStorePort,
        stateStorePort,
        snapshotFormat,
        "^src/raft/transport/(transport|codec/(bytes|pieces))\\.ts$",
        "^src/generated/folio/log/",
        raftCauses,
        "^src/lib/(clock|errors|time|topology)\\.ts$",
        "^src/lib/assert\\.ts$",
        "^(node:)?(crypto|buffer|util)$",
        wire,
      ],
      "The replica sees the core and ports: no adapter, no timer, no socket, no file.",
    ),
    only(
      "recovery-sees-ports",
      "^src/server/recovery/rebuild/",
      [
        "^src/server/recovery/rebuild/",
        // These reach an archive only through its port.
        "^src/server/recovery/archive/(layout|histories)\\.ts$",
        raftMachine,
        raftOffline,
        "^src/server/recovery/(state-machines|frozen-rules)\\.ts$",
        "^src/sequence/",
        "^src/lib/(advice|assert|recovery-errors|shell-word|time)\\.ts$",
      ],
      "The offline tools see the domain and the stores' ports: no adapter, no file, no clock.",
    ),
    {
      name: "backup-commands-see-one-module",
      comment: "These commands only parse, ask and print. src/server/recovery makes the decisions.",
      severity: "error",
      from: { path: "^src/tools/cli/backup/" },
      to: {
        path: "^src/(raft|server)/",
        pathNot: "^src/server/public/(basics|backups|recovery)\\.ts$",
      },
    },
    {
      name: "api-sees-one-interface",
      comment:
        "The edges see propose, query and cluster (src/server/api/backend.ts), the pure domain and its queries, and never Raft.",
      severity: "error",
      from: { path: "^src/(server/(api|legacy)|shop/api)/" },
      to: {
        path: "^(src|cluster|bench|test)/",
        pathNot: [
          "^src/(server/(api|legacy)|shop/api)/",
          sequenceRules,
          sequenceQueries,
          "^src/shop/domain/(inventory|orders)/(?!machine/)",
          "^src/lib/",
          "^src/generated/(sequential_?id|stock|folio_client|health)/",
        ],
      },
    },
    only(
      "tls-stands-alone",
      "^src/lib/tls/",
      [
        "^src/lib/(tls/|(access-problem|atomic-file|time)\\.ts$)",
        "^node_modules/(@peculiar/x509|reflect-metadata)/",
        builtIns,
      ],
      "Certificates and secure connections know nothing of what is spoken within.",
    ),
    only(
      "number-lists-see-the-domain",
      "^src/(tools/lists/(spreadsheet|number-lists)|shop/lists)/",
      [
        "^src/(tools/lists/(spreadsheet|number-lists)|shop/lists)/",
        "^src/tools/api-calls/local-day\\.ts$",
        "^src/lib/(csv-writer|shell-word|spreadsheet-formula|time)\\.ts$",
        sequenceRules,
        productFields,
        "^node_modules/(@exodus/bytes|csv-parse|fflate|saxen)/",
        builtIns,
      ],
      "Imported lists are parsed with the domain's code, and without a server.",
    ),
    only(
      "import-needs-no-server",
      "^src/tools/lists/(?!spreadsheet/|number-lists/)",
      [
        "^src/tools/(api-calls|lists)/",
        sequenceRules,
        "^src/lib/(assert|csv-writer|restore-rule|shell-word|time)\\.ts$",
        builtIns,
      ],
      "An import is planned from lists and the numbering rules. Its caller supplies the connection.",
    ),
    only(
      "proof-needs-no-node",
      "^src/tools/verify/",
      [
        "^src/tools/verify/",
        sequenceRules,
        sequenceProofs,
        "^node_modules/stream-(chain|json)/",
        raftOffline,
        pureBuiltIns,
      ],
      "Exports are verified from what is in them alone.",
    ),
    {
      name: "access-and-telemetry-stand-alone",
      comment: "Who may call and what is measured know no edge; telemetry reads the types of the replica's events.",
      severity: "error",
      from: { path: "^src/server/(api/auth|node/telemetry)/" },
      to: {
        path: "^(src|cluster|bench|test)/",
        pathNot: [
          "^src/server/(api/(auth|observability)|node/telemetry)/",
          "^src/lib/(access-problem|administration|assert|errors|escape-invisible|net/loopback|properties|thrown)\\.ts$",
          "^src/server/config/parsers\\.ts$",
          "^src/sequence/public/(definitions|names|requests)\\.ts$",
          "^src/server/api/backend\\.ts$",
          raftHost,
        ],
      },
    },
    only(
      "client-stands-alone",
      "^src/(shop/)?client/",
      [
        "^src/(shop/)?client/",
        "^src/lib/(rejected-positions|similar-names)\\.ts$",
        "^src/generated/(sequentialid|folio_client)/",
        "^src/generated/routes\\.ts$",
        "^node_modules/",
        builtIns,
      ],
      "Others install the client: it carries nothing of the server.",
    ),
    only(
      "console-stands-alone",
      "^src/(tools|shop)/console/",
      [
        "^src/(tools|shop)/console/",
        productFields,
        "^src/shop/domain/orders/(money|refunds)\\.ts$",
        "^src/lib/(escape-invisible|net/loopback|single-use-id)\\.ts$",
        serverApi,
        "^src/tools/api-calls/(audit-reader|calls|closings|draws|errors|local-day|pages|paused-sequences|ranges|responses|snippets|today)\\.ts$",
        "^src/client/(error|idempotency-lanes|rest/(core|long-read))\\.ts$",
        "^src/sequence/public/(definitions|names|reports)\\.ts$",
        "^docs/examples/[^/]+\\.(cs|java|php)$",
        "^node_modules/(fflate|preact|uplot)/",
      ],
      "The console runs in a browser: it knows a cluster by its API alone.",
      consoleBorrows,
    ),
    only(
      "console-borrows-what-is-pure",
      consoleBorrows,
      [
        "^src/(tools/console|sequence|shop/(console|lists))/",
        productFields,
        "^src/tools/(doctor/|lists/([^/]+|(importing|reconciling)/[^/]+|number-lists/question|spreadsheet/rows)\\.ts$)",
        "^src/tools/api-calls/(audit-reader|calls|counter-labels|format-history|pages|period-report|rate-limit|reset-warnings|responses|today|typed-counters|unconfirmed)\\.ts$",
        "^docs/operations/alerts\\.md$",
      ],
      "What the command line makes of the API's answers the console need not make again, where it takes neither files nor a process.",
    ),
    never(
      "telemetry-reads-only-types",
      { path: "^src/server/(api/auth|node/telemetry)/" },
      { path: raftHost, dependencyTypesNot: ["type-only"] },
    ),
    // The console imports this file, so it must bring none of the server's code along.
    never(
      "responses-are-only-types",
      { path: "^src/tools/api-calls/responses\\.ts$" },
      { dependencyTypesNot: ["type-only"] },
    ),
    {
      name: "only-the-root-composes",
      comment: "node/ and the command line see everything; nothing else sees them, except what node/ offers a plugin.",
      severity: "error",
      from: {
        path: "^src/",
        pathNot: [
          "^src/(server/(config|recovery|node|public)|tools/cli)/",
          "^src/shop/(plugin\\.ts|(node|cli|settings|backend)/)",
        ],
      },
      to: { path: "^src/(server/(config|recovery|node|public)|tools/cli)/", pathNot: serverApi },
    },
    {
      name: "shop-is-a-plugin",
      comment: "Only the mount points import the shop or its messages. Tests and benchmarks are its callers.",
      severity: "error",
      from: { path: "^(src|cluster)/", pathNot: [shop, ...mountPoints.map(({ host }) => host)] },
      to: { path: shop },
    },
    ...mountPoints.map(({ host, entry }) => ({
      name: "mount-point-sees-one-entry",
      severity: "error",
      from: { path: host },
      to: { path: shop, pathNot: entry },
    })),
    {
      name: "plugin-sees-one-interface",
      comment: "A plugin knows the node by src/server/node/plugins/plugin.ts, and its settings.",
      severity: "error",
      from: { path: shop },
      to: {
        path: "^src/server/(config|recovery|node|public)/",
        pathNot:
          "^src/server/(node/(plugins/plugin|replica-calls)|config/(parsers|variable-schemas)|public/basics)\\.ts$",
      },
    },
    only(
      "shop-sees-machines-and-ports",
      "^src/shop/backend/",
      [
        "^src/shop/backend/",
        "^src/(sequence|shop/domain)/",
        raftMachine,
        raftHost,
        "^src/(server|shop)/api/(backend|schema/caller|(orders|inventory|store)/backend)\\.ts$",
        "^src/generated/folio/",
        "^src/(lib/(assert|clock|errors|system-clock)|server/node/replica-calls)\\.ts$",
        "^node_modules/pino/",
        pureBuiltIns,
      ],
      "What orders and stock need of several machines at once knows no configuration and no server.",
    ),
    only(
      "offline-sees-ports",
      "^src/raft/offline/",
      ["^src/(raft|generated/folio/log)/", "^src/lib/(assert|recovery-errors)\\.ts$", pureBuiltIns],
      "Offline work takes open stores: no file, no clock.",
    ),
    only(
      "data-directory-sees-stores",
      "^src/raft/data-dir/",
      ["^src/(lib|raft/(data-dir|storage))/", "^src/raft/offline/(data-folders|stores)\\.ts$", raftCauses, builtIns],
      "What lies in a data directory is known without a network or a replica.",
    ),
    {
      name: "config-stands-alone",
      comment: "The configuration is read before anything else exists. It knows what callers may be called.",
      severity: "error",
      from: { path: "^src/(server/config|shop/settings)/" },
      to: {
        path: "^(src|cluster|bench|test)/",
        pathNot: [
          "^src/(server/config|shop/settings)/",
          "^src/lib/(access-problem|similar-names|thrown|net/loopback)\\.ts$",
          "^src/server/api/auth/(caller-name|roles|token-claims)\\.ts$",
          "^src/shop/api/users/token-issuer\\.ts$",
        ],
      },
    },
    ...require("./checks/layers.cjs"),
    {
      name: "reference-trusts-no-code",
      comment:
        "The numbering model's judges compute what they expect, so they import only types, and the queries that they judge.",
      severity: "error",
      from: { path: "^test/sequence/model/reference/" },
      to: {
        pathNot: ["^test/sequence/(model/reference/|questions\\.ts$)", sequenceQueries, pureBuiltIns],
        dependencyTypesNot: ["type-only"],
      },
    },
    never("nothing-imports-tests", { path: "^(src|cluster|bench)/" }, { path: "^test/" }),
    never("src-does-not-import-cluster", { path: "^src/" }, { path: "^cluster/" }),
    never("cluster-is-no-benchmark", { path: "^(src|cluster)/" }, { path: "^bench/" }),
    never("no-cycles", {}, { circular: true }),
    {
      name: "no-development-dependencies-at-run-time",
      comment:
        "What is installed with --omit=dev, and what scripts/bundle.mjs puts into folio, must be enough to run a cluster.",
      severity: "error",
      from: { path: "^(src|cluster)/", pathNot: "^src/((shop/)?client|(tools|shop)/console)/" },
      to: { dependencyTypes: ["npm-dev"], dependencyTypesNot: ["type-only"], pathNot: bundled },
    },
    {
      name: "client-needs-its-own-libraries",
      comment: "Nothing is bundled into the client: whoever installs the package must get all that it imports.",
      severity: "error",
      from: { path: "^src/(shop/)?client/" },
      to: { dependencyTypes: ["npm-dev"] },
    },
    never(
      "only-declared-packages",
      { path: "^(src|cluster|bench|test)/" },
      { dependencyTypes: ["npm-no-pkg", "npm-unknown"] },
    ),
    never("nothing-unresolvable", {}, { couldNotResolve: true }),
  ],
  options: {
    doNotFollow: { path: "node_modules" },
    exclude: { path: "^dist" },
    moduleSystems: ["es6", "cjs"],
    tsPreCompilationDeps: true,
    tsConfig: { fileName: "tsconfig.json" },
    combinedDependencies: true,
    enhancedResolveOptions: {
      extensions: [".ts", ".tsx", ".js"],
      exportsFields: ["exports"],
      conditionNames: ["import", "require", "node", "default", "types"],
      mainFields: ["module", "main", "types"],
    },
  },
};

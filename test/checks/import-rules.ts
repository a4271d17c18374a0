import type { ImportRule } from './import-graph.ts'

/** The top folders; whatever else is imported is a package. */
export const areas = ['agent', 'api', 'mesh', 'scripts', 'test', 'package.json']

/**
 * What is compiled into the executable. The other packages are tools of ours; package.json calls all of them
 * development's, since npm would install the rest beside an executable that needs none.
 */
export const compiledPackages = [
  '@bufbuild/protobuf',
  '@codemirror/autocomplete',
  '@codemirror/commands',
  '@codemirror/lang-yaml',
  '@codemirror/language',
  '@codemirror/lint',
  '@codemirror/state',
  '@codemirror/view',
  '@connectrpc/connect',
  '@connectrpc/connect-node',
  '@hyperswarm/secret-stream',
  '@lezer/highlight',
  '@peculiar/x509',
  '@xterm/addon-fit',
  '@xterm/xterm',
  'b4a',
  'blind-relay',
  'cbor-x',
  'commander',
  'diff',
  'elysia',
  'hypercore',
  'hypercore-storage',
  'hyperdht',
  'hyperswarm',
  'jose',
  'nodemailer',
  'pino',
  'preact',
  're2js',
  'reflect-metadata',
  'sorted-btree',
  'ssh2',
  'streamx',
  'yaml',
]

/** What any part may use of the mesh: interfaces without a word of consensus or storage in them. */
const common = ['mesh/logger', 'mesh/clock', 'mesh/thread', 'mesh/removal', 'mesh/concurrency']

/** Types and constants of Kubernetes' kinds, the way to the cluster, and counters: all that the agent's roles may see. */
const cluster = ['api/client', 'api/schema', 'api/object', 'api/resource/metrics.ts']

/** How the leader and the nodes speak of the addresses that are announced. */
const announced = ['address', 'announce/plan.ts', 'announce/api-address.ts', 'ingress/node-state.ts', 'ownership'].map(
  (name) => `agent/network/${name}`,
)

/** Folders of api/, each with those before it as all that it may use of them. */
const apiOrder = [
  'object',
  'schema',
  'client',
  'codec',
  'patch',
  'resource',
  'webhook',
  'kind',
  'custom',
  'discovery',
  'auth',
  'admission',
  'local',
  'server',
].map((name) => `api/${name}`)

const ofApi = [...common, 'mesh/store/store.ts', 'mesh/store/prefix-mirror.ts', 'mesh/identity', 'mesh/tunnel']

/** The architecture's arrows: agent -> api -> mesh/store (its interface), agent -> mesh. */
export const importRules: readonly ImportRule[] = [
  // The process wires everything; only the roles below are held on a shorter line.
  { from: 'agent', to: ['api', 'mesh', 'package.json'] },
  // Where a node's API listens is told by its Node object.
  { from: 'agent/control', to: [...common, ...cluster, 'agent/network/ownership/agent-ports.ts', ...announced] },
  {
    from: 'agent/worker',
    to: [
      ...common,
      ...cluster,
      'api/server/pod/pod-streams.ts',
      'agent/network',
      'agent/payload',
      // The runtime's streams are Kubernetes' too.
      'api/server/stream/spdy',
      // What the API does with a pod that is given to it, the node does with those of its own folder.
      'api/codec/body.ts',
      'api/kind/pod/qos.ts',
      'agent/framework',
    ],
  },
  {
    from: 'agent/network',
    to: [
      ...common,
      ...cluster,
      'mesh/link',
      'mesh/tunnel',
      'mesh/udx/udp-sender.ts',
      'mesh/udx/network-changes.ts',
      'agent/framework',
      'agent/payload',
    ],
  },
  // The authority of sites follows from the cluster's.
  {
    from: 'agent/feature/site-certificates',
    to: [...common, ...cluster, 'agent/feature/ingress', 'mesh/identity/certificate.ts'],
  },
  // What runs in a browser.
  { from: 'agent/feature/dashboard/model', to: ['api/object', 'api/schema'] },
  {
    from: 'agent/feature/dashboard/browser',
    to: [
      'api/object',
      'api/schema',
      'agent/feature/dashboard/model/protocol.ts',
      'agent/feature/dashboard/model',
      'agent/feature/history/model/kinds.ts',
    ],
  },
  { from: 'api', to: ofApi },
  ...apiOrder.map((from, place) => ({ from, to: [...ofApi, ...apiOrder.slice(0, place)] })),
  { from: 'mesh', to: [] },
  // Consensus as a pure state machine: its own folder and nothing else.
  { from: 'mesh/raft', to: [], packages: [] },
]

const ofTests = ['mesh/store', 'mesh/log', 'test', 'scripts/benchmark']

/** What tests may use beside: what stands in for the other side, and what test/ offers. */
function forTests(from: string): string[] {
  if (from === 'mesh/raft') return ['test/random']
  if (from.startsWith('api')) return [...ofTests, 'api']
  return from.startsWith('agent') ? [...ofTests, 'api/local'] : ofTests
}

/** Of tests, benches and `test/` folders, which only tests run. */
export const testRules: readonly ImportRule[] = importRules.map((rule) => ({
  ...rule,
  to: [...rule.to, ...forTests(rule.from)],
  ...(rule.packages ? { packages: [...rule.packages, 'bun:test', 'node:fs', 'node:path'] } : {}),
}))

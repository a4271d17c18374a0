import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { ImportRule } from './import-graph.ts'
import { root, sourceFiles } from './source-files.ts'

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
  'dns-packet',
  'elysia',
  'hypercore',
  'hypercore-storage',
  'hyperdht',
  'hyperswarm',
  'jose',
  'moment-timezone',
  'nodemailer',
  'oauth4webapi',
  'pino',
  'preact',
  're2js',
  'reflect-metadata',
  'sorted-btree',
  'ssh2',
  'streamx',
  'yaml',
]

/** The utilities in mesh/ that all code may use. They know nothing of consensus or storage. */
const common = [
  'mesh/logger',
  'mesh/clock',
  'mesh/thread',
  'mesh/removal',
  'mesh/concurrency',
  'mesh/program',
  'mesh/file',
  'mesh/outbound',
]

/** All that control, worker and network may use of api/: the kinds' types, the client and metrics. */
const cluster = ['api/client', 'api/schema', 'api/object', 'api/resource/metrics.ts']

/** The top folders of agent/. Each may import only those before it. */
const agentOrder = [
  'framework',
  'release',
  'payload',
  'addon',
  'config',
  'network',
  'worker',
  'control',
  'cluster',
  'feature',
  'migrations',
  'node',
  'host',
  'cli',
].map((name) => `agent/${name}`)

const ofAgent = ['api', 'mesh', 'package.json']
const below = (folder: string): string[] => agentOrder.slice(0, agentOrder.indexOf(folder))

const foldersIn = (folder: string) => readdirSync(join(root, folder)).map((name) => `${folder}/${name}`)
const features = foldersIn('agent/feature').flatMap(foldersIn)
const featureIndexes = features.flatMap((folder) => [`${folder}/index.ts`, `${folder}/light-index.ts`])
const featureManifests = sourceFiles().filter((file) => /^agent\/feature\/.*\/feature\.ts$/.test(file))

const browserSafe = ['api/object', 'api/schema']
const viewApi = 'agent/feature/operations/dashboard/browser/view-api.ts'

/** The folders of api/. Each may import only those before it. */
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
  'remote',
  'server',
].map((name) => `api/${name}`)

const ofApi = [
  ...common,
  'mesh/store/store.ts',
  'mesh/store/prefix-mirror.ts',
  'mesh/identity',
  'mesh/tunnel',
  'mesh/compression',
]

/** agent -> api -> mesh/store (its interface), and agent -> mesh. Of two rules for one folder, the first counts. */
export const importRules: readonly ImportRule[] = [
  { from: 'agent', to: ofAgent },
  {
    from: 'agent/control',
    to: [...common, ...cluster, 'agent/framework', 'agent/network/address', 'agent/network/ownership'],
  },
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
      'api/codec/yaml/yaml.ts',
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
      'mesh/udx/host-interfaces.ts',
      'agent/framework',
      'agent/payload',
    ],
  },
  // These know a feature only by its manifests and its index.
  ...['agent/node', 'agent/host', 'agent/cli'].map((from) => ({
    from,
    to: [
      ...ofAgent,
      ...below(from).filter((folder) => folder !== 'agent/feature'),
      ...featureManifests,
      ...featureIndexes,
    ],
  })),
  ...agentOrder.map((from) => ({ from, to: [...ofAgent, ...below(from)] })),
  ...features.map((from) => ({ from, to: [...ofAgent, ...below('agent/feature'), ...featureIndexes] })),
  // What runs in a browser. A feature's `shared` folder holds what both its view and its server code import.
  { from: 'agent/feature/operations/dashboard/model', to: browserSafe },
  {
    from: 'agent/feature/operations/dashboard/browser',
    to: [...browserSafe, 'agent/feature/operations/dashboard/model', 'agent/feature/operations/cluster-health/shared'],
  },
  ...features.flatMap((folder) => [
    { from: `${folder}/shared`, to: browserSafe, packages: [] },
    { from: `${folder}/view`, to: [...browserSafe, viewApi, `${folder}/shared`], packages: ['preact', 'preact/hooks'] },
  ]),
  { from: 'api', to: ofApi },
  ...apiOrder.map((from, place) => ({ from, to: [...ofApi, ...apiOrder.slice(0, place)] })),
  { from: 'mesh', to: [] },
  // Consensus as a pure state machine: its own folder and nothing else.
  { from: 'mesh/raft', to: [], packages: [] },
]

const ofTests = ['mesh/store', 'mesh/log', 'test', 'scripts/benchmark']

/** What tests may use beside: what stands in for the other side, and what test/ offers. */
function forTests(from: string): string[] {
  if (from === 'mesh/raft') return ['test/random', 'mesh/pair/arbiter.ts']
  if (from.startsWith('api')) return [...ofTests, 'api']
  return from.startsWith('agent') ? [...ofTests, 'api/local', 'agent'] : ofTests
}

/** Of tests, benches and `test/` folders, which only tests run. */
export const testRules: readonly ImportRule[] = importRules.map((rule) => ({
  ...rule,
  to: [...rule.to, ...forTests(rule.from)],
  ...(rule.packages ? { packages: [...rule.packages, 'bun:test', 'node:fs', 'node:path'] } : {}),
}))

/**
 * Custom objects beside ConfigMaps of the same size: `scripts/bench custom`. What the server computes for each request, over the
 * in-memory store; both kinds by turns, so that what else this machine does hits both. ROUNDS changes how often.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { quantile } from '../../scripts/benchmark/quantile.ts'
import { benchToken } from './bench-pod.ts'
import { cpuMs } from './cpu.ts'
import { startLoneServer } from './lone-server.ts'

const rounds = Number(process.env.ROUNDS ?? 9)
const objects = 2000

const text = { type: 'string' }
const texts = { type: 'object', additionalProperties: text }
const port = {
  type: 'object',
  required: ['port'],
  properties: { name: text, port: { type: 'integer' }, protocol: text },
}
const properties = {
  image: text,
  replicas: { type: 'integer', minimum: 0, default: 1 },
  paused: { type: 'boolean' },
  selector: texts,
  settings: texts,
  ports: { type: 'array', items: port },
  storage: { type: 'object', properties: { size: text, className: text, retain: { type: 'boolean' } } },
}
const schema = {
  openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', required: ['image'], properties } } },
}
const names = { plural: 'databases', singular: 'database', kind: 'Database', listKind: 'DatabaseList' }
const definition = {
  metadata: { name: 'databases.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names,
    versions: [{ name: 'v1', served: true, storage: true, schema, subresources: { status: {} } }],
  },
}
const settings = Object.fromEntries(Array.from({ length: 12 }, (_, i) => [`setting-${i}`, `value ${i} of this one`]))
const database = {
  apiVersion: 'example.com/v1',
  kind: 'Database',
  metadata: { generateName: 'one-' },
  spec: {
    image: 'registry.example.com/database:17.2',
    replicas: 3,
    paused: false,
    settings,
    selector: { app: 'shop', tier: 'data' },
    storage: { size: '10Gi', className: 'fast', retain: true },
    ports: [
      { name: 'sql', port: 5432, protocol: 'TCP' },
      { name: 'metrics', port: 9187, protocol: 'TCP' },
    ],
  },
}
const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { generateName: 'one-' }, data: { ...settings } }
const missing = JSON.stringify(database).length - JSON.stringify(configMap).length
for (let i = 0, left = missing; left > 0; i++, left -= 40)
  configMap.data[`other-${i}`] = 'x'.repeat(Math.max(1, left - 13) % 27)

const kinds = {
  configMap: { path: '/api/v1/namespaces/default/configmaps', body: configMap },
  custom: { path: '/apis/example.com/v1/namespaces/default/databases', body: database },
}

/** Microseconds for each request, a round after the other. */
type Taken = Record<'create' | 'get' | 'list', Record<keyof typeof kinds, number[]>>

const server = await startLoneServer()
const base = `https://127.0.0.1:${server.port}`
const directory = mkdtempSync(join(tmpdir(), 'skein-bench-custom-'))

async function send(
  method: string,
  path: string,
  body: object,
  type = 'application/json',
): Promise<{ metadata: { name: string } }> {
  const headers = { 'content-type': type, authorization: `Bearer ${benchToken}` }
  const response = await fetch(base + path, { method, headers, body: JSON.stringify(body), tls: { ca: server.ca } })
  if (!response.ok) throw new Error(await response.text())
  return (await response.json()) as { metadata: { name: string } }
}

/** Microseconds of the server's CPU for each request. */
async function load(count: number, url: string, ...more: string[]): Promise<number> {
  const command = ['h2load', '-t1', '-c4', '-m8', '-n', `${count}`, '-H', `authorization: Bearer ${benchToken}`]
  const before = await cpuMs(server.pid)
  const child = Bun.spawn([...command, ...more, base + url], { stdout: 'pipe' })
  const said = await new Response(child.stdout).text()
  if (!said.includes(`${count} succeeded`)) throw new Error(said)
  return (((await cpuMs(server.pid)) - before) * 1000) / count
}

try {
  await send('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', definition)
  const established = {
    conditions: [{ type: 'Established', status: 'True' }],
    acceptedNames: names,
    storedVersions: ['v1'],
  }
  const status = `/apis/apiextensions.k8s.io/v1/customresourcedefinitions/${definition.metadata.name}/status`
  await send('PATCH', status, { status: established }, 'application/merge-patch+json')
  const taken = {
    create: { custom: [], configMap: [] },
    get: { custom: [], configMap: [] },
    list: { custom: [], configMap: [] },
  } as Taken
  for (let round = -1; round < rounds; round++) {
    for (const kind of ['configMap', 'custom'] as const) {
      const { path, body } = kinds[kind]
      const file = join(directory, `${kind}.json`)
      await Bun.write(file, JSON.stringify(body))
      const createUs = await load(objects, path, '-d', file, '-H', 'content-type: application/json')
      const { metadata } = await send('POST', path, body)
      const getUs = await load(2 * objects, `${path}/${metadata.name}`)
      const listUs = await load(100, `${path}?limit=500`)
      // The first round warms up.
      if (round < 0) continue
      taken.create[kind].push(createUs)
      taken.get[kind].push(getUs)
      taken.list[kind].push(listUs)
    }
  }
  const figures = Object.entries(taken).map(([verb, { custom, configMap }]) => {
    const median = (of: number[]) => Math.round(quantile(of, 0.5))
    console.log(`  ${verb}: ${median(custom)} us of CPU, a ConfigMap ${median(configMap)} us`)
    const ratios = custom.map((us, round) => us / configMap[round]!)
    return `${verb} ${quantile(ratios, 0.5).toFixed(2)}`
  })
  console.log(`custom: ${figures.join(', ')} times a ConfigMap`)
} finally {
  await server.stop()
  rmSync(directory, { recursive: true, force: true })
}
process.exit(0)

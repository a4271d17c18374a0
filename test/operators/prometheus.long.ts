import { afterAll, beforeAll, expect, test } from 'bun:test'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { debianProgram } from '../kubectl/debian-program.ts'
import { Lab } from '../lab/lab.ts'
import { manifest } from '../lab/script-pod.ts'
import type { Server } from '../lab/server.ts'
import { untilEqual } from '../lab/until.ts'
import { writeProgramImage } from './images.ts'
import { builtProgram, moduleFolder, thanosModule } from './programs.ts'

const operator = 'github.com/prometheus-operator/prometheus-operator'
const registry = 'quay.io/prometheus-operator'
const thanos = { image: 'skein.local/thanos:1', version: 'v0.42.4' }

let lab: Lab
let server: Server
/** The operator's module. */
let source: string

beforeAll(async () => {
  lab = await Lab.forTest('prometheus')
  server = await lab.server('own', { flags: ['--dht', 'none'], images: ['busybox'] })
  source = await moduleFolder(operator)
  const version = readFileSync(join(source, 'VERSION'), 'utf8').trim()
  const programs = [
    { name: `${registry}/prometheus-operator:v${version}`, program: await builtProgram(`${operator}/cmd/operator`) },
    {
      name: `${registry}/prometheus-config-reloader:v${version}`,
      program: await builtProgram(`${operator}/cmd/prometheus-config-reloader`),
    },
    {
      name: 'skein.local/prometheus:1',
      program: debianProgram({ name: 'prometheus', suite: 'trixie' }, 'usr/bin/prometheus'),
      hasLibc: true,
    },
    { name: thanos.image, program: await thanosModule.builtProgram('github.com/thanos-io/thanos/cmd/thanos') },
  ]
  for (const image of programs) writeProgramImage(join(server.dataDirectory, 'images'), image)
  await server.up()
}, 3 * 3600_000)
afterAll(() => lab?.close(), 300_000)

const kubectl = (...args: string[]) => server.kubectl(args)
const apply = (...objects: object[]) => server.kubectl(['apply', '-f', '-'], { stdin: manifest(...objects) })
const apiVersion = 'monitoring.coreos.com/v1'

/** What a query of the running Prometheus gives: by job, its value. */
async function ask(query: string, target = 'prometheus-operated:9090'): Promise<Record<string, string>> {
  const service = `/api/v1/namespaces/default/services/${target}/proxy`
  const text = await kubectl('get', '--raw', `${service}/api/v1/query?query=${query}`).catch(() => undefined)
  if (text === undefined) return {}
  const { data } = JSON.parse(text) as { data: { result: { metric: { job: string }; value: [number, string] }[] } }
  return Object.fromEntries(data.result.map(({ metric, value }) => [metric.job, value[1]]))
}

/** By what `skein monitoring` prints for this Prometheus: its selectors and its account are found. */
async function watchTheCluster(): Promise<void> {
  await server.kubectl(['apply', '-f', '-'], { stdin: await server.ask('monitoring', '-n', 'default') })
  const pages = {
    apiserver: '1',
    kubelet: '3',
    'kube-scheduler': '1',
    'kube-controller-manager': '1',
    'kube-proxy': '1',
  }
  const read = encodeURIComponent('sum by (job) (up{instance="own"})')
  await untilEqual('it reads the node', () => ask(read), pages, 300_000)
  await untilEqual('it has our rules', () => ask('skein:disk_used:ratio*0'), { apiserver: '0' }, 300_000)
}

/** Thanos' querier finds the sidecars of both replicas by their SRV records, and merges their series. */
async function queryThroughThanos(): Promise<void> {
  const endpoint = '--endpoint=dnssrv+_grpc._tcp.prometheus-operated.default.svc.cluster.local'
  const command = ['/bin/thanos', 'query', endpoint, '--query.replica-label=prometheus_replica']
  await kubectl('create', 'deployment', 'querier', `--image=${thanos.image}`, '--', ...command)
  await kubectl('expose', 'deployment', 'querier', '--port=10902')
  const count = (isMerged: boolean) => () =>
    ask(`${encodeURIComponent('count by (job) (up{job="apiserver"} == 1)')}&dedup=${isMerged}`, 'querier:10902')
  await untilEqual('the querier reads both replicas', count(false), { apiserver: '2' }, 300_000)
  expect(await count(true)()).toEqual({ apiserver: '1' })
  await kubectl('patch', 'prometheus', 'main', '--type=merge', '--patch={"spec":{"replicas":1}}')
  await untilEqual('the querier reads the remaining replica', count(false), { apiserver: '1' }, 300_000)
}

test('the Prometheus operator makes a Prometheus that finds what it is told to watch, and keeps it as wanted', async () => {
  // As its documentation begins.
  const bundle = join(source, 'bundle.yaml')
  await kubectl('create', '-f', bundle)
  await kubectl('rollout', 'status', 'deployment/prometheus-operator', '--timeout=200s')
  const rights = join(source, 'example/rbac/prometheus')
  for (const file of readdirSync(rights).filter((name) => /role|account/.test(name))) {
    await kubectl('apply', '-f', join(rights, file))
  }
  const labels = { team: 'frontend' }
  const prometheus = (replicas: number) => ({
    apiVersion,
    kind: 'Prometheus',
    metadata: { name: 'main' },
    spec: {
      replicas,
      image: 'skein.local/prometheus:1',
      version: 'v2.53.3',
      thanos,
      serviceAccountName: 'prometheus',
      serviceMonitorSelector: { matchLabels: labels },
      ruleSelector: { matchLabels: labels },
      scrapeInterval: '1s',
      evaluationInterval: '1s',
      securityContext: { runAsUser: 1000, runAsNonRoot: true, fsGroup: 2000 },
    },
  })
  const begin = performance.now()
  await apply(prometheus(1), {
    apiVersion,
    kind: 'ServiceMonitor',
    metadata: { name: 'operator', labels },
    spec: {
      selector: { matchLabels: { 'app.kubernetes.io/name': 'prometheus-operator' } },
      endpoints: [{ port: 'http' }],
    },
  })
  await kubectl('wait', 'prometheus/main', '--for=condition=Available', '--timeout=300s')
  console.log(`from the object to an available Prometheus: ${((performance.now() - begin) / 1000).toFixed(1)} s`)
  await untilEqual('it sees the operator', () => ask('up'), { 'prometheus-operator': '1' }, 200_000)

  const rule = { record: 'doubled', expr: 'up * 2' }
  await apply({
    apiVersion,
    kind: 'PrometheusRule',
    metadata: { name: 'rules', labels },
    spec: { groups: [{ name: 'all', rules: [rule] }] },
  })
  await untilEqual('it has the rule', () => ask('doubled'), { 'prometheus-operator': '2' }, 300_000)
  const wrong = {
    apiVersion,
    kind: 'PrometheusRule',
    metadata: { name: 'wrong' },
    spec: { groups: [{ rules: [rule] }] },
  }
  // Alone: of lists kubectl itself judges.
  const refused = server.kubectl(['apply', '-f', '-'], { stdin: JSON.stringify(wrong) }).catch(String)
  expect(await refused).toContain('spec.groups[0].name: Required value')

  await watchTheCluster()
  await apply(prometheus(2))
  await kubectl('rollout', 'status', 'statefulset/prometheus-main', '--timeout=300s')
  const replicas = () => kubectl('get', 'prometheus', 'main', '-o', 'jsonpath={.status.availableReplicas}')
  await untilEqual('its status says so', replicas, '2', 200_000)
  await queryThroughThanos()

  await kubectl('delete', 'prometheus', 'main')
  await kubectl('wait', '--for=delete', 'statefulset/prometheus-main', '--timeout=100s')
  await kubectl('delete', '-f', bundle, '--timeout=200s')
  expect(await kubectl('get', 'crd', '-o', 'name')).not.toContain('monitoring.coreos.com')
}, 1800_000)

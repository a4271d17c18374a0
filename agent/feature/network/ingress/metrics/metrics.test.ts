import { afterAll, beforeAll, expect, test } from 'bun:test'
import { ingresses } from '../../../../../api/schema/generated/resources.ts'
import { until, untilEqual } from '../../../../../test/lab/until.ts'
import { processesOf } from '../../../../payload/processes.ts'
import { programDirectory, proxyDirectory } from '../haproxy/paths.ts'
import { newestProcess } from '../haproxy/processes.ts'
import { ingressOf, ProxyLab } from '../test/proxy-lab.ts'
import { countKey, sumIndex } from './counting.ts'
import { maxLabelledObjects, RouteMetrics } from './route-metrics.ts'

let lab: ProxyLab
let program: string

/** The values above zero of one object, or of a kind without names, by status class, bucket or suffix. */
async function scrape(name: string): Promise<Record<string, number>> {
  const sockets = lab.watch.proxy?.sockets
  await sockets?.refreshMetrics()
  return Object.fromEntries(
    (sockets?.metrics.samples() ?? [])
      .filter(({ labels, value }) => (labels!.name || labels!.kind) === name && value > 0)
      .map(({ labels, suffix, value }) => [labels!.code ?? labels!.le ?? suffix ?? 'open', value]),
  )
}

const untilCounted = (name: string, expected: Record<string, number>): Promise<void> =>
  untilEqual(
    `the metrics of ${name}`,
    async () => Object.fromEntries(Object.entries(await scrape(name)).filter(([key]) => /xx|open/.test(key))),
    expected,
  )

beforeAll(async () => {
  lab = new ProxyLab()
  await lab.open()
  program = programDirectory(lab.options.directory.network)
  await lab.service('empty', [])
  await lab.ingress('shop')
  await lab.ingress('twin', { annotations: { 'use-regex': 'true' }, paths: [['/a+', 'ImplementationSpecific', 'one']] })
  await lab.ingress('down', { paths: [['/', 'Prefix', 'empty']] })
  await lab.ingress('slow', { annotations: { 'proxy-read-timeout': '1' } })
})

afterAll(() => lab.close())

test("Ingresses that share a Service are told apart, and the proxy's own errors count", async () => {
  const urls = ['shop.test/', 'shop.test/%61', 'twin.test/aa', 'twin.test/b', 'down.test/', 'slow.test/silent']
  expect(await Promise.all(urls.map((url) => lab.who(`http://${url}`)))).toEqual(['one', 'one', 'one', 404, 503, 504])
  await untilCounted('shop', { '2xx': 2 })
  await untilCounted('twin', { '2xx': 1 })
  await untilCounted('none', { '4xx': 1 })
  await untilCounted('down', { '5xx': 1 })
  await untilCounted('slow', { '5xx': 1 })
  const slow = await scrape('slow')
  expect([slow['0.5'], slow['+Inf'], slow._count, slow._sum! > 0.9]).toEqual([undefined, 1, 1, true])
})

test('a reload loses no request, and a WebSocket of a retired process counts across a restart of the agent', async () => {
  const socket = await lab.webSocket('shop.test')
  await lab.ingress('second')
  await lab.who('http://shop.test/')
  await lab.ingress('third')
  await until('the idle processes have exited', async () => (await processesOf(program)).length === 2)
  await untilCounted('shop', { '1xx': 1, '2xx': 3, open: 1 })
  await lab.watch.stop()
  await lab.who('http://shop.test/')
  lab.startAgent()
  // Prometheus adds the value after a reset, so it must be exactly what the previous agent had not exported.
  await untilCounted('shop', { '2xx': 1, open: 1 })
  socket.close()
  await until('the retired process has exited', async () => (await processesOf(program)).length === 1)
  await untilCounted('shop', { '2xx': 1 })
})

test('TLS passthrough counts as an open connection', async () => {
  const { 'tls.crt': cert, 'tls.key': key } = await lab.certificate('through.test')
  await lab.service('secure', [lab.pod('secure', { cert, key })])
  await lab.ingress('through', { annotations: { 'ssl-passthrough': 'true' }, paths: [['/', 'Prefix', 'secure']] })
  const tls = { serverName: 'through.test', rejectUnauthorized: false }
  const socket = await Bun.connect({ hostname: '127.0.0.1', port: 443, tls, socket: { data() {} } })
  await untilCounted('through', { open: 1 })
  socket.terminate()
  await untilCounted('through', {})
})

test('a scrape returns the known totals while the proxy hangs, and a deleted Ingress loses its series', async () => {
  process.kill((await newestProcess(program, proxyDirectory(lab.options.directory.run)))!.pid, 'SIGSTOP')
  expect(await scrape('shop')).toMatchObject({ '2xx': 1 })
  await lab.client.resource(ingresses, 'default').delete('shop')
  await lab.answers(404, 'http://shop.test/')
  expect(await scrape('shop')).toEqual({})
})

test('objects beyond the limit are summed under one label', () => {
  const objects = Array.from({ length: maxLabelledObjects + 2 }, (_, index) => ({
    ...ingressOf(`app-${1000 + index}`),
    kind: 'Ingress' as const,
  }))
  const metrics = new RouteMetrics()
  metrics.setObjects({ ingresses: objects, ingressRoutes: [], routes: [] })
  for (const object of objects) metrics.add(countKey(object), new Array(sumIndex + 1).fill(1))
  metrics.setOpen([new Map(objects.map((object) => [countKey(object), 3]))])
  const other = metrics.samples().filter(({ labels }) => labels!.kind === 'other')
  expect([other[0]!.value, other.at(-1)!.value, metrics.samples().length]).toEqual([2, 6, 4284])
})

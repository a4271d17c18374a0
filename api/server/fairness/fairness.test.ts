import { afterAll, beforeAll, expect, test } from 'bun:test'
import {
  answersOf,
  defaultsOf,
  makeSchemas,
  readAnswers,
  readDefaults,
} from '../../../test/fixtures/flow-schemas/flow-schemas.ts'
import { HttpLine } from '../../../test/fixtures/rights/http-line.ts'
import { startTestServer, type TestServer } from '../../../test/kubectl/test-server.ts'
import { defaultLevels, defaultSchemas } from '../../schema/flowcontrol/default-objects.ts'
import {
  clusterrolebindings,
  configmaps,
  flowschemas,
  prioritylevelconfigurations,
} from '../../schema/generated/resources.ts'

let t: TestServer
let line: HttpLine

beforeAll(async () => {
  t = await startTestServer()
  for (const level of defaultLevels) await t.client.resource(prioritylevelconfigurations).create(level)
  for (const schema of defaultSchemas) await t.client.resource(flowschemas).create(schema)
  const subjects = ['greedy', 'modest'].map((name) => ({ kind: 'User', name, apiGroup: 'rbac.authorization.k8s.io' }))
  const roleRef = { kind: 'ClusterRole', name: 'cluster-admin', apiGroup: 'rbac.authorization.k8s.io' }
  await t.client.resource(clusterrolebindings).create({ metadata: { name: 'both' }, subjects, roleRef })
  const all = t.client.resource(configmaps, 'kube-public')
  const data = { value: 'some value '.repeat(100) }
  await Promise.all(Array.from({ length: 400 }, (_, n) => all.create({ metadata: { name: `map-${n}` }, data })))
  const url = new URL(`https://127.0.0.1:${t.server.ports[0]}`)
  line = new HttpLine(url, { ca: t.authority.certificatePem, ...t.adminTls })
})
afterAll(async () => {
  line.close()
  await t.stop()
})

const as = (name: string) => ({ name, groups: ['system:authenticated'] })
const ask = (name: string, path: string, init?: RequestInit) =>
  t.server.handle(new Request(`https://api${path}`, init), as(name))
const manyMaps = '/api/v1/namespaces/kube-public/configmaps'

test('the default objects are upstream’s', async () => {
  expect(await defaultsOf(line, [])).toEqual(await readDefaults())
})

test('while one lists without end, whoever asks for little is answered in between', async () => {
  const answered: string[] = []
  const greedy = Array.from({ length: 200 }, async (_, n) => {
    // Each of the three ways in which a list is made.
    const accept = [
      'application/json',
      'application/vnd.kubernetes.protobuf',
      'application/json;as=Table;v=v1;g=meta.k8s.io',
    ]
    const list = () => ask('greedy', manyMaps, { headers: { accept: accept[n % 3]! } })
    let response = await list()
    // On a slow machine the last ones wait for longer than a queue keeps them, and ask again as clients do.
    while (response.status === 429) response = await list()
    expect(response.status).toBe(200)
    await response.arrayBuffer()
    answered.push('greedy')
  })
  await greedy[0]
  const before = answered.length
  for (let n = 0; n < 5; n++) {
    expect((await ask('modest', `${manyMaps}/map-1`)).status).toBe(200)
    answered.push('modest')
  }
  await Promise.all(greedy)
  // It may wait for lists that are begun, and for no other.
  expect(answered.lastIndexOf('modest') - before).toBeLessThan(50)
}, 300_000)

test('256 that create at once are all served', async () => {
  const headers = { 'content-type': 'application/json' }
  const answers = await Promise.all(
    Array.from({ length: 256 }, (_, n) => {
      const body = JSON.stringify({ metadata: { name: `own-${n}` } })
      return ask('modest', '/api/v1/namespaces/default/configmaps', { method: 'POST', headers, body })
    }),
  )
  expect(answers.filter(({ status }) => status !== 201)).toEqual([])
})

/** Gives the user `greedy` a priority level with one seat. Returns the UID of its FlowSchema. */
async function limitToOneSeat(limitResponse: { type: string; queuing?: object }): Promise<string> {
  const limited = (shares: number) => {
    return { type: 'Limited', limited: { nominalConcurrencyShares: shares, limitResponse } }
  }
  const levels = t.client.resource(prioritylevelconfigurations)
  // Beside one that has all the rest, and lends nothing.
  await levels.create({ metadata: { name: 'large' }, spec: limited(1_000_000) })
  const small = limited(1)
  await levels.create({
    metadata: { name: 'small' },
    spec: { ...small, limited: { ...small.limited, borrowingLimitPercent: 0 } },
  })
  const subjects = [{ kind: 'User', user: { name: 'greedy' } }]
  const resourceRules = [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'], namespaces: ['*'], clusterScope: true }]
  const { metadata } = await t.client.resource(flowschemas).create({
    metadata: { name: 'small' },
    spec: {
      priorityLevelConfiguration: { name: 'small' },
      matchingPrecedence: 50,
      rules: [{ subjects, resourceRules }],
    },
  })
  return metadata!.uid!
}

async function removeLimit(): Promise<void> {
  for (const name of ['small', 'large']) await t.client.resource(prioritylevelconfigurations).delete(name)
  await t.client.resource(flowschemas).delete('small')
}

test('a level without queues refuses who finds no seat, and says when to ask again', async () => {
  const uid = await limitToOneSeat({ type: 'Reject' })
  // What is not read yet keeps its seat.
  const first = await ask('greedy', manyMaps)
  const second = await ask('greedy', manyMaps)
  expect([first.status, second.status, second.headers.get('retry-after')]).toEqual([200, 429, '1'])
  expect(second.headers.get('x-kubernetes-pf-flowschema-uid')).toBe(uid)
  const page = async (name: string) => await (await ask('modest', `/debug/api_priority_and_fairness/${name}`)).text()
  expect(await page('dump_priority_levels')).toMatch(/\nsmall, +0, +false, +false, +0, +1, +1, +1, +0, +0\n/)
  expect(await page('dump_requests?includeRequestDetails=1')).toMatch(/\nsmall, +small, +-1, .*greedy, +list, +\/api/)
  expect(await page('dump_queues')).toMatch(/\nglobal-default, +127, +0, +0, +0, +[\d.]+ss, +0, +0, +0.00000000ss\n/)
  const samples = await (await ask('modest', '/metrics')).text()
  const labels = 'flow_schema="small",priority_level="small"'
  expect(samples).toContain(`apiserver_flowcontrol_rejected_requests_total{${labels},reason="concurrency-limit"} 1\n`)
  expect(samples).toContain('apiserver_flowcontrol_nominal_limit_seats{priority_level="small"} 1\n')
  await first.arrayBuffer()
  const third = await ask('greedy', manyMaps)
  expect(third.status).toBe(200)
  await third.body?.cancel()
  await removeLimit()
})

test('a request whose client has already disconnected does not wait in a queue', async () => {
  await limitToOneSeat({ type: 'Queue', queuing: {} })
  const seated = await ask('greedy', manyMaps)
  const { status } = await ask('greedy', `${manyMaps}/map-1`, { method: 'DELETE', signal: AbortSignal.abort() })
  const samples = await (await ask('modest', '/metrics')).text()
  await seated.arrayBuffer()
  await removeLimit()
  expect(status).toBe(429)
  expect(samples).toContain('{flow_schema="small",priority_level="small",reason="cancelled"} 1\n')
}, 60_000)

test('each request comes to the place that kube-apiserver gives it', async () => {
  await makeSchemas(line, [])
  expect(await answersOf(line, [])).toEqual(await readAnswers())
}, 60_000)

import { afterAll, beforeAll, expect, test } from 'bun:test'
import { Lab } from '../lab/lab.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

let lab: Lab
let first: Server
let second: Server

beforeAll(async () => {
  lab = await Lab.forTest('audit')
  first = await lab.publicServer('s1', 1, { images: [] })
  second = await lab.publicServer('s2', 2, { images: [] })
  await first.up()
  await second.start(['--join', await first.token()])
  await second.ready()
  await second.writeKubeconfig()
}, 300_000)
afterAll(() => lab?.close(), 300_000)

const linesOf = (text: string) => text.trim().split('\n')

test('any node tells who changed what on all of them, by the default policy', async () => {
  await first.kubectl(['create', 'namespace', 'shop'])
  await second.kubectl(['-n', 'shop', 'create', 'configmap', 'settings', '--from-literal=password=hidden'])
  await first.kubectl(['-n', 'shop', 'get', 'configmaps'])
  await first.kubectl(['-n', 'shop', 'delete', 'configmap', 'settings', '--as', 'ann', '--as-group', 'system:masters'])
  const text = await first.ask('audit', '--namespace', 'shop')
  const shown = linesOf(text).map((line) => line.replace(/^\S+Z /, ''))
  expect(shown).toEqual([
    expect.stringMatching(/^s1 \S+: create namespaces shop: 201$/),
    expect.stringMatching(/^s2 \S+: create configmaps shop\/settings: 201$/),
    expect.stringMatching(/^s1 \S+ as ann: delete configmaps shop\/settings: 200$/),
  ])
  const events = linesOf(await second.ask('audit', '--user', 'ann', '--output', 'json')).map((line) => JSON.parse(line))
  expect(events).toMatchObject([
    {
      node: 's1',
      kind: 'Event',
      apiVersion: 'audit.k8s.io/v1',
      level: 'Metadata',
      impersonatedUser: { username: 'ann' },
    },
  ])
  expect(await first.ask('audit', '--output', 'json')).not.toContain('hidden')
}, 120_000)

test('the history tells the same of what was changed, on any node', async () => {
  const [deleted, made] = linesOf(await second.ask('log', '-n', 'shop', '--output', 'json')).map((line) =>
    JSON.parse(line),
  )
  expect(deleted).toMatchObject({ user: 'ann', node: 's1', message: 'delete configmaps shop/settings' })
  expect(made).toMatchObject({ node: 's2', message: 'create configmaps shop/settings' })
  expect(await first.ask('show', String(made.revision))).toContain('+ data:\n+   password: hidden')
}, 120_000)

test('a policy for the cluster holds on all nodes, and one that makes no sense is refused', async () => {
  const policy = (level: string) => `apiVersion: audit.k8s.io/v1\nkind: Policy\nrules: [{ level: ${level} }]\n`
  const put = (level: string) =>
    first.kubectl([
      '-n',
      'kube-system',
      'create',
      'configmap',
      'audit-policy',
      `--from-literal=policy.yaml=${policy(level)}`,
    ])
  await expect(put('Everything')).rejects.toThrow('rules[0].level cannot be "Everything"')
  await put('None')
  await until('the other node has it', async () =>
    (await second.kubectl(['-n', 'kube-system', 'get', 'configmap', 'audit-policy', '-o', 'name'])).includes(
      'audit-policy',
    ),
  )
  await second.kubectl(['create', 'namespace', 'silent'])
  await first.kubectl(['-n', 'kube-system', 'delete', 'configmap', 'audit-policy'])
  await first.kubectl(['create', 'namespace', 'loud'])
  const text = await first.ask('audit')
  expect(text).toContain('create namespaces loud')
  expect(text).not.toContain('silent')
}, 120_000)

test("every node validates the features' settings", async () => {
  const create = ['-n', 'kube-system', 'create', 'configmap', 'skein-backup', '--from-literal=every=daily']
  for (const node of [first, second]) await expect(node.kubectl(create)).rejects.toThrow('data[every]: Invalid value')
}, 120_000)

test('of a node that is away the events are missing, and it is said', async () => {
  await second.end('SIGTERM')
  const { exitCode, stdout, stderr } = await first.skein([
    'audit',
    '--namespace',
    'shop',
    '--data-dir',
    first.dataDirectory,
  ])
  expect(exitCode).toBe(1)
  expect(stderr).toContain('the events of a node are missing')
  expect(stderr).toContain('s2')
  expect(linesOf(stdout)).toHaveLength(2)
}, 120_000)

import { afterAll, expect, test } from 'bun:test'
import { followCall } from '../../agent/feature/data/history/api/rpc.ts'
import { streamAdminItems } from '../../agent/framework/admin-socket/client.ts'
import { until } from '../lab/until.ts'
import { startHistoryCluster } from './history-cluster.ts'

// What kubectl and the leader's loops do is told by skein log, show and diff, from a log and a view on the disk.

const t = await startHistoryCluster()
const { store, must: kubectl, skein, linesOf, refusal } = t
afterAll(() => t.stop())

test('who changed what is told, with what loops made of it, and each change as a diff', async () => {
  await kubectl('create', 'namespace', 'shop')
  await kubectl('-n', 'shop', 'create', 'deployment', 'web', '--image=nginx:1', '--replicas=2')
  await kubectl('-n', 'shop', 'rollout', 'status', 'deploy/web', '--timeout=150s')
  const before = store.revision
  await kubectl('-n', 'shop', 'create', 'secret', 'generic', 'login', '--from-literal=password=open-sesame')
  await kubectl('-n', 'shop', 'scale', 'deploy/web', '--replicas=3', '--as=ann', '--as-group=system:masters')
  await kubectl('-n', 'shop', 'rollout', 'status', 'deploy/web', '--timeout=150s')

  const log = await linesOf('log', '-n', 'shop')
  const people = log.filter(({ user }) => user === 'admin' || user === 'ann')
  expect(people.map(({ user, message }) => `${user} ${message}`)).toEqual([
    'ann scale deployments/scale shop/web',
    'admin create secrets shop/login',
    'admin create deployments shop/web',
    'admin create namespaces shop',
  ])
  // A ReplicaSet that grew, a pod that was made and bound.
  expect(people[0].loops).toBeGreaterThanOrEqual(3)
  expect(log.filter(({ message }) => /pods|replicasets/.test(message))).toEqual([])
  expect((await linesOf('log', 'deploy/web', '-n', 'shop', '--author', 'ann')).length).toBe(1)
  expect((await linesOf('log', '-l', 'app=web', '-n', 'shop', '--limit', '1'))[0].user).toBe('ann')

  const { out: scaled } = await skein('show', String(people[0].revision))
  expect(scaled).toMatch(/^revision \d+, \S+Z, ann through test: scale deployments\/scale shop\/web\n/)
  expect(scaled).toContain('\n  spec:\n-   replicas: 2\n+   replicas: 3\n')
  const secret = String(people[1].revision)
  const encoded = Buffer.from('open-sesame').toString('base64')
  expect((await skein('show', secret)).out).toContain('password: "(hidden)"')
  expect((await skein('show', secret, '--secrets')).out).toContain(encoded)

  const { out: diff } = await skein('diff', String(before), '-n', 'shop')
  expect(diff).toContain('secrets shop/login: created\n')
  expect(diff).toContain('deployments.apps shop/web: changed\n')
  expect(diff).not.toMatch(new RegExp(`pods|replicasets|status:|${encoded}`))
  const { out: back } = await skein('diff', String(store.revision), String(before), 'deploy/web', '-n', 'shop')
  expect(back).toContain('-   replicas: 3\n+   replicas: 2\n')
}, 300_000)

test('what was deleted is told, and what makes no sense is refused with a sentence', async () => {
  await kubectl('create', 'configmap', 'gone', '--from-literal=a=b')
  await kubectl('delete', 'configmap', 'gone')
  await until('it is gone', async () => (await t.kubectl('get', 'configmap', 'gone')).code !== 0)
  const [deleted] = await linesOf('log', 'configmap/gone')
  expect(deleted).toMatchObject({ user: 'admin', message: 'delete configmaps default/gone' })
  expect((await skein('show', String(deleted.revision))).out).toContain('gone: deleted\n- ')

  expect(await refusal('log', 'configmap/never')).toContain('configmap/never in namespace default: never existed')
  expect(await refusal('log', '-n', 'shpo')).toContain('namespace shpo: never existed')
  expect(await refusal('diff', '1', 'configmap/never')).toContain('configmap/never in namespace default: never existed')
  expect(await refusal('log', '--since', '2099-01-01')).toContain('in the future')
  expect(await refusal('log', 'wheel/a')).toContain('unknown kind wheel')
  expect(await refusal('log', 'web')).toContain('deployment/web')
  expect(await refusal('log', '-l', 'app=web,,')).toContain('-l app=web,,: found')
  expect(await refusal('log', '--since', 'tomorrow')).toContain('--since tomorrow')
  expect(await refusal('show', '999999999')).toContain('in the future')
  expect(await refusal('show', '0')).toContain('before the retained history')
  expect(await refusal('show', 'last')).toContain('expected a revision')
  expect(await refusal('diff', '2099-01-01')).toContain('in the future')
  expect(await refusal('diff', '-9d')).toContain('before the retained history')
  expect(await refusal('diff', '--scerets')).toContain('--scerets: expected')
}, 120_000)

test('who follows the log gets what was and what comes, in its order', async () => {
  const request = { namespace: 'default', author: 'admin', limit: 1 }
  const operations = streamAdminItems(t.adminSocket, followCall, request)
  const next = async () => (await operations.next()).value.message
  await kubectl('create', 'configmap', 'first')
  expect(await next()).toBe('create configmaps default/first')
  await kubectl('create', 'configmap', 'second')
  await kubectl('create', 'configmap', 'third')
  expect([await next(), await next()]).toEqual(['create configmaps default/second', 'create configmaps default/third'])
  await operations.return(undefined)
}, 60_000)

import { afterAll, expect, test } from 'bun:test'
import { readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import {
  deployments,
  persistentvolumeclaims,
  persistentvolumes,
  pods,
  services,
  statefulsets,
} from '../../api/schema/generated/resources.ts'
import { systemClock } from '../../mesh/clock/clock.ts'
import { until, untilEqual } from '../lab/until.ts'
import { startHistoryCluster } from './history-cluster.ts'

// A week of a shop, lived with real kubectl and the leader's loops. The clock of the log leaps from day to day; workers are pretended.

let daysAgo = 7
const t = await startHistoryCluster({
  logClock: { monotonicMs: () => systemClock.monotonicMs(), nowMs: () => Date.now() - daysAgo * 86_400_000 },
})
afterAll(() => t.stop())

const as = (user: string, ...args: string[]) =>
  t.must('-n', 'shop', `--as=${user}`, '--as-group=system:masters', ...args)
const inShop = (...args: string[]) => t.told(...args, '-n', 'shop')
const lastOf = async (user: string) => String((await t.linesOf('log', '--author', user))[0].revision)
const podsOf = async (app: string) =>
  (await t.client.resource(pods, 'shop').list({ labelSelector: `app=${app}` })).items
const web = () => t.client.resource(deployments, 'shop').get('web')

/** A day later, with what retention takes by then. */
async function nextDay(): Promise<void> {
  daysAgo--
  await t.client
    .resource(persistentvolumes)
    .patch('disk', { metadata: { labels: { day: `${daysAgo}` } } }, { type: 'merge' })
  await t.store.retain()
}

/** Until the pods of an application are just these, by their limits, and run. */
const running = (app: string, ...limits: string[]) =>
  untilEqual(
    `pods of ${app}`,
    async () =>
      (await podsOf(app)).map(
        ({ spec, status }) => `${status?.phase} ${spec!.containers[0]!.resources?.limits?.memory}`,
      ),
    limits.map((limit) => `Running ${limit}`),
  )

function apply(user: string, { memory = '256Mi', key = 'first-key', cause = 'the shop opens' }, more = '') {
  const workload = (app: string, memory: string) =>
    `selector: {matchLabels: {app: ${app}}}, template: {metadata: {labels: {app: ${app}}}, spec: {containers: [{name: ${app}, image: "${app}:1", resources: {limits: {memory: ${memory}}}}]}}`
  const file = join(t.directory, 'shop.yaml')
  writeFileSync(
    file,
    `---
{apiVersion: v1, kind: Namespace, metadata: {name: shop}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, annotations: {kubernetes.io/change-cause: ${cause}}}, spec: {${workload('web', memory)}}}
---
{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {type: NodePort, selector: {app: web}, ports: [{port: 80}]}}
---
{apiVersion: v1, kind: Secret, metadata: {name: tls}, type: kubernetes.io/tls, data: {tls.crt: ${btoa(`of ${key}`)}, tls.key: ${btoa(key)}}}
---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {replicas: 2, serviceName: db, ${workload('db', '1Gi')},
  volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], storageClassName: "", resources: {requests: {storage: 1Gi}}}}]}}
${more}`,
  )
  return as(user, 'apply', '--validate=false', '-f', file)
}

const addVolume = (name: string) =>
  t.client.resource(persistentvolumes).create({
    metadata: { name },
    spec: { capacity: { storage: '1Gi' }, accessModes: ['ReadWriteOnce'], hostPath: { path: `/srv/${name}` } },
  })

const claims = async () =>
  (await t.client.resource(persistentvolumeclaims, 'shop').list()).items.map(
    ({ spec, status }) => `${status?.phase} ${spec?.volumeName}`,
  )

test('Monday: the shop opens, and the log says who did it, with what and why', async () => {
  await addVolume('disk')
  await apply('ann', {})
  await until('the first claim has the first volume', async () => (await claims())[0] === 'Bound disk')
  await addVolume('second-disk')
  await running('db', '1Gi', '1Gi')
  await running('web', '256Mi')
  const log = await t.linesOf('log', '-n', 'shop', '--author', 'ann')
  expect(log.map(({ tool }) => tool)).toEqual(Array(5).fill('kubectl apply'))
  expect(new Set(log.map(({ session }) => session)).size).toBe(1)
  expect(await inShop('log', 'deploy/web')).toMatch(
    /ann: create deployments shop\/web \(and \d+ by controllers\) "the shop opens"\n/,
  )
})

let killed = ''

test('Tuesday: a bad rollout is explained, and undone beneath what came after it', async () => {
  await nextDay()
  await apply('ben', { memory: '128Mi', cause: 'save memory' })
  await running('web', '128Mi')
  killed = (await podsOf('web'))[0]!.metadata!.name!
  const lastState = { terminated: { reason: 'OOMKilled', exitCode: 137 } }
  const status = {
    containerStatuses: [{ name: 'web', image: 'web:1', imageID: '', ready: true, restartCount: 1, lastState }],
  }
  await t.client.resource(pods, 'shop').patch(killed, { status }, { type: 'merge' }, 'status')
  await as('ann', 'scale', 'deploy/web', '--replicas=2')
  const why = await inShop('why', `pod/${killed}`)
  expect(why).toMatch(
    /Container web was OOM-killed: the limit is 128Mi since \d+ \w+, \S+ UTC, 256Mi before; Deployment shop\/web was changed by ben with `kubectl apply` \("save memory"\)/,
  )
  expect(why).toMatch(
    /was created .* by the replicaset-controller.*\n {2}because ReplicaSet .* by the deployment-controller.*\n {2}because Deployment shop\/web was changed .* by ben .*limits.memory is 128Mi, 256Mi before/,
  )

  const bad = await lastOf('ben')
  expect(await t.told('undo', bad, '--dry-run')).toMatch(
    /- +memory: "128Mi"\n\+ +memory: "256Mi"\n\nundo \d+: 1 object would be changed/,
  )
  expect(JSON.stringify((await web()).spec)).toContain('128Mi')
  await t.told('undo', bad, '--yes', '-m', 'it needs that memory')
  await running('web', '256Mi', '256Mi')
  expect(await inShop('log')).toMatch(new RegExp(`skein:root: undo ${bad} .*"it needs that memory"`))
  expect(await t.refusal('undo', bad, '--yes')).toContain('is undone already')
})

test('Wednesday: the pod that is gone is still explained; a database is scaled down, and up by an undo', async () => {
  await nextDay()
  const why = await inShop('why', `pod/${killed}`)
  expect(why).toContain('OOM-killed: the limit is 128Mi')
  expect(why).toMatch(
    /was deleted .*\n {2}because ReplicaSet .*\n {2}because Deployment .* by skein:root with `undo \d+`/,
  )
  await as('carl', 'scale', 'sts/db', '--replicas=1')
  await running('db', '1Gi')
  expect(await inShop('why', 'pod/db-1')).toMatch(
    /^Pod shop\/db-1 was deleted .*\n {2}because StatefulSet shop\/db .* by carl with `kubectl scale`: spec.replicas is 1, 2 before/,
  )
  const { err } = await t.skein('undo', '--last', '--yes', '-n', 'shop')
  await t.told('undo', /by carl: to revert it, run skein undo (\d+) --command/.exec(err)![1]!, '--command', '--yes')
  await running('db', '1Gi', '1Gi')
})

test('Thursday: the certificate is rotated twice, and nothing tells its key', async () => {
  await nextDay()
  await apply('dora', { key: 'second-key' }, '---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: trust}}')
  const rotated = await lastOf('dora')
  await apply('ann', { key: 'third-key' })
  const { status, out } = await t.skein('undo', rotated, '--command', '--yes')
  expect([status, out]).toEqual([1, expect.stringContaining('secrets shop/tls: data.tls.key was changed again since')])
  // The half that could be undone is not.
  expect(await inShop('diff', '-108h')).toContain('configmaps shop/trust: created')
  expect(await t.told('undo', rotated, '--dry-run')).toContain('--command reverts all of it')
  const all = [
    out,
    await inShop('why', 'secret/tls'),
    await inShop('diff', '-108h'),
    await inShop('restore', '--to', '-108h', '--dry-run'),
  ]
  for (const text of all) {
    expect(text).toContain('tls.key')
    expect(text).not.toMatch(new RegExp(['first-key', 'second-key', 'third-key'].map(btoa).join('|')))
  }
})

test('Friday: the namespace is deleted; Saturday: it is back, its claims on their volumes where those are', async () => {
  await nextDay()
  const state = async () => [
    (await web()).spec,
    (await t.client.resource(services, 'shop').get('web')).spec,
    (await t.client.resource(statefulsets, 'shop').get('db')).spec,
    await as('ann', 'get', 'secret,cm,sa', '-o', 'jsonpath={..metadata.name}{..data}'),
  ]
  const before = await state()
  await as('ben', 'delete', 'ns', 'shop')
  await nextDay()
  expect(await inShop('why', 'service/web')).toMatch(
    /by the namespace-controller.*\n {2}because Namespace shop was deleted .* by ben with `kubectl delete`/,
  )
  expect(await inShop('log')).not.toMatch(/(namespace|statefulset)-controller/)
  await as('carl', 'delete', 'pv', 'second-disk')
  await addVolume('new-disk')

  const [undone] = await t.linesOf('undo', await lastOf('ben'), '--dry-run')
  const [restored] = await t.linesOf('restore', '--to', '-84h', '-n', 'shop', '--yes')
  expect(undone.changes).toEqual(restored.changes)
  expect(restored.notes).toEqual([
    'persistentvolumeclaims shop/data-db-1 is restored without its data: volume second-disk is gone',
    // The API's warnings are passed on.
    expect.stringMatching(/^secrets shop\/tls: tls: failed to read/),
  ])
  await untilEqual('the claims', claims, ['Bound disk', 'Bound new-disk'])
  await running('db', '1Gi', '1Gi')
  await running('web', '256Mi', '256Mi')
  await untilEqual('the shop', state, before)
  expect(await t.told('undo', String(restored.revision), '--dry-run')).toContain('namespaces shop: deleted')
})

test('Sunday: one object goes back to Monday, and the week becomes a Git repository', async () => {
  await nextDay()
  await inShop('restore', '--to', '-156h', 'deploy/web', '--yes')
  await running('web', '256Mi')
  const directory = join(t.directory, 'export')
  await inShop('log', '--export', directory)
  const git = (...words: string[]) => Bun.$`git -C ${directory} ${words}`.text()
  await git('fsck', '--strict')
  const file = 'shop/deployments.apps/web.yaml'
  expect(await git('log', '--format=%an: %s', '--reverse', '--', file)).toStartWith(
    'ann: the shop opens\nben: save memory\nann: scale deployments/scale shop/web\nskein:root: it needs that memory\n',
  )
  expect(readFileSync(join(directory, file), 'utf8')).toContain('replicas: 1')
  expect(statSync(join(directory, file)).mode & 0o077).toBe(0)
  expect(await git('log', '--patch')).not.toMatch(new RegExp(`${btoa('third-key')}|kind: Pod`))
  expect(await t.refusal('log', '--export', directory)).toContain('the path is already in use')
  await inShop('log', '--export', `${directory}-2`, '--since', '36h', '--secrets')
  expect(readFileSync(`${directory}-2/shop/secrets/tls.yaml`, 'utf8')).toContain(btoa('third-key'))
})

test('what makes no sense is refused with a sentence', async () => {
  const refusals = {
    'restore --to 2099-01-01 -n shop': 'is in the future',
    'restore --to -9d -n shop': 'before the retained history',
    'restore --to -60h -n shop': 'there was no namespace shop',
    'restore --to -2d deploy/never': 'never existed',
    'restore --to -2d': 'specify what to restore',
    'restore --to soon -n shop': 'soon: expected a revision',
    'undo 0': 'before the retained history',
    'undo 99999999': 'is in the future',
    'undo 5 --last': 'either a revision',
    'why pod/never': 'pod/never in namespace default: never existed',
    'log --export x --follow': 'leave --follow out',
  }
  for (const [words, sentence] of Object.entries(refusals))
    expect(await t.refusal(...words.split(' '))).toContain(sentence)
})

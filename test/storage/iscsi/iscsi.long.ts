/** A driver for real block devices on real hosts: scripts/test --long storage/iscsi [PATTERN]. The pattern selects Kubernetes' tests. */
import '../../lab/needs-root.ts'
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from 'bun:test'
import { join } from 'node:path'
import { siteLabel } from '../../../api/object/site.ts'
import type { RealServer } from '../../lab/real-server.ts'
import { claim, claimed, scriptPod } from '../../lab/script-pod.ts'
import { externalTests, writeTestDriver } from '../external-tests.ts'
import { addStorageImages } from '../programs.ts'
import { TestedHosts } from '../tested-hosts.ts'
import { addEmberImage } from './image.ts'
import { hostPackages, installEmber } from './install.ts'
import { className, driverName, sidecars } from './manifests.ts'

/** Six of Kubernetes' tests, because each call of this driver takes seconds on a real host. */
const someTests = [
  'should store data',
  'exec of files',
  'block volmode.*different volume mode.*different node',
  'Always.*, pod created with an initial fsgroup, new pod',
  'support existing directory',
].join('|')

setDefaultTimeout(4 * 3600_000)
let [cluster, first, second] = [] as unknown as [TestedHosts, RealServer, RealServer]

beforeAll(async () => {
  await addStorageImages(sidecars)
  await addEmberImage()
  cluster = await TestedHosts.open('iscsi', hostPackages)
  await installEmber(cluster)
  ;[first, second] = cluster.servers as [RealServer, RealServer]
})
afterAll(() => cluster?.close())

/** It prints each line once that is on the disk. */
function ledger(namespace: string, labels: object): object[] {
  const script =
    'while :; do line="$NODE $((n+=1))"; echo $line >>/data/log && sync /data/log && echo $line; sleep 1; done'
  const { spec } = scriptPod('', script, {
    mounts: [{ name: 'data', mountPath: '/data' }],
    volumes: [claimed('data')],
    terminationGracePeriodSeconds: 1,
  })
  const env = [{ name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }]
  Object.assign(spec!.containers[0]!, { image: 'registry.k8s.io/e2e-test-images/busybox:1.37.0-2', env })
  const selector = { matchLabels: { app: 'ledger' } }
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels } },
    { ...claim('data', { storageClassName: className }), metadata: { name: 'data', namespace } },
    {
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata: { name: 'ledger', namespace },
      spec: { selector, template: { metadata: { labels: selector.matchLabels }, spec } },
    },
  ]
}

const lastLine = async (namespace: string) =>
  (await first.kubectl(['logs', '-n', namespace, 'ledger-0', '--tail=1'])).trim()
const untilWriting = (namespace: string, { name }: RealServer) =>
  cluster.until(`${namespace} writes on ${name}`, async () => (await lastLine(namespace)).startsWith(name))
const health = async () => (await first.skein(['health'])).stdout

test('an isolated server resets itself before its volume moves, and an unprotected volume waits for the command in health', async () => {
  await first.kubectl(['cordon', first.name])
  await cluster.apply(...ledger('protected', { [siteLabel]: 'shop' }), ...ledger('ordinary', {}))
  for (const namespace of ['protected', 'ordinary']) await untilWriting(namespace, second)
  await first.kubectl(['uncordon', first.name])
  await cluster.until('the check predicts the failover', async () => {
    const { stdout } = await first.skein(['site', 'check', 'shop', '-n', 'protected'])
    return /down \d+ s/.test(stdout)
  })
  const acknowledged = { protected: await lastLine('protected'), ordinary: await lastLine('ordinary') }

  await second.host.output(['ip', 'link', 'set', 'eth0', 'down'])
  const startMs = performance.now()
  const inUse = () => first.kubectl(['get', 'node', second.name, '-o', 'jsonpath={.status.volumesInUse[*]}'])
  await cluster.until('a volume is released', async () => (await inUse()).split(' ').length < 2)
  expect(second.reboots).toBe(1)
  await untilWriting('protected', first)
  console.log(`the protected pod writes again after ${Math.round((performance.now() - startMs) / 1000)} s`)

  expect(await inUse()).toStartWith(`kubernetes.io/csi/${driverName}^`)
  const report = await health()
  console.log(report)
  expect(report).toContain('ordinary/data')
  await first.kubectl(/kubectl\s+(taint\s.*?NoExecute)/s.exec(report)![1]!.split(/\s+/))
  await untilWriting('ordinary', first)

  await second.host.output(['ip', 'link', 'set', 'eth0', 'up'])
  await cluster.until('health asks to remove the taint', async () => (await health()).includes('out-of-service-'))
  await first.kubectl(['taint', 'node', second.name, 'node.kubernetes.io/out-of-service-'])
  await second.machine.until('ls /var/lib/kubelet/pods/*/volumes/*csi 2>/dev/null | wc -l', /^0/)
  await cluster.until('the server reports no volume', async () => (await inUse()) === '')
  for (const [namespace, line] of Object.entries(acknowledged)) {
    const log = await first.kubectl(['exec', '-n', namespace, 'ledger-0', '--', 'cat', '/data/log'])
    expect(log).toContain(`${line}\n`)
    expect(log).toMatch(/^(s2 \d+\n)+(s1 \d+\n)+$/)
  }
  expect([first.reboots, second.reboots]).toEqual([0, 1])
  await first.kubectl(['delete', 'namespace', 'protected', 'ordinary', '--wait=false'])
  await cluster.until('the volumes are deleted', async () => (await first.kubectl(['get', 'pv', '-o', 'name'])) === '')
})

test("Kubernetes' external storage tests pass", async () => {
  const flags = await writeTestDriver(join(first.directory, 'driver.json'), {
    name: driverName,
    className,
    minimumSize: '1Gi',
    // Ember refuses to publish a ReadWriteOnce volume for a second pod. Expansion needs lsscsi, which the image lacks.
    capabilities: ['persistence', 'block', 'fsGroup', 'exec'],
  })
  const { failures } = await cluster.run(externalTests(className, process.env.SKEIN_PATTERN ?? someTests), flags)
  expect(failures).toEqual([])
})

import { expect, spyOn, test } from 'bun:test'
import { bindingLabels } from '../../../../../api/object/site.ts'
import { inFakeTime } from '../../../../../mesh/branch/test/fake-time.ts'
import { sleep } from '../../../../../mesh/branch/test/sleep.ts'
import { localPathProvisioner, provisionedByAnnotation } from '../../../../control/object/volume-match.ts'
import { PodGates } from '../../../../framework/state/pod-gates.ts'
import { StoreError } from '../../../../framework/state/site-logs.ts'
import { MemorySiteLogs } from '../../../../framework/test/memory-site-logs.ts'
import { SiteWorkloads } from './site-workloads.ts'

test.each([
  [localPathProvisioner, 'first', undefined],
  [localPathProvisioner, 'second', 'WaitingForSiteLog'],
  ['nfs', 'first', 'WaitingForSiteLog'],
])(
  'after a boot without a quorum, only a recorded pod that cannot move starts: %s, %s',
  async (provisioner, uid, reason) => {
    const inShop = { metadata: { labels: bindingLabels('shop') } }
    const objects: Record<string, object> = {
      nodes: inShop,
      namespaces: inShop,
      persistentvolumeclaims: { spec: { volumeName: 'pv' } },
      persistentvolumes: { metadata: { annotations: { [provisionedByAnnotation]: provisioner } } },
    }
    const view = { get: ({ resource }: { resource: string }) => ({ object: objects[resource] }), list: () => [] }
    const subscribe = () => () => {}
    const siteLogs = new MemorySiteLogs('shop', 'b')
    await siteLogs.of('shop')!.commit([{ key: 'pods/retail/db-0', version: 0, value: { uid: 'first', node: 'a' } }])
    siteLogs.hasQuorum = false
    const gate = new SiteWorkloads({
      nodeName: 'a',
      localApi: { registry: { view: () => view, cache: { of: () => ({ listen: subscribe }) } } },
      branchApi: () => undefined,
      siteSwitch: { onSwitch: subscribe },
      siteLogs,
      podGates: new PodGates(),
      log: { debug() {} },
    } as never)
    const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'db', uid: 'owner', controller: true }]
    const spec = { containers: [], volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] }
    const hold = gate.hold({ metadata: { namespace: 'retail', name: 'db-0', uid, ownerReferences }, spec }, false)
    await gate.stop()
    expect<unknown>(hold?.reason).toBe(reason)
  },
)

test('a step that keeps failing is a warning, unless it only lacks a quorum', () =>
  inFakeTime(1, async () => {
    const node = { object: { metadata: { labels: bindingLabels('shop') } } }
    const view = {
      get: ({ resource }: { resource: string }) => (resource === 'nodes' ? node : undefined),
      list: () => [],
    }
    const subscribe = () => () => {}
    const registry = { view: () => view, cache: { of: () => ({ listen: subscribe }) }, async refresh() {} }
    const siteLogs = new MemorySiteLogs('shop', 'b')
    await siteLogs.of('shop')!.commit([{ key: 'ticks/retail/report', version: 0, value: { ticks: [] } }])
    const { failure } = new SiteWorkloads({
      localApi: { registry },
      branchApi: () => undefined,
      siteSwitch: { onSwitch: subscribe },
      siteLogs,
      podGates: new PodGates(),
      log: { debug() {} },
    } as never)
    const warningsWith = async (error?: Error) => {
      spyOn(registry, 'refresh').mockImplementation(async () => error && Promise.reject(error))
      await sleep(70_000)
      return failure.warnings.map(({ text }) => text)
    }
    expect(await warningsWith(new StoreError('NoQuorum', 'cut off'))).toEqual([])
    expect(await warningsWith(new Error('broken'))).toEqual([
      'this node cannot manage site workloads: failed to forget ticks/retail/report: broken',
    ])
    expect(await warningsWith()).toEqual([])
  }))

import { expect, test } from 'bun:test'
import { bindingLabels } from '../../../../../api/object/site.ts'
import { localPathProvisioner, provisionedByAnnotation } from '../../../../control/object/volume-match.ts'
import { PodGates } from '../../../../framework/state/pod-gates.ts'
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

import { afterEach, beforeEach, expect, test } from 'bun:test'
import { closeMemoryApi, type MemoryApi, openMemoryApi } from '../../../../api/local/test/memory-api.ts'
import { nodes, pods, serviceaccounts } from '../../../../api/schema/generated/resources.ts'
import { admissionPlugins } from './forced-deletion.ts'

const usual = { user: 'system:admin', ready: 'Unknown', kind: 'StatefulSet', taint: 'other', grace: 0 }
let api: MemoryApi
beforeEach(async () => {
  api = await openMemoryApi()
  for (const plugin of admissionPlugins()) api.api.registry.admission.add(plugin)
  await api.client.resource(serviceaccounts, 'default').create({ metadata: { name: 'default' } })
})
afterEach(() => closeMemoryApi(api))

test.each<[Partial<typeof usual>, boolean]>([
  [{}, true],
  [{ user: 'alice' }, true],
  [{ user: 'system:serviceaccount:fencing:operator' }, false],
  [{ ready: 'False' }, false],
  [{ kind: 'ReplicaSet' }, false],
  [{ taint: 'node.kubernetes.io/out-of-service' }, false],
  [{ grace: 1 }, false],
])(
  "forcing the deletion of a StatefulSet's pod on a silent node, with %j, is refused: %p",
  async (other, isRefused) => {
    const { user, ready, kind, taint, grace } = { ...usual, ...other }
    const { client } = api
    await client.resource(nodes).create({
      metadata: { name: 's2' },
      spec: { taints: [{ key: taint, effect: 'NoExecute' }] },
      status: { conditions: [{ type: 'Ready', status: ready }] },
    })
    const ownerReferences = [{ apiVersion: 'apps/v1', kind, name: 'db', uid: '1', controller: true }]
    await client.resource(pods, 'default').create({
      metadata: { name: 'db-0', ownerReferences },
      spec: { nodeName: 's2', containers: [{ name: 'db', image: 'db' }] },
    })
    const deletion = api.api.client(user).resource(pods, 'default').delete('db-0', { gracePeriodSeconds: grace })
    expect(await deletion.then(() => '', String)).toMatch(isRefused ? /kubectl taint node s2/ : /^$/)
  },
)

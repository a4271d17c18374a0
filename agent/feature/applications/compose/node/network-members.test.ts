import { expect, test } from 'bun:test'
import { closeMemoryApi, openMemoryApi } from '../../../../../api/local/test/memory-api.ts'
import { namespaces, services } from '../../../../../api/schema/generated/resources.ts'
import type { NetworkPolicy } from '../../../../../api/schema/generated/types/networking-v1.ts'
import { networkMembersOf } from '../../../../network/dns/shared-networks.ts'
import { projectLabel } from '../model/plan.ts'
import { converted, web } from '../test/project.ts'
import { down } from './down.ts'
import { recordNetworkMembers } from './network-members.ts'
import { StoredProject } from './stored-project.ts'

test('a service keeps its names until it is removed', async () => {
  const api = await openMemoryApi()
  const { client } = api
  const { signal } = new AbortController()
  const recorded = async () =>
    networkMembersOf(await client.resource(namespaces).get('default')).map(({ service }) => service)
  const record = async (text: string) => {
    const { plan, object } = converted(`${text}\nname: default`)
    await recordNetworkMembers(new StoredProject(client, 'default', 0, signal), plan)
    return object('Service')
  }
  try {
    await client.resource(services, 'default').create(await record(web('', '  a: { image: a }\n  b: { image: b }')))
    expect(await recorded()).toEqual(['web', 'a', 'b'])
    await record(web(''))
    expect(await recorded()).toEqual(['web', 'b'])
    const request = { namespace: 'default', removesVolumes: false, timeoutMs: 60_000 }
    await Array.fromAsync(down(client, 'node-1', request, signal))
    expect(await recorded()).toEqual([])
  } finally {
    await closeMemoryApi(api)
  }
})

test("a shared network's policy admits only the namespaces that joined it, and projects of earlier releases", async () => {
  const api = await openMemoryApi()
  const { client } = api
  const joined = converted(`${web('networks: [front]')}\nnetworks: { front: { name: Front } }\nname: default`)
  const peers = (joined.object('NetworkPolicy') as NetworkPolicy).spec!.ingress![0]!.from!
  const isAdmitted = async () => {
    const { labels = {} } = (await client.resource(namespaces).get('default')).metadata!
    return peers.some(
      ({ namespaceSelector: { matchLabels = {}, matchExpressions = [] } = {} }) =>
        Object.entries(matchLabels).every(([key, value]) => labels[key] === value) &&
        matchExpressions.every(({ key, operator }) => key in labels === (operator === 'Exists')),
    )
  }
  const project = new StoredProject(client, 'default', 0, new AbortController().signal)
  try {
    expect(await isAdmitted()).toBe(false)
    const metadata = { labels: { [projectLabel]: 'default' } }
    await client.resource(namespaces).patch('default', { metadata }, { type: 'merge' })
    expect(await isAdmitted()).toBe(true)
    await recordNetworkMembers(project, joined.plan)
    expect(await isAdmitted()).toBe(true)
    await recordNetworkMembers(project, converted(`${web('')}\nname: default`).plan)
    expect(await isAdmitted()).toBe(false)
  } finally {
    await closeMemoryApi(api)
  }
})

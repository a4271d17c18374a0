import { afterEach, beforeEach, expect, test } from 'bun:test'
import { secrets, serviceaccounts } from '../../../api/schema/generated/resources.ts'
import { systemClock } from '../../../mesh/clock/clock.ts'
import { serveTokens } from '../../../test/fixtures/service-account-tokens.ts'
import { SimulatedCluster } from '../test/cluster.ts'

let cluster: SimulatedCluster
beforeEach(async () => {
  cluster = await SimulatedCluster.start({ nodes: 0 })
})
afterEach(() => cluster.stop())

const secretFor = (account: string, name = 'lasting') => ({
  metadata: { name, annotations: { 'kubernetes.io/service-account.name': account } },
  type: 'kubernetes.io/service-account-token',
})

test('a Secret gets the token that it asks for, anew when it is taken out, and goes with the account', async () => {
  const tokens = serveTokens(cluster.api, systemClock)
  const accounts = cluster.client.resource(serviceaccounts, 'default')
  const all = cluster.client.resource(secrets, 'default')
  const account = await accounts.create({ metadata: { name: 'ci' } })
  await all.create(secretFor('ci'))
  const token = async () => atob((await all.get('lasting')).data?.token ?? '')
  await cluster.until('it has a token', async () => (await token()) !== '')
  const first = await token()
  expect(await tokens.authenticate(first)).toMatchObject({ name: 'system:serviceaccount:default:ci' })
  expect(await all.get('lasting')).toMatchObject({
    metadata: { annotations: { 'kubernetes.io/service-account.uid': account.metadata!.uid! } },
    data: { namespace: btoa('default'), 'ca.crt': btoa('PEM') },
  })
  await all.patch('lasting', { data: { token: null } }, { type: 'merge' })
  await cluster.until('it has another', async () => !['', first].includes(await token()))
  await accounts.delete('ci')
  await cluster.until('it is gone', async () => (await all.list()).items.length === 0)
})

test('a Secret for an account that is not there goes; one of another type stays', async () => {
  const all = cluster.client.resource(secrets, 'default')
  await all.create({ ...secretFor('nobody', 'other'), type: 'Opaque' })
  await all.create(secretFor('nobody'))
  await cluster.until('it is gone', async () => (await all.list()).items.length === 1)
  expect((await all.list()).items[0]?.metadata?.name).toBe('other')
})

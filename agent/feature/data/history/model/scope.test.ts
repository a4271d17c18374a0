import { expect, test } from 'bun:test'
import { rangesOf } from './scope.ts'

test("ingressroute/NAME means Traefik's present group, unless the object is in the former one", async () => {
  const names = { resource: 'ingressroutes', singular: 'ingressroute', kind: 'IngressRoute', shortNames: [] }
  const resources = ['traefik.containo.us', 'traefik.io'].map((group) => ({
    ...names,
    group,
    storage: { group },
    namespaced: true,
  }))
  const view = () => ({ get: (_: unknown, __: string, name: string) => name === 'old' })
  const context = { registry: { resources, view }, rights: { name() {} } }
  const objects = ['ingressroute/new', 'ingressroute/old', 'ingressroute.traefik.containo.us/deleted']
  const ranges = await rangesOf(context as never, { objects })
  expect(ranges!.map(({ from }) => from.split('/')[1])).toEqual(['traefik.io', ...Array(2).fill('traefik.containo.us')])
})

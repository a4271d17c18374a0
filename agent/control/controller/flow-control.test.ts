import { afterEach, expect, test } from 'bun:test'
import { defaultLevels, defaultSchemas } from '../../../api/schema/flowcontrol/default-objects.ts'
import { flowschemas, prioritylevelconfigurations } from '../../../api/schema/generated/resources.ts'
import type { PriorityLevelConfiguration } from '../../../api/schema/generated/types/flowcontrol-v1.ts'
import { SimulatedCluster } from '../test/cluster.ts'
import { planDefaultObject } from './flow-control.ts'

let cluster: SimulatedCluster | undefined
afterEach(() => cluster?.stop())

const annotation = 'apf.kubernetes.io/autoupdate-spec'
const level = (name: string, shares: number, said?: string, generation = 1): PriorityLevelConfiguration => ({
  metadata: { name, generation, annotations: said === undefined ? undefined : { [annotation]: said } },
  spec: { type: 'Limited', limited: { nominalConcurrencyShares: shares } },
})

// Source: pkg/registry/flowcontrol/ensurer/prioritylevelconfiguration_test.go.
test.each<[string, PriorityLevelConfiguration | undefined, string, number | string, string?]>([
  ['a missing one is made', undefined, 'suggested', 'create'],
  ['one that is as it should be stays', level('suggested', 10, 'true'), 'suggested', 'none'],
  ['one that is kept up to date is changed back', level('suggested', 20, 'true', 2), 'suggested', 10, 'true'],
  ['one that an administrator keeps stays', level('suggested', 20, 'false', 2), 'suggested', 'none'],
  ['one that never was changed is kept up to date', level('suggested', 20), 'suggested', 10, 'true'],
  [
    'one that was changed without a word is his who did',
    level('suggested', 20, undefined, 2),
    'suggested',
    20,
    'false',
  ],
  ['what is no answer is none', level('suggested', 20, 'perhaps', 2), 'suggested', 20, 'false'],
  ['a mandatory one is changed back whatever it says', level('catch-all', 20, 'false', 2), 'catch-all', 10, 'true'],
])('%s', (_, current, name, wanted, said = '') => {
  const next = planDefaultObject(current, level(name, 10, 'true'))
  if (typeof next === 'string') expect<string>(next).toBe(String(wanted))
  else {
    expect(next.spec?.limited?.nominalConcurrencyShares).toBe(Number(wanted))
    expect(next.metadata?.annotations?.[annotation]).toBe(said)
  }
})

test('of objects that are no defaults only those go that say they are', () => {
  expect(planDefaultObject(level('own', 1), undefined)).toBe('none')
  expect(planDefaultObject(level('own', 1, 'false'), undefined)).toBe('none')
  expect(planDefaultObject(level('old', 1, 'true'), undefined)).toBe('delete')
})

test('a cluster has the default objects, and each schema tells whether its level is there', async () => {
  cluster = await SimulatedCluster.start({ nodes: 0 })
  const { client } = cluster
  const levels = client.resource(prioritylevelconfigurations)
  const schemas = client.resource(flowschemas)
  const danglingOf = async (name: string) => {
    const found = (await schemas.get(name).catch(() => undefined))?.status?.conditions?.find(
      (c) => c.type === 'Dangling',
    )
    return found?.status
  }
  await cluster.until('all are there', async () => {
    const { items } = await schemas.list()
    const areJudged = items.every(({ status }) => status?.conditions?.[0]?.status === 'False')
    return (
      areJudged && items.length === defaultSchemas.length && (await levels.list()).items.length === defaultLevels.length
    )
  })
  await schemas.create({ metadata: { name: 'own' }, spec: { priorityLevelConfiguration: { name: 'later' } } })
  await cluster.until('its level is missed', async () => (await danglingOf('own')) === 'True')
  await levels.create({
    ...level('later', 5),
    spec: { ...level('', 5).spec!, limited: { limitResponse: { type: 'Reject' } } },
  })
  await cluster.until('its level is seen', async () => (await danglingOf('own')) === 'False')
  await levels.delete('workload-low')
  await cluster.until('a default one comes back', async () => (await levels.get('workload-low').catch(() => 0)) !== 0)
})

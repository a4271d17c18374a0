import { afterEach, expect, test } from 'bun:test'
import { configmaps, customresourcedefinitions, namespaces } from '../../../../api/schema/generated/resources.ts'
import type { CustomResourceDefinition } from '../../../../api/schema/generated/types/apiextensions-v1.ts'
import type { Logger } from '../../../../mesh/logger/logger.ts'
import { SimulatedCluster } from '../../test/cluster.ts'

let cluster: SimulatedCluster
afterEach(() => cluster.stop())

/** Keeps what is said loudly. */
function loudLogger(lines: string[]): Logger {
  const keep = (message: string, fields?: object) => void lines.push(`${message} ${JSON.stringify(fields)}`)
  const quiet = () => {}
  const logger: Logger = { debug: quiet, info: quiet, warn: keep, error: keep, child: () => logger }
  return logger
}

const definition: CustomResourceDefinition = {
  metadata: { name: 'widgets.example.com' },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural: 'widgets', kind: 'Widget', singular: 'widget' },
    versions: [{ name: 'v1', served: false, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
  },
}

test('a definition that serves nothing is not asked after, and what its objects own stays', async () => {
  const lines: string[] = []
  cluster = await SimulatedCluster.start({ nodes: 0, log: loudLogger(lines) })
  const { client } = cluster
  await client.resource(customresourcedefinitions).create(definition)
  const owner = { apiVersion: 'example.com/v1', kind: 'Widget', name: 'w', uid: 'w' }
  const maps = client.resource(configmaps, 'default')
  await maps.create({ metadata: { name: 'owned', ownerReferences: [owner] } })
  await client.resource(namespaces).create({ metadata: { name: 'later' } })
  await client.resource(namespaces).delete('later')
  await cluster.until('the loops have worked', async () => {
    const { items } = await client.resource(namespaces).list()
    return !items.some(({ metadata }) => metadata?.name === 'later')
  })
  // Everything before this was seen by the collector too.
  await cluster.changeLeader()
  expect((await maps.get('owned')).metadata?.deletionTimestamp).toBeUndefined()
  expect(lines.filter((line) => line.includes('widgets') || line.includes('Widget'))).toEqual([])
})

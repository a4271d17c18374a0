import { expect, test } from 'bun:test'
import { startTestServer } from '../../test/kubectl/test-server.ts'
import { edgeLabel } from '../object/edge-node.ts'
import { classDefaultedAnnotation, siteLabel } from '../object/site.ts'
import { volumeDriver } from '../object/volume-kind.ts'
import { namespaces, nodes, persistentvolumeclaims, storageclasses } from '../schema/generated/resources.ts'

test('protected replaces local-path as the default in a bound namespace, and gives way where only a folder fits', async () => {
  const server = await startTestServer()
  await using _ = { [Symbol.asyncDispose]: () => server.stop() }
  const { client } = server
  const labels = { [siteLabel]: 'shop' }
  const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' }
  const classes = client.resource(storageclasses)
  async function classOf(more = {}, metadata = {}, namespace = 'till'): Promise<string | undefined> {
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...more }
    const claim = { metadata: { generateName: 'data-', ...metadata }, spec }
    return (await client.resource(persistentvolumeclaims, namespace).create(claim)).spec?.storageClassName
  }
  await client.resource(namespaces).create({ metadata: { name: 'till', labels } })
  expect(await classOf({}, { name: 'early' })).toBeUndefined()
  await classes.create({ metadata: { name: 'local-path', annotations }, provisioner: 'skein/local-path' })
  await classes.create({ metadata: { name: 'skein-protected' }, provisioner: volumeDriver })
  const early = await client
    .resource(persistentvolumeclaims, 'till')
    .patch('early', { spec: { storageClassName: 'local-path' } }, { type: 'merge' })
  expect(early.spec?.storageClassName).toBe('skein-protected')
  expect(early.metadata?.annotations).toEqual({ [classDefaultedAnnotation]: 'true' })
  expect(await classOf()).toBe('skein-protected')
  expect(await classOf({ accessModes: ['ReadWriteMany'] })).toBe('skein-protected')
  expect(await classOf({}, {}, 'default')).toBe('local-path')
  for (const spec of [{ storageClassName: 'local-path' }, { volumeName: 'kept' }])
    expect(await classOf(spec)).toBe('local-path')
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Pod', name: 'p', uid: 'p', controller: true }]
  expect(await classOf({}, { ownerReferences })).toBe('local-path')

  const unmarked = { metadata: { annotations: null } }
  await classes.patch('local-path', unmarked, { type: 'merge' })
  await classes.patch('skein-protected', { metadata: { annotations } }, { type: 'merge' })
  expect(await classOf({}, {}, 'default')).toBe('skein-protected')
  for (const spec of [{ volumeMode: 'Block' }, { selector: {} }, { volumeAttributesClassName: 'fast' }])
    expect(await classOf(spec, {}, 'default')).toBe('skein-protected')
  expect(await classOf({ volumeName: 'kept' }, {}, 'default')).toBe('local-path')
  expect(await classOf({}, { ownerReferences }, 'default')).toBe('local-path')
  await client.resource(nodes).create({ metadata: { name: 'till', labels: { ...labels, [edgeLabel]: 'true' } } })
  expect(await classOf()).toBe('local-path')

  await classes.create({ metadata: { name: 'a-nas', annotations }, provisioner: 'example.com/nas' })
  expect(await classOf()).toBe('a-nas')
})

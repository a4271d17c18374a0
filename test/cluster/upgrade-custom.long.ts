import { afterAll, beforeAll, describe, expect, test } from 'bun:test'
import { copyFile, rename } from 'node:fs/promises'
import { resolve } from 'node:path'
import { ClusterOfThree } from '../lab/cluster-of-three.ts'
import { releaseExecutable } from '../lab/other-release.ts'
import type { Server } from '../lab/server.ts'
import { until } from '../lab/until.ts'

/** The state of this repository that was release 0.1. */
const old = await releaseExecutable('0.1.0')
const today = resolve(import.meta.dir, '../../dist/skein')

const definitionOf = (plural: string, kind: string) => ({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  metadata: { name: `${plural}.example.com` },
  spec: {
    group: 'example.com',
    scope: 'Namespaced',
    names: { plural, kind, singular: kind.toLowerCase() },
    versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
  },
})

/**
 * The leader of release 0.1 deletes what custom objects own, since it does not know them.
 */
describe('custom resources while a cluster is upgraded', () => {
  let cluster: ClusterOfThree
  let s1: Server
  let s2: Server
  let s3: Server

  beforeAll(async () => {
    cluster = await ClusterOfThree.open('upgrade-custom', { executable: old })
    ;[s1, s2, s3] = cluster.servers as [Server, Server, Server]
    await apply(s1, definitionOf('gadgets', 'Gadget'))
  }, 1_200_000)

  afterAll(async () => {
    await cluster?.close()
  }, 180_000)

  test('a definition waits for the last server, whoever leads, and says so', async () => {
    await restart(s2, today)
    await restart(s3, today)
    await apply(s2, definitionOf('widgets', 'Widget'))
    // It hands leadership over, if it has it.
    await restart(s1, old)
    await until('a new node leads', async () => (await cluster.leader().catch(() => s1)) !== s1)
    for (const name of ['widgets', 'gadgets']) {
      await until(`${name} are judged`, async () => (await established(s3, name)).startsWith('False'))
      expect(await established(s3, name)).toBe(
        'False UpgradeNeeded serving custom resources needs this release on every node: upgrade s1',
      )
    }
    const { stderr } = await s2.host.run(['kubectl', '--kubeconfig', s2.kubeconfig, 'get', '--raw', widgets])
    expect(stderr).toContain('widgets.example.com are not served yet')
  }, 300_000)

  test('a server that was off for ten minutes is not waited for, and can neither lead nor collect when it is back', async () => {
    await s1.end('SIGTERM')
    await until(
      'both are served',
      async () => {
        const said = await Promise.all(['widgets', 'gadgets'].map((name) => established(s2, name)))
        return said.every((text) => text.startsWith('True'))
      },
      900_000,
    )
    await apply(s2, { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'owner' } })
    const uid = await s2.kubectl(['get', 'widget', 'owner', '--output', 'jsonpath={.metadata.uid}'])
    const ownerReferences = [{ apiVersion: 'example.com/v1', kind: 'Widget', name: 'owner', uid }]
    await apply(s2, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'owned', ownerReferences } })

    await s1.start()
    // Its vote could make it the leader.
    await s3.end('SIGTERM')
    expect(await s1.ended()).not.toBe(0)
    expect(await s1.logTail()).toContain('upgrade this node')
    await s3.start()
    await s3.ready()
    await restart(s1, today)
    expect(await ownedIsThere()).toBe(true)
  }, 1_500_000)

  test('whoever leads from then on keeps it, until its owner goes', async () => {
    for (const server of cluster.servers) {
      await restart(server, today)
      await apply(server, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: `after-${server.name}` } })
      expect(await ownedIsThere()).toBe(true)
    }
    await s1.kubectl(['delete', 'widget', 'owner'])
    await until('it is collected', async () => !(await ownedIsThere()))
  }, 300_000)

  async function ownedIsThere(): Promise<boolean> {
    const names = await s2.kubectl(['get', 'configmaps', '--output', 'name'])
    return names.split('\n').includes('configmap/owned')
  }
})

const widgets = '/apis/example.com/v1/namespaces/default/widgets'

async function apply(server: Server, object: object): Promise<void> {
  await server.kubectl(['apply', '--validate=false', '-f', '-'], { stdin: JSON.stringify(object) })
}

/** Status, reason and message of the condition. */
async function established(server: Server, name: string): Promise<string> {
  const fields = ['status', 'reason', 'message'].map(
    (field) => `{.status.conditions[?(@.type=="Established")].${field}}`,
  )
  return await server.kubectl(['get', 'crd', `${name}.example.com`, '--output', `jsonpath=${fields.join(' ')}`])
}

async function restart(server: Server, executable: string): Promise<void> {
  await copyFile(executable, `${server.executable}.new`)
  await rename(`${server.executable}.new`, server.executable)
  await server.end('SIGTERM')
  await server.start()
  await server.ready()
}

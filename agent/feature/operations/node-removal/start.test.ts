import { expect, test } from 'bun:test'
import { nodes } from '../../../../api/schema/generated/resources.ts'
import { startTestServer } from '../../../../test/kubectl/test-server.ts'
import { start } from './start.ts'

test("deleting a member's Node object names the command that removes it", async () => {
  const server = await startTestServer()
  try {
    const membership = { nodeNamed: (name: string) => (name === 'member' ? {} : undefined) }
    await start({ localApi: server.api, cluster: { membership } } as never)
    const warningOf = async (name: string) => {
      await server.client.resource(nodes).create({ metadata: { name } })
      return (await server.fetch(`/api/v1/nodes/${name}`, { method: 'DELETE' })).headers.get('warning')
    }
    expect(await warningOf('member')).toContain('skein node remove member --drain')
    expect(await warningOf('former')).toBeNull()
  } finally {
    await server.stop()
  }
})

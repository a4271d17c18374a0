import { expect, test } from 'bun:test'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { siteLabel } from '../../../../../api/object/site.ts'
import type { MeshNode } from './protocol.ts'
import { serversOf } from './server.ts'

/** The first letter of the name is the site. */
const node = (name: string, status = 'True'): ApiObject => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name, labels: { [siteLabel]: name[0]! } },
  status: { conditions: [{ type: 'Ready', status }] },
})
const silent = (name: string): MeshNode => ({ name, role: 'voter', answers: false })

test('an unreachable server is down, unless its whole site of several servers is cut off', () => {
  const nodes = [node('a1'), node('a2'), node('a10', 'False'), node('b1'), node('b2', 'Unknown'), node('c1')]
  const servers = serversOf(nodes, ['a2', 'b1', 'c1'].map(silent), [])
  expect(servers.map(({ state }) => state)).toEqual(['up', 'down', 'notReady', 'cut-off', 'cut-off', 'down'])
})

test('a member without a Node object is listed', () => {
  const servers = serversOf([], [], [{ name: 'kiosk', state: 'away', addresses: [] }])
  expect(servers).toMatchObject([{ key: 'kiosk', state: 'down', isOtherMember: true }])
})

import { expect, test } from 'bun:test'
import type { ServerState } from '../../../../../api/object/health/server-state.ts'
import type { ApiObject } from '../../../../../api/object/object.ts'
import { siteLabel } from '../../../../../api/object/site.ts'
import { serversOf } from './server.ts'

/** The first letter of the name is the site. */
const node = (name: string, status = 'True'): ApiObject => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name, labels: { [siteLabel]: name[0]! } },
  status: { conditions: [{ type: 'Ready', status }] },
})
const member = (name: string, state: ServerState) => ({
  name,
  state: 'away',
  addresses: [],
  status: { state, evidence: '' },
})

test('the reported state outranks the condition of the Node', () => {
  const members = [member('a2', 'agent-not-responding'), member('a10', 'up')]
  const servers = serversOf([node('a1'), node('a2'), node('a10', 'False')], [], members)
  expect(servers.map(({ state }) => state)).toEqual(['up', 'agent-not-responding', 'notReady'])
})

test('a member without a Node object is listed', () => {
  const servers = serversOf([], [], [member('kiosk', 'dead')])
  expect(servers).toMatchObject([{ key: 'kiosk', state: 'dead', isOtherMember: true }])
})

test('a connected neighbour in a cut-off site is not offered for replacement', () => {
  const members = [{ ...member('a2', 'cut-off'), state: 'linked' }, member('b1', 'cut-off')]
  expect(serversOf([], [], members).map(({ mayBeGone }) => mayBeGone)).toEqual([false, true])
})
